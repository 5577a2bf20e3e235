package stack

import (
	"fmt"
	"path/filepath"
	"slices"
	"strings"

	"github.com/pulumi/pulumi/sdk/v3/go/pulumi"

	"weir/infra/internal/carry"
	"weir/infra/weir"
	"weir/provision/hdfs"
	"weir/provision/inventory"
	"weir/provision/jvm"
	"weir/provision/machine"
	"weir/provision/spark"
	"weir/provision/systemd"
)

func (c *checker) spark() {
	s := c.config.Spark
	if s == nil {
		return
	}
	if s.Master == "" && len(c.config.Machines) > 0 {
		s.Master = c.config.Machines[0].Name
	}
	c.machineRef("spark.master", s.Master)
	for i, name := range s.Workers {
		c.machineRef(fmt.Sprintf("spark.workers[%d]", i), name)
	}
	if len(s.Workers) == 0 {
		for _, m := range c.config.Machines {
			s.Workers = append(s.Workers, m.Name)
		}
	}
	if s.Cores < 0 {
		c.add("spark.cores", "must be greater than 0, got %d; omit it to use all CPU cores", s.Cores)
	}
	systemd.CheckHeap("spark.memory", s.Memory, &c.problems)
	c.settings("spark.config", s.Config, nil)
}

// SparkSpec returns the Spark spec. c.Spark must not be nil.
func (c Config) SparkSpec() spark.Spec {
	s := c.Spark
	spec := spark.Spec{
		Cluster: c.Name, Master: s.Master, Workers: s.Workers, Cores: s.Cores, Memory: s.Memory,
		Service: jvm.Service{Config: s.Config, Release: spark.Software()},
	}
	if c.HDFS != nil {
		fs := c.HDFSSpec()
		spec.Hadoop = fs.ClientSettings()
		spec.Hadoop["fs.defaultFS"] = fs.URI()
	}
	for _, m := range c.Machines {
		if m.Name == s.Master || slices.Contains(s.Workers, m.Name) || c.runsDriver(m.Name) {
			spec.Nodes = append(spec.Nodes, jvm.Node{Machine: m.Name, Address: m.Address})
		}
	}
	return spec.WithDefaults()
}

// runsDriver reports whether the machine runs the driver of a Spark job.
func (c Config) runsDriver(machine string) bool {
	return slices.ContainsFunc(c.Jobs, func(j Job) bool { return j.Kind == OnSpark && j.Machine == machine })
}

// workers returns the inventory entry for Spark, or nil if Spark is not configured.
func (c Config) workers() *inventory.Spark {
	if c.Spark == nil {
		return nil
	}
	return &inventory.Spark{
		Master: c.Spark.Master, Workers: c.Spark.Workers, Port: spark.MasterPort, WorkerPort: spark.WorkerPort,
		MasterUnit: spark.MasterUnit, WorkerUnit: spark.WorkerUnit, Console: c.SparkSpec().MasterConsole(),
	}
}

func (d *declaration) spark() (err error) {
	if d.cfg.Spark == nil {
		return nil
	}
	s := d.cfg.SparkSpec()
	var nodes weir.SparkNodeArray
	for _, n := range s.Nodes {
		nodes = append(nodes, weir.SparkNodeArgs{Machine: pulumi.String(n.Machine), Address: pulumi.String(n.Address), Connection: d.connection(n.Machine)})
	}
	needs := d.hosts[:len(d.hosts):len(d.hosts)]
	if d.fileSystem != nil {
		needs = append(needs, d.fileSystem)
	}
	args := &weir.SparkArgs{Nodes: nodes}
	carry.Over(args, s)
	d.workers, err = weir.NewSpark(d.ctx, "spark", args, d.options(s.Master, needs...)...)
	if err == nil {
		d.all = append(d.all, d.workers.URN())
	}
	return err
}

// The jar name and main class of weir's built-in Spark application.
const (
	builtinJar   = "weir-popularity-spark.jar"
	builtinClass = "weir.popularity.WebPagePopularityValueCalculator"
)

