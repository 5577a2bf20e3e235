// Package hdfs derives machine states from the description of an HDFS cluster, and checks whether its servers
// can be restarted without losing a block.
//
// [States] is a pure function: the same spec always yields the same states. [FileSystem] queries the running
// NameNode and DataNodes over HTTP.
//
// It supports a single NameNode and no Kerberos.
//
// This package is not part of weir's public API.
package hdfs

import (
	"cmp"
	"fmt"
	"net/netip"
	"path"
	"strconv"

	"weir/provision/inventory"
	"weir/provision/machine"
	"weir/provision/machine/jvm"
	"weir/provision/machine/layout"
	"weir/provision/machine/systemd"
	"weir/provision/problem"
	"weir/provision/remote/address"
)

// The systemd units: one NameNode, one DataNode per storage machine, and a secondary NameNode, which merges the
// edit log into the fsimage and keeps a copy of both.
const (
	NameNodeUnit  = "weir-hdfs-namenode.service"
	SecondaryUnit = "weir-hdfs-secondarynamenode.service"
	DataNodeUnit  = "weir-hdfs-datanode.service"
)

// Component is the component's name in manifests.
const Component = "hdfs"

// Hadoop's default ports.
const (
	NameNodePort      = 8020
	NameNodeHTTPPort  = 9870
	SecondaryHTTPPort = 9868
	DataNodePort      = 9866
	DataNodeIPCPort   = 9867
	DataNodeHTTPPort  = 9864
)

// Spec describes a file system. Zero fields take their documented defaults.
type Spec struct {
	// Cluster is the name of the cluster that owns the machines.
	Cluster string
	// NameNode is the machine that stores the file system's metadata. DataNodes lists the machines that store
	// its blocks.
	NameNode  jvm.Node
	DataNodes []jvm.Node
	// Replication is the replication factor. The default is 3, or the number of DataNodes if that is smaller.
	Replication int
	// DataNodeHeap is the heap size of each DataNode. The default is "128m".
	DataNodeHeap string
	// Clients lists the IP addresses, CIDR blocks and host names that may connect, in addition to the servers.
	Clients []string

	// Service configures the server processes. Its Heap is the NameNode's, and defaults to "256m". In each of
	// the layout's data directories, name holds the NameNode's metadata and data holds the blocks.
	jvm.Service
}

// defaultReplication is Hadoop's default replication factor.
const defaultReplication = 3

// WithDefaults returns a copy of the spec with defaults applied to its unset fields.
func (s Spec) WithDefaults() Spec {
	s.Replication = cmp.Or(s.Replication, min(defaultReplication, max(1, len(s.DataNodes))))
	s.Heap, s.DataNodeHeap = cmp.Or(s.Heap, "256m"), cmp.Or(s.DataNodeHeap, "128m")
	s.Layout = s.Layout.Or(layout.Default(Component))
	return s
}

// URI returns the URI that clients use for the file system.
func (s Spec) URI() string { return "hdfs://" + address.WithPort(s.NameNode.Address, NameNodePort) }

// ClientSettings returns the Hadoop settings for clients. Without them, a client requests three replicas even
// if there are fewer DataNodes, and a write fails if one of three DataNodes stops.
func (s Spec) ClientSettings() map[string]string {
	return map[string]string{
		"dfs.replication": strconv.Itoa(s.WithDefaults().Replication),
		"dfs.client.block.write.replace-datanode-on-failure.best-effort": "true",
	}
}

// secondary returns the machine of the secondary NameNode. It differs from the NameNode's machine if possible.
func (s Spec) secondary() jvm.Node {
	for _, d := range s.DataNodes {
		if d.Machine != s.NameNode.Machine {
			return d
		}
	}
	return s.NameNode
}

// servers returns all machines that run a server, starting with the NameNode's.
func (s Spec) servers() []jvm.Node {
	all := []jvm.Node{s.NameNode}
	for _, d := range s.DataNodes {
		if d.Machine != s.NameNode.Machine {
			all = append(all, d)
		}
	}
	return all
}

// hasDataNode reports whether a machine runs a DataNode.
func (s Spec) hasDataNode(machine string) bool {
	for _, d := range s.DataNodes {
		if d.Machine == machine {
			return true
		}
	}
	return false
}

// Validate returns all problems with the spec, in field order.
func Validate(s Spec) problem.List {
	s = s.WithDefaults()
	var p problem.List
	if s.Cluster == "" {
		p.Add("cluster", "is required")
	}
	s.NameNode.Validate("nameNode", &p)
	if len(s.DataNodes) == 0 {
		p.Add("dataNodes", "must list at least one machine; use three to tolerate a machine failure without interruption")
	}
	jvm.ValidateNodes("dataNodes", s.DataNodes, &p)
	for i, d := range s.DataNodes {
		if ipv6(d) {
			p.Add(fmt.Sprintf("dataNodes[%d].address", i), "%s is an IPv6 address, "+onlyIPv4, d.Address)
		}
	}
	if !s.hasDataNode(s.NameNode.Machine) && ipv6(s.NameNode) {
		p.Add("nameNode", "the machine has the IPv6 address %s, "+onlyIPv4, s.NameNode.Address)
	}
	if s.Replication < 1 || s.Replication > max(1, len(s.DataNodes)) {
		p.Add("replication", "must be between 1 and the number of DataNodes (%[2]d), got %[1]d", s.Replication, len(s.DataNodes))
	}
	for i, client := range s.Clients {
		if !systemd.ValidPeer(client) {
			p.Add(fmt.Sprintf("clients[%d]", i),
				"invalid address %q: expected an IP address, a CIDR block or a host name", client)
		}
	}
	systemd.CheckHeap("dataNodeHeap", s.DataNodeHeap, &p)
	s.Service.Validate(func(string) string { return "remove it, because custom Hadoop settings are not supported" }, &p)
	return p
}

// onlyIPv4 is the hint for an IPv6 address.
const onlyIPv4 = "which HDFS does not support; use the machine's IPv4 address, or remove hdfs from the stack file"

// ipv6 reports whether a server would use an IPv6 address. A DataNode with an IPv6 address never registers.
func ipv6(n jvm.Node) bool {
	ip, err := netip.ParseAddr(n.Address)
	return err == nil && ip.Is6()
}

// Inventory returns the file system's entry in the cluster inventory.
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

// SpecFromInventory reconstructs a partial spec from a cluster's inventory, with enough detail to query and restart the
// servers. The cluster must have HDFS.
func SpecFromInventory(c inventory.Cluster) Spec {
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
