package hdfs

import (
	"encoding/xml"
	"strconv"
	"strings"

	"weir/provision/address"
	"weir/provision/jvm"
)

// setting is a line of Hadoop's configuration.
type setting struct{ name, value string }

// site writes a configuration as Hadoop reads it.
func site(settings []setting) string {
	var b strings.Builder
	b.WriteString("<?xml version=\"1.0\"?>\n<!-- Written by weir; changes by hand are undone. -->\n<configuration>\n")
	for _, s := range settings {
		b.WriteString("  <property><name>" + s.name + "</name><value>")
		_ = xml.EscapeText(&b, []byte(s.value)) // a Builder takes everything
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
			// Machines need no names in DNS.
			setting{"dfs.namenode.datanode.registration.ip-hostname-check", "false"},
			// Of a few DataNodes, none may be left out because it has more to do than the others: blocks
			// would lack copies.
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
			setting{"dfs.namenode.checkpoint.period", "600"}, // in seconds; an hour by default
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

// What is below a data directory.
const (
	nameDir       = "/name"
	dataDir       = "/data"
	checkpointDir = "/checkpoint"
)

// below returns the paths of a directory in all data directories.
func (s Spec) below(name string) []string {
	var all []string
	for _, dir := range s.Layout.DataDirs() {
		all = append(all, dir+name)
	}
	return all
}

// dirs returns the same as URIs.
func (s Spec) dirs(name string) string { return "file://" + strings.Join(s.below(name), ",file://") }

// leavingFile returns the path of the list of DataNodes to decommission.
func (s Spec) leavingFile() string { return s.Layout.ConfigDir + "/leaving" }

// log4j logs to standard error: for servers, that is the journal.
const log4j = `# Written by weir; changes by hand are undone.
log4j.rootLogger=INFO, stderr
log4j.appender.stderr=org.apache.log4j.ConsoleAppender
log4j.appender.stderr.target=System.err
log4j.appender.stderr.layout=org.apache.log4j.PatternLayout
log4j.appender.stderr.layout.ConversionPattern=[%d] %p %m (%c)%n
# Without native libraries, Java's own code is used.
log4j.logger.org.apache.hadoop.util.NativeCodeLoader=ERROR
`