// jobOnSpark validates the settings that only apply to Spark jobs.
func (c *checker) jobOnSpark(path string, j *Job) {
	if j.Kind != OnSpark {
		for _, f := range []struct {
			key string
			set bool
		}{
			{"jar", j.Jar != ""}, {"class", j.Class != ""}, {"arguments", j.Arguments != nil}, {"packages", j.Packages != ""}, {"cores", j.Cores != 0},
			{"memory", j.Memory != ""}, {"driverMemory", j.DriverMemory != ""}, {"config", j.Config != nil},
		} {
			if f.set {
				c.add(path+"."+f.key, "is only supported for jobs of kind %s; remove it", OnSpark)
			}
		}
		return
	}
	c.localFile(path+".jar", &j.Jar)
	c.localFile(path+".packages", &j.Packages)
	c.settings(path+".config", j.Config, nil)
	switch {
	case c.config.Spark == nil:
		c.add(path+".kind", "jobs of kind %s require a Spark cluster; add spark: {}", OnSpark)
	case c.config.Spark.Memory != "" && systemd.HeapBytes(j.Memory) > systemd.HeapBytes(c.config.Spark.Memory):
		c.add(path+".memory", "executor memory %s exceeds the worker memory of %s; reduce it or increase spark.memory", j.Memory, c.config.Spark.Memory)
	case j.Jar == "" && (j.Class != "" || j.Arguments != nil):
		c.add(path+".jar", "is required when class or arguments is set; specify the path of your JAR file, or remove those keys to run the built-in application")
	case j.Jar != "" && j.Args != nil:
		c.add(path+".args", "only applies to the built-in application; use arguments with your own JAR file")
	case j.Jar == "" && c.config.checkpoints() == "":
		c.add("spark.checkpointDir", "is required because job %s stores checkpoints; specify a URL such as s3a://bucket/spark or a directory shared by all machines, or add hdfs: {}", j.Name)
	}
}

// checkpoints returns the URL of the parent of the jobs' checkpoint directories, or "".
func (c Config) checkpoints() string {
	dir := strings.TrimRight(c.Spark.CheckpointDir, "/")
	switch {
	case strings.HasPrefix(dir, "/"):
		return "file://" + dir
	case dir == "" && c.HDFS != nil:
		return c.HDFSSpec().URI() + hdfs.SparkDir
	}
	return dir
}

// stateDir returns the URL of a job's checkpoint directory, or "".
func (c Config) stateDir(j Job) string {
	if dir := c.checkpoints(); dir != "" {
		return dir + "/" + j.Name
	}
	return ""
}

// SparkJob returns the spec of a Spark job. flags is only used for the built-in application.
func (c Config) SparkJob(index int, flags []string) spark.Job {
	j := c.Jobs[index]
	job := spark.Job{
		Cluster: c.Name, Name: j.Name, Master: c.SparkSpec().URL(), Software: spark.Software(),
		Release:   machine.Release{Name: jobComponent + j.Name, Root: softwareRoot + "jobs/" + j.Name},
		Libraries: j.Packages != "", Class: j.Class, Args: j.Arguments, Cores: j.Cores, Memory: j.Memory, DriverMemory: j.DriverMemory,
		StateDir: c.stateDir(j), Config: j.Config, Number: c.metricsPort(index) - firstMetricsPort,
	}
	for _, m := range c.Machines {
		if m.Name == j.Machine {
			job.Node = jvm.Node{Machine: m.Name, Address: m.Address}
		}
	}
	if j.Jar == "" {
		job.Class, job.Args = builtinClass, flags
	}
	return job.WithDefaults()
}

// jar returns the local path of a job's jar.
func (c Config) jar(root string, j Job) string {
	if j.Jar != "" {
		return j.Jar
	}
	return c.jobBinary(root, j)
}

func (d *declaration) sparkJob(index int, flags []string) (pulumi.Resource, error) {
	j, s := d.cfg.Jobs[index], d.cfg.SparkJob(index, flags)
	args := &weir.SparkJobArgs{
		Machine: pulumi.String(s.Node.Machine), Address: pulumi.String(s.Node.Address), Connection: d.connection(s.Node.Machine),
		Jar: pulumi.String(d.cfg.jar(d.root, j)), Packages: text(j.Packages), Login: d.login(j),
	}
	s.Cores, s.Memory, s.DriverMemory = j.Cores, j.Memory, j.DriverMemory // pass the declared values, without defaults
	carry.Over(args, s)
	return weir.NewSparkJob(d.ctx, j.Name, args, d.options(j.Machine, append(d.declared[:len(d.declared):len(d.declared)], d.workers)...)...)
}

// sparkJar is the path of the built-in Spark application, relative to the programs directory.
var sparkJar = filepath.Join("jobs", builtinJar)
