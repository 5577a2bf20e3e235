package stack

import (
	"fmt"
	"slices"

	"weir/infra/internal/carry"
	"weir/infra/weir"
	"weir/provision/hdfs"
	"weir/provision/jvm"
	"weir/provision/layout"
	"weir/provision/machine"
	"weir/provision/problem"
	"weir/provision/systemd"

	"github.com/pulumi/pulumi/sdk/v3/go/pulumi"
)

func (c *checker) hdfs() {
	h := c.config.HDFS
	if h == nil {
		return
	}
	if len(c.config.Machines) > 0 && h.NameNode == "" && !c.broken["hdfs.nameNode"] {
		h.NameNode = c.config.Machines[0].Name
	}
	c.machineRef("hdfs.nameNode", h.NameNode)
	if len(h.DataNodes) == 0 && !c.broken["hdfs.dataNodes"] {
		for _, m := range c.config.Machines {
			h.DataNodes = append(h.DataNodes, m.Name)
		}
	}
	for i, name := range h.DataNodes {
		at := fmt.Sprintf("hdfs.dataNodes[%d]", i)
		c.machineRef(at, name)
		if slices.Contains(h.DataNodes[:i], name) {
			c.add(at, "duplicate machine %s", name)
		}
	}
	systemd.CheckHeap("hdfs.nameNodeHeap", h.NameNodeHeap, &c.problems)
	systemd.CheckHeap("hdfs.dataNodeHeap", h.DataNodeHeap, &c.problems)
	for i, dir := range h.DataDirs {
		c.remotePath(fmt.Sprintf("hdfs.dataDirs[%d]", i), dir)
	}
}

// fileSystem runs the HDFS component's validation.
func (c *checker) fileSystem() {
	spec := c.config.HDFSSpec()
	c.addSpecProblems("hdfs", hdfs.Validate(spec), func(_ string, i int) string { return spec.DataNodes[i].Machine })
}

// HDFSSpec returns the HDFS spec. c.HDFS must not be nil.
func (c Config) HDFSSpec() hdfs.Spec {
	h := c.HDFS
	spec := hdfs.Spec{
		Cluster: c.Name, Replication: h.Replication, DataNodeHeap: h.DataNodeHeap,
		Service: jvm.Service{Heap: h.NameNodeHeap, Layout: layout.Layout{}.On(h.DataDirs...), Release: machine.Release{
			Name: hdfs.ReleaseName, Version: hdfs.Version, Root: softwareRoot + hdfs.Component,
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

// hdfsAccessWarnings warns if HDFS accepts connections from any host.
func (c Config) hdfsAccessWarnings() (warnings problem.List) {
	if c.HDFS != nil && !c.HDFSSpec().Closed() {
		warnings.Add("hdfs", "accepts connections from any host because some machines have DNS names instead of IP addresses, so anyone who can reach "+
			"its ports can read and delete all files; use IP addresses, or restrict the ports with a firewall (docs/spark.md)")
	}
	return warnings
}

func (d *declaration) hdfs() (err error) {
	if d.cfg.HDFS == nil {
		return nil
	}
	s := d.cfg.HDFSSpec()
	server := func(s jvm.Node) weir.HdfsServerArgs {
		return weir.HdfsServerArgs{Machine: pulumi.String(s.Machine), Address: pulumi.String(s.Address), Connection: d.connection(s.Machine)}
	}
	var dataNodes weir.HdfsServerArray
	for _, node := range s.DataNodes {
		dataNodes = append(dataNodes, server(node))
	}
	args := &weir.HdfsArgs{Cluster: pulumi.String(s.Cluster), NameNode: server(s.NameNode), DataNodes: dataNodes, Clients: texts(s.Clients)}
	carry.Over(args, d.cfg.HDFS)
	d.fileSystem, err = weir.NewHdfs(d.ctx, "hdfs", args, d.options(s.NameNode.Machine, d.hosts...)...)
	if err == nil {
		d.all = append(d.all, d.fileSystem.URN())
	}
	return err
}
