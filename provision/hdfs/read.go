package hdfs

import (
	"encoding/xml"
	"fmt"
	"net"
	"regexp"
	"strconv"
	"strings"

	"weir/provision/machine"
	"weir/provision/machine/layout"
	"weir/provision/machine/systemd"
)

// Installed describes the HDFS servers on a machine, as read from its files.
type Installed struct {
	// Address is the machine's address in the cluster.
	Address            string
	NameNode, DataNode bool
	Replication        int
	// A heap size is empty if the machine does not run that server.
	NameNodeHeap, DataNodeHeap string
	DataDirs                   []string
	// Clients lists the IP addresses that are allowed to connect, in order. It omits host names.
	Clients []string
}

var heapOption = regexp.MustCompile(`(?:^|\s)-Xmx(\S+)`)

// Read is the inverse of [States] for one machine. texts maps the paths of the machine's files to their contents.
func Read(texts map[string]string) (Installed, error) {
	file := layout.Default(Component).ConfigDir + "/hdfs-site.xml"
	var site struct {
		Properties []struct {
			Name  string `xml:"name"`
			Value string `xml:"value"`
		} `xml:"property"`
	}
	if err := xml.Unmarshal([]byte(texts[file]), &site); err != nil {
		return Installed{}, fmt.Errorf("cannot parse %s: %w", file, err)
	}
	settings := map[string]string{}
	for _, p := range site.Properties {
		settings[p.Name] = p.Value
	}
	i := Installed{}
	for unit, heap := range map[string]*string{NameNodeUnit: &i.NameNodeHeap, DataNodeUnit: &i.DataNodeHeap} {
		s, err := systemd.Read(texts[machine.UnitDir+"/"+unit])
		if found := heapOption.FindStringSubmatch(s.Variable("HADOOP_OPTS")); err == nil && found != nil {
			*heap, i.Clients = found[1], s.Peers
		}
	}
	i.NameNode, i.DataNode = i.NameNodeHeap != "", i.DataNodeHeap != ""
	i.Replication, _ = strconv.Atoi(settings["dfs.replication"]) // 0 selects the default
	i.Address = settings["dfs.datanode.hostname"]
	dirs, kind := settings["dfs.datanode.data.dir"], dataDir
	if i.NameNode {
		i.Address, _, _ = net.SplitHostPort(settings["dfs.namenode.rpc-address"])
		dirs, kind = settings["dfs.namenode.name.dir"], nameDir
	}
	for dir := range strings.SplitSeq(dirs, ",") {
		i.DataDirs = append(i.DataDirs, strings.TrimSuffix(strings.TrimPrefix(dir, "file://"), kind))
	}
	return i, nil
}
