package hdfs

import (
	"context"
	"fmt"
	"strings"
	"time"

	"weir/ops/internal/components/descriptor"
	"weir/ops/internal/inspect/verify/report"
	"weir/provision/hdfs"
	"weir/provision/inventory"
)

const (
	// checkLimit allows for two queries to an unresponsive NameNode (5 s each).
	checkLimit = 14 * time.Second
	// replicationGrace is the grace period for blocks that are being replicated.
	replicationGrace = 4 * time.Second
	// clientsReplication is the default replication factor of HDFS clients.
	clientsReplication = 3
)

// check passes if the file system is writable, all DataNodes are live, and every block has as many replicas
// as its file requires, or one on each DataNode.
func check(ctx context.Context, c descriptor.Checker) {
	c.SetActivity("waiting for the NameNode to respond")
	spec := hdfs.SpecFromInventory(c.Cluster())
	var view hdfs.View
	c.Fail(c.Settle(ctx, replicationGrace, func() []report.Finding {
		var v hdfs.View
		nameNode, err := c.Connect(ctx, spec.NameNode.Machine)
		if err == nil {
			v, err = spec.Ask(ctx, nameNode)
		}
		if err != nil {
			f := report.UnitFinding(c.Cluster(), spec.NameNode.Machine, hdfs.NameNodeUnit, "a response from the NameNode", "HDFS: %v", err)
			return []report.Finding{f.WithCause(err, report.SomeMachine)}
		}
		view = v
		return evaluate(c.Cluster(), spec, v)
	})...)
	live := 0
	for _, d := range spec.DataNodes {
		node := view.DataNodes[d.Address]
		c.AddMachines(d.Machine)
		if node.Live() {
			live++
			c.Note("%s: %d blocks", d.Machine, node.Blocks)
		}
	}
	if w := replicationWarning(c.Cluster(), spec, view); w != "" {
		c.Warn(w)
	}
	c.Summarize("%d of %d DataNodes live, %d files, %d blocks", live, len(spec.DataNodes), view.Files, view.Blocks)
}

func evaluate(c inventory.Cluster, spec hdfs.Spec, v hdfs.View) (f []report.Finding) {
	nameNode, _ := c.Machine(spec.NameNode.Machine)
	for _, h := range spec.Judge(v, "") {
		finding := report.Finding{Machine: nameNode.Name, Found: "HDFS: " + h.Found, Expected: h.Expected, Next: report.LogOf(nameNode, hdfs.NameNodeUnit)}
		if name, one := strings.CutPrefix(h.Subject, "DataNode on "); one {
			m, _ := c.Machine(name)
			finding.Machine, finding.Found, finding.Next = name, "HDFS DataNode: "+h.Found, report.LogOf(m, hdfs.DataNodeUnit)
		}
		f = append(f, finding)
	}
	if v.UnderReplicated > 0 && len(spec.DataNodes) >= clientsReplication {
		f = append(f, report.Finding{
			Machine: nameNode.Name, Found: fmt.Sprintf("HDFS: %d of %d blocks are under-replicated", v.UnderReplicated, v.Blocks),
			Expected: fmt.Sprintf("fully replicated blocks (up to %d replicas each)", len(spec.DataNodes)), Next: report.SSHTo(nameNode, c.HDFS.Home+"/bin/hdfs fsck / | grep -i replica"),
		})
	}
	return f
}

// replicationWarning warns about files whose replication factor exceeds the number of DataNodes. Their blocks
// already have a replica on every DataNode; provision/hdfs reports blocks that have fewer.
func replicationWarning(c inventory.Cluster, spec hdfs.Spec, v hdfs.View) string {
	n := len(spec.DataNodes)
	if v.UnderReplicated == 0 || n >= clientsReplication {
		return ""
	}
	nameNode, _ := c.Machine(spec.NameNode.Machine)
	return fmt.Sprintf("HDFS: %d blocks belong to files whose replication factor exceeds the number of DataNodes (%d); to lower it to %d, run %s",
		v.UnderReplicated, n, n, report.SSHTo(nameNode, fmt.Sprintf("HADOOP_USER_NAME=%s %s/bin/hdfs dfs -setrep %d /", c.HDFS.User, c.HDFS.Home, n)))
}
