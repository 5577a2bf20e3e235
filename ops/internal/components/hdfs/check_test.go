package hdfs

import (
	"strings"
	"testing"

	"weir/provision/hdfs"
	"weir/provision/inventory"
)

func threeMachines() inventory.Cluster {
	return inventory.Cluster{Machines: []inventory.Machine{
		{Name: "node1", Address: "192.168.1.1"}, {Name: "node2", Address: "192.168.1.2"}, {Name: "node3", Address: "192.168.1.3"},
	}}
}

func TestEvaluate_BlamesCorrectMachine(t *testing.T) {
	c := threeMachines()
	c.HDFS = &inventory.HDFS{Home: "/opt/weir/hdfs/current", Servers: []inventory.Server{
		{Name: hdfs.NameNode, Machine: "node1"}, {Name: hdfs.DataNode, Machine: "node1"}, {Name: hdfs.DataNode, Machine: "node2"}, {Name: hdfs.DataNode, Machine: "node3"},
	}}
	spec := hdfs.SpecFromInventory(c)
	live := func() hdfs.View {
		v := hdfs.View{Blocks: 9, DataNodes: map[string]hdfs.Node{}}
		for _, d := range spec.DataNodes {
			v.DataNodes[d.Address] = hdfs.Node{State: "In Service"}
		}
		return v
	}
	if got := evaluate(c, spec, live()); len(got) != 0 {
		t.Errorf("a sound file system has findings: %+v", got)
	}
	for _, w := range []struct {
		name, machine, found string
		is                   func(v *hdfs.View)
	}{
		{"unregistered DataNode", "node2", "HDFS DataNode: not registered", func(v *hdfs.View) { delete(v.DataNodes, spec.DataNodes[1].Address) }},
		{"missing blocks", "node1", "2 of 9 blocks are missing", func(v *hdfs.View) { v.Missing = 2 }},
		{"under-replicated blocks", "node1", "3 of 9 blocks are under-replicated", func(v *hdfs.View) { v.UnderReplicated = 3 }},
		{"safe mode", "node1", "Safe mode is ON", func(v *hdfs.View) { v.SafeMode = "Safe mode is ON." }},
	} {
		t.Run(w.name, func(t *testing.T) {
			v := live()
			w.is(&v)
			got := evaluate(c, spec, v)
			if len(got) != 1 || got[0].Machine != w.machine || !strings.Contains(got[0].Found, w.found) || got[0].Expected == "" || got[0].Next == "" {
				t.Errorf("got %+v, want %q on %s", got, w.found, w.machine)
			}
		})
	}
}

func TestReplicationWarning_TooFewDataNodes(t *testing.T) {
	c := threeMachines()
	c.HDFS = &inventory.HDFS{Home: "/opt/weir/hdfs/current", User: "weir-hdfs", Servers: []inventory.Server{
		{Name: hdfs.NameNode, Machine: "node1"}, {Name: hdfs.DataNode, Machine: "node1"}, {Name: hdfs.DataNode, Machine: "node2"},
	}}
	spec := hdfs.SpecFromInventory(c)
	v := hdfs.View{Blocks: 9, UnderReplicated: 3, DataNodes: map[string]hdfs.Node{}}
	for _, d := range spec.DataNodes {
		v.DataNodes[d.Address] = hdfs.Node{State: "In Service"}
	}
	if got := evaluate(c, spec, v); len(got) != 0 {
		t.Errorf("each DataNode has a copy, and there are findings: %+v", got)
	}
	if got := replicationWarning(c, spec, v); !strings.Contains(got, "3 blocks belong to files") || !strings.Contains(got, "-setrep 2 /") {
		t.Errorf("got %q, want the blocks, and the command that helps", got)
	}
}
