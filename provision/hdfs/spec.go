// Package hdfs turns the description of a Hadoop file system into machine states, and tells
// whether its servers can be restarted without losing a block.
//
// [States] is pure: the same spec gives the same states. [FileSystem] asks the running NameNode
// and DataNodes over HTTP.
//
// Limits: one NameNode, no Kerberos.
package hdfs

import (
	"cmp"
	"fmt"
	"net/netip"
	"path"
	"strconv"

	"weir/provision/address"
	"weir/provision/inventory"
	"weir/provision/jvm"
	"weir/provision/layout"
	"weir/provision/machine"
	"weir/provision/problem"
	"weir/provision/systemd"
)

// The services: one NameNode, a DataNode on each machine that holds blocks, and a secondary
// NameNode, which merges the NameNode's log into its image and keeps a copy of both.
const (
	NameNodeUnit  = "weir-hdfs-namenode.service"
	SecondaryUnit = "weir-hdfs-secondarynamenode.service"
	DataNodeUnit  = "weir-hdfs-datanode.service"
)

// Component is the component's name in manifests.
const Component = "hdfs"

// Ports of the servers, Hadoop's own.
const (
	NameNodePort      = 8020
	NameNodeHTTPPort  = 9870
	SecondaryHTTPPort = 9868
	DataNodePort      = 9866
	DataNodeIPCPort   = 9867
	DataNodeHTTPPort  = 9864
)

// Spec describes a file system. Fields that are zero take the defaults named.
type Spec struct {
	// Cluster owns the machines.
	Cluster string
	// NameNode is the machine that knows which blocks a file has, DataNodes are those that hold them.
	NameNode  jvm.Node
	DataNodes []jvm.Node
	// Replication is the number of copies of each block (3, or the number of DataNodes if smaller).
	Replication int
	// DataNodeHeap is the heap of each DataNode ("128m").
	DataNodeHeap string
	// Clients lists the addresses that may connect.
	Clients []string

	// Service says how the servers run; its Heap is the NameNode's ("256m"). Below each of the
	// layout's data directories, name holds the NameNode's files and data the blocks.
	jvm.Service
}

// mostReplicas is Hadoop's own default.
const defaultReplication = 3

// WithDefaults returns the spec with every field set that has a default.
func (s Spec) WithDefaults() Spec {
	s.Replication = cmp.Or(s.Replication, min(defaultReplication, max(1, len(s.DataNodes))))
	s.Heap, s.DataNodeHeap = cmp.Or(s.Heap, "256m"), cmp.Or(s.DataNodeHeap, "128m")
	s.Layout = s.Layout.Or(layout.Default(Component))
	return s
}

// URI returns the address of the file system for clients.
func (s Spec) URI() string { return "hdfs://" + address.WithPort(s.NameNode.Address, NameNodePort) }

// ClientSettings returns Hadoop settings for clients. Without them, a client asks for three copies
// even if there are fewer DataNodes, and a write fails if one of three DataNodes stops.
func (s Spec) ClientSettings() map[string]string {
	return map[string]string{
		"dfs.replication": strconv.Itoa(s.WithDefaults().Replication),
		"dfs.client.block.write.replace-datanode-on-failure.best-effort": "true",
	}
}

// secondary returns the machine of the secondary NameNode: not the NameNode's, if there is another.
func (s Spec) secondary() jvm.Node {
	for _, d := range s.DataNodes {
		if d.Machine != s.NameNode.Machine {
			return d
		}
	}
	return s.NameNode
}

// servers returns all machines with a server, the NameNode's first.
func (s Spec) servers() []jvm.Node {
	all := []jvm.Node{s.NameNode}
	for _, d := range s.DataNodes {
		if d.Machine != s.NameNode.Machine {
			all = append(all, d)
		}
	}
	return all
}

// holds reports whether a machine has a DataNode.
func (s Spec) hasDataNode(machine string) bool {
	for _, d := range s.DataNodes {
		if d.Machine == machine {
			return true
		}
	}
	return false
}

// Validate returns everything that is wrong with the spec, in its order.
func Validate(s Spec) problem.List {
	s = s.WithDefaults()
	var p problem.List
	if s.Cluster == "" {
		p.Add("cluster", "is empty; write the cluster's name")
	}
	s.NameNode.Validate("nameNode", &p)
	if len(s.DataNodes) == 0 {
		p.Add("dataNodes", "is empty; write at least one machine, and three to survive the loss of one without a pause")
	}
	jvm.ValidateNodes("dataNodes", s.DataNodes, &p)
	for i, d := range s.DataNodes {
		if ipv6(d) {
			p.Add(fmt.Sprintf("dataNodes[%d].address", i), "is %s; "+onlyIPv4, d.Address)
		}
	}
	if !s.hasDataNode(s.NameNode.Machine) && ipv6(s.NameNode) {
		p.Add("nameNode", "is on a machine with the address %s; "+onlyIPv4, s.NameNode.Address)
	}
	if s.Replication < 1 || s.Replication > max(1, len(s.DataNodes)) {
		p.Add("replication", "is %d, with %d DataNodes; write a number from 1 to %[2]d", s.Replication, len(s.DataNodes))
	}
	systemd.CheckHeap("dataNodeHeap", s.DataNodeHeap, &p)
	s.Service.Validate(func(string) string { return "leave it out: settings of Hadoop cannot be given" }, &p)
	return p
}

// onlyIPv4 says what to write instead of an IPv6 address.
const onlyIPv4 = "HDFS does not work with IPv6 addresses: write the machine's IPv4 address, or take out hdfs"

// ipv6 reports whether a server would use an IPv6 address. A DataNode with one never registers.
func ipv6(n jvm.Node) bool {
	ip, err := netip.ParseAddr(n.Address)
	return err == nil && ip.Is6()
}

// Inventory describes the file system to those who operate it.
func (s Spec) Inventory() *inventory.HDFS {
	s = s.WithDefaults()
	found := &inventory.HDFS{URI: s.URI(), User: s.Layout.User, DataDirs: s.Layout.DataDirs(), Home: s.Release.Link()}
	for _, on := range s.servers() {
		for _, v := range s.services(on) {
			found.Servers = append(found.Servers, inventory.Server{Name: v.command, Machine: on.Machine, Unit: v.unit, Port: v.ports[0]})
		}
	}
	return found
}

// Of is the spec of a cluster's file system as far as its inventory tells it: enough to ask the
// servers and to restart them. The cluster must have one.
func Of(c inventory.Cluster) Spec {
	h := c.HDFS
	s := Spec{Cluster: c.Name, Service: jvm.Service{Release: machine.Release{Root: path.Dir(h.Home)}, Layout: layout.Layout{User: h.User}.On(h.DataDirs...)}}
	for _, m := range c.Machines {
		for _, v := range h.Servers {
			switch on := (jvm.Node{Machine: m.Name, Address: m.Address}); {
			case v.Machine != m.Name:
			case v.Name == NameNode:
				s.NameNode = on
			case v.Name == DataNode:
				s.DataNodes = append(s.DataNodes, on)
			}
		}
	}
	return s.WithDefaults()
}
