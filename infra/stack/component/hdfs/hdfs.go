// Package hdfs is the component for the hdfs section of the stack file.
package hdfs

import (
	"slices"

	"github.com/pulumi/pulumi/sdk/v3/go/pulumi"

	"weir/infra/stack/carry"
	"weir/infra/stack/component"
	"weir/infra/stack/config"
	"weir/infra/stack/declare"
	"weir/infra/weir"
	"weir/provision/hdfs"
	"weir/provision/inventory"
	"weir/provision/machine"
	"weir/provision/machine/jvm"
	"weir/provision/machine/layout"
	"weir/provision/release"
	"weir/provision/remote/address"
)

// Component is the descriptor of the hdfs section.
type Component struct{}

// Configured reports whether the config has the hdfs section.
func (Component) Configured(c config.Config) bool { return c.HDFS != nil }

var _ component.Monitored = Component{}

// Roles returns the NameNode and the DataNodes.
func (Component) Roles(c config.Config) []component.Role {
	return []component.Role{{Key: "hdfs.nameNode", Machines: []string{c.HDFS.NameNode}}, {Key: "hdfs.dataNodes", Machines: c.HDFS.DataNodes}}
}

// Exclude removes machines from the DataNodes.
func (Component) Exclude(c *config.Config, excluded func(string) bool) {
	c.HDFS.DataNodes = slices.DeleteFunc(c.HDFS.DataNodes, excluded)
}

// Settings returns nothing, because the component has no pass-through settings.
func (Component) Settings(config.Config) map[string]component.Settings { return nil }

// Releases returns the release that the servers run.
func (Component) Releases(config.Config) ([]release.Lock, error) {
	lock, err := hdfs.Release()
	return []release.Lock{lock}, err
}

// States returns the desired states of the servers.
func (Component) States(c config.Config) ([]component.States, error) {
	states, err := hdfs.States(Spec(c))
	return []component.States{states}, err
}

// Describe adds the file system to the inventory.
func (Component) Describe(c config.Config, _ string, inv *inventory.Cluster) {
	inv.HDFS = Spec(c).Inventory()
}

// Probe returns the NameNode's web address, which every machine can reach.
func (Component) Probe(c config.Config, _ string) (component.Probe, bool) {
	return component.Probe{Component: hdfs.Component, Address: address.WithPort(c.AddressOf(c.HDFS.NameNode), hdfs.NameNodeHTTPPort)}, true
}

// Resources implements [component.Component].
func (Component) Resources() map[string]declare.Func {
	return map[string]declare.Func{"Hdfs": declareFileSystem}
}

// Spec returns the HDFS spec. c.HDFS must not be nil.
func Spec(c config.Config) hdfs.Spec {
	h := c.HDFS
	spec := hdfs.Spec{
		Cluster: c.Name, Replication: h.Replication, DataNodeHeap: h.DataNodeHeap,
		Service: jvm.Service{Heap: h.NameNodeHeap, Layout: layout.Layout{}.On(h.DataDirs...), Release: machine.Release{
			Name: hdfs.ReleaseName, Version: hdfs.Version, Root: config.SoftwareRoot + hdfs.Component,
		}},
	}
	if lock, err := hdfs.Release(); err == nil {
		spec.Release.Digest, _ = lock.Digest() // best effort; without a digest, the release is not inspected
	}
	for _, m := range c.Machines {
		spec.Clients = append(spec.Clients, m.Address)
		server := jvm.Node{Machine: m.Name, Address: m.Address}
		if m.Name == h.NameNode {
			spec.NameNode = server
		}
		if slices.Contains(h.DataNodes, m.Name) {
			spec.DataNodes = append(spec.DataNodes, server)
		}
	}
	return spec
}

func declareFileSystem(d *declare.Declaration) error {
	s := Spec(d.Config)
	server := func(s jvm.Node) weir.HdfsServerArgs {
		return weir.HdfsServerArgs{Machine: pulumi.String(s.Machine), Address: pulumi.String(s.Address), Connection: d.Connection(s.Machine)}
	}
	var dataNodes weir.HdfsServerArray
	for _, node := range s.DataNodes {
		dataNodes = append(dataNodes, server(node))
	}
	args := &weir.HdfsArgs{Cluster: pulumi.String(s.Cluster), NameNode: server(s.NameNode), DataNodes: dataNodes, Clients: declare.OptionalStrings(s.Clients)}
	carry.Copy(args, d.Config.HDFS)
	fileSystem, err := weir.NewHdfs(d.Context, d.Name("hdfs"), args, d.Options(s.NameNode.Machine, d.Hosts...)...)
	if err == nil {
		d.OutputDependencies = append(d.OutputDependencies, fileSystem.URN())
		d.Servers[hdfs.Component] = fileSystem
	}
	return err
}
