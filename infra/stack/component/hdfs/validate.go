package hdfs

import (
	"fmt"

	"weir/infra/stack/component"
	"weir/infra/stack/config"
	"weir/infra/stack/validate"
	"weir/provision/hdfs"
	"weir/provision/machine/systemd"
)

// Validate implements [component.Component].
func (Component) Validate(c *validate.Checker) {
	h := c.Config.HDFS
	if len(c.Config.Machines) > 0 && h.NameNode == "" && !c.Undecodable["hdfs.nameNode"] {
		h.NameNode = c.Config.Machines[0].Name
	}
	c.MachineRef("hdfs.nameNode", h.NameNode)
	c.MachinesOrAll("hdfs.dataNodes", &h.DataNodes)
	systemd.CheckHeap("hdfs.nameNodeHeap", h.NameNodeHeap, &c.Problems)
	systemd.CheckHeap("hdfs.dataNodeHeap", h.DataNodeHeap, &c.Problems)
	for i, dir := range h.DataDirs {
		c.RemotePath(fmt.Sprintf("hdfs.dataDirs[%d]", i), dir)
	}
}

// ValidateSpec implements [component.Server].
func (Component) ValidateSpec(c *validate.Checker) {
	spec, servers := Spec(*c.Config), map[string][]string{}
	for _, node := range spec.DataNodes {
		servers["dataNodes"] = append(servers["dataNodes"], node.Machine)
	}
	c.AddSpecProblems(validate.Section{Key: "hdfs", Servers: servers, ListsDataDirs: true}, hdfs.Validate(spec))
}

// Warn does nothing, because the component has no warnings.
func (Component) Warn(config.Config, *component.Warnings) {}
