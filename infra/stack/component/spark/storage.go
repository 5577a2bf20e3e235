package spark

import (
	"strings"

	"github.com/pulumi/pulumi/sdk/v3/go/pulumi"

	hdfscomponent "weir/infra/stack/component/hdfs"
	"weir/infra/stack/config"
	"weir/infra/stack/declare"
	"weir/infra/stack/validate"
	"weir/provision/hdfs"
)

// hadoopSettings returns the settings with which Spark reaches the cluster's HDFS, or nil without HDFS.
func hadoopSettings(c config.Config) map[string]string {
	if c.HDFS == nil {
		return nil
	}
	fileSystem := hdfscomponent.Spec(c)
	settings := fileSystem.ClientSettings()
	settings["fs.defaultFS"] = fileSystem.URI()
	return settings
}

// storageResources returns the resources that Spark's storage depends on.
func storageResources(d *declare.Declaration) []pulumi.Resource {
	if fileSystem, ok := d.Servers[hdfs.Component]; ok {
		return []pulumi.Resource{fileSystem}
	}
	return nil
}

// isDefaultCheckpointDir reports whether dir is the checkpoint directory that an hdfs section implies.
func isDefaultCheckpointDir(c config.Config, dir string) bool {
	return c.HDFS != nil && strings.HasPrefix(dir, "hdfs://") && strings.HasSuffix(dir, hdfs.SparkDir)
}

// checkpoints returns the URL of the parent of the jobs' checkpoint directories, or "".
func checkpoints(c config.Config) string {
	dir := strings.TrimRight(c.Spark.CheckpointDir, "/")
	switch {
	case strings.HasPrefix(dir, "/"):
		return "file://" + dir
	case dir == "" && c.HDFS != nil:
		return hdfscomponent.Spec(c).URI() + hdfs.SparkDir
	}
	return dir
}

// requireCheckpoints reports a problem if the stack has no location for a job's checkpoints.
func requireCheckpoints(c *validate.Checker, job string) {
	if checkpoints(*c.Config) == "" {
		c.Add("spark.checkpointDir", "is required because job %s stores checkpoints; specify a URL such as s3a://bucket/spark or a directory shared by all machines, or add hdfs: {}", job)
	}
}

// stateDir returns the URL of a job's checkpoint directory, or "".
func stateDir(c config.Config, j config.Job) string {
	if dir := checkpoints(c); dir != "" {
		return dir + "/" + j.Name
	}
	return ""
}
