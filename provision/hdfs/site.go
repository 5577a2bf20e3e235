package hdfs

import (
	"encoding/xml"
	"strconv"
	"strings"

	"weir/provision/machine/jvm"
	"weir/provision/remote/address"
)

// setting is one Hadoop configuration property.
type setting struct{ name, value string }

// site renders settings as a Hadoop XML configuration file.
func site(settings []setting) string {
	var b strings.Builder
	b.WriteString("<?xml version=\"1.0\"?>\n<!-- Written by weir; changes by hand are undone. -->\n<configuration>\n")
	for _, s := range settings {
		b.WriteString("  <property><name>" + s.name + "</name><value>")
		_ = xml.EscapeText(&b, []byte(s.value)) // writing to a strings.Builder cannot fail
		b.WriteString("</value></property>\n")
	}
	b.WriteString("</configuration>\n")
	return b.String()
}

func (s Spec) core() []setting { return []setting{{"fs.defaultFS", s.URI()}} }

// hdfs returns the settings for the servers and tools of a machine.
func (s Spec) hdfs(on jvm.Node) []setting {
	at := func(port int) string { return address.WithPort(on.Address, port) }
	all := []setting{
		{"dfs.replication", strconv.Itoa(s.Replication)},
		{"dfs.client.block.write.replace-datanode-on-failure.best-effort", "true"},
		{"dfs.namenode.rpc-address", address.WithPort(s.NameNode.Address, NameNodePort)},
		{"dfs.namenode.http-address", address.WithPort(s.NameNode.Address, NameNodeHTTPPort)},
	}
	if on.Machine == s.NameNode.Machine {
		all = append(all,
			setting{"dfs.namenode.name.dir", s.dirs(nameDir)},
			setting{"dfs.hosts.exclude", s.leavingFile()},
			// Do not require reverse DNS for DataNodes.
			setting{"dfs.namenode.datanode.registration.ip-hostname-check", "false"},
			// Do not skip busy DataNodes when placing replicas. In a small cluster, that would leave blocks
			// under-replicated.
			setting{"dfs.namenode.redundancy.considerLoad", "false"},
			// The default delays writes by 30 s after each start.
			setting{"dfs.namenode.safemode.extension", "3000"},
			// Prefer DataNodes with a heartbeat in the last 30 s.
			setting{"dfs.namenode.avoid.read.stale.datanode", "true"},
			setting{"dfs.namenode.avoid.write.stale.datanode", "true"})
	}
	if on.Machine == s.secondary().Machine {
		all = append(all,
			setting{"dfs.namenode.secondary.http-address", at(SecondaryHTTPPort)},
			setting{"dfs.namenode.checkpoint.period", "600"}, // in seconds; the default is one hour
			setting{"dfs.namenode.checkpoint.dir", "file://" + s.Layout.DataDir + checkpointDir})
	}
	if s.hasDataNode(on.Machine) {
		all = append(all,
			setting{"dfs.datanode.data.dir", s.dirs(dataDir)},
			setting{"dfs.datanode.hostname", on.Address},
			setting{"dfs.datanode.address", at(DataNodePort)},
			setting{"dfs.datanode.ipc.address", at(DataNodeIPCPort)},
			setting{"dfs.datanode.http.address", at(DataNodeHTTPPort)})
	}
	return all
}

// Subdirectories of each data directory.
const (
	nameDir       = "/name"
	dataDir       = "/data"
	checkpointDir = "/checkpoint"
)

// below returns the path of the given subdirectory in each data directory.
func (s Spec) below(name string) []string {
	var all []string
	for _, dir := range s.Layout.DataDirs() {
		all = append(all, dir+name)
	}
	return all
}

// dirs is like below, but returns a comma-separated list of file URIs.
func (s Spec) dirs(name string) string { return "file://" + strings.Join(s.below(name), ",file://") }

// leavingFile returns the path of the exclude file, which lists the DataNodes to decommission.
func (s Spec) leavingFile() string { return s.Layout.ConfigDir + "/leaving" }

// log4j logs to stderr, which systemd sends to the journal.
const log4j = `# Written by weir; changes by hand are undone.
log4j.rootLogger=INFO, stderr
log4j.appender.stderr=org.apache.log4j.ConsoleAppender
log4j.appender.stderr.target=System.err
log4j.appender.stderr.layout=org.apache.log4j.PatternLayout
log4j.appender.stderr.layout.ConversionPattern=[%d] %p %m (%c)%n
# Without native libraries, Java's own code is used.
log4j.logger.org.apache.hadoop.util.NativeCodeLoader=ERROR
`
