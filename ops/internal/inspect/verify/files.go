package verify

import (
	"context"
	"errors"
	"maps"
	"slices"
	"sync"
	"time"

	"weir/ops/internal/inspect/status"
	"weir/ops/internal/inspect/verify/report"
	"weir/ops/internal/ui/table"
	"weir/provision/inventory"
	"weir/provision/kafka"
	"weir/provision/kafka/cluster"
	"weir/provision/kafka/data/storage"
	"weir/provision/kafka/procedure/safety"
	"weir/provision/remote/parallel"
)

// checkFiles reports the files that would stop a node, or cost it records, at its next restart.
func checkFiles(ctx context.Context, c *checker, r *recorder) {
	nodes := c.scanNodes(ctx)
	metadata, err := c.queryBrokers(ctx, time.Time{})
	if err != nil { // checkBrokers reports it
		return
	}
	facts := sync.OnceValue(func() safety.Facts { return c.facts(ctx, metadata, nodes) })
	for _, n := range nodes {
		if n.Unknown != nil {
			r.fail(report.Unchecked(n.Machine, "the node's files", n.Unknown))
		}
		if n.Scan.NoJournal {
			r.fail(report.Unsupported(n.Machine, "for corrupt segments", "journalctl failed, so the node's read errors are unknown",
				"find the cause with "+report.SSHTo(inventory.Machine{Name: n.Machine}, "journalctl -n 1")))
		}
		for _, skipped := range n.Scan.Skipped {
			r.warn(n.Machine + ": " + skipped)
		}
		if len(n.Scan.Damage) > 0 {
			r.fail(evalFiles(facts(), n)...)
		}
	}
}

// scanNodes omits the machines that are unreachable or have wrong mounts, which other findings cover.
func (c *checker) scanNodes(ctx context.Context) []safety.Node {
	return slices.Concat(parallel.Map(c.Nodes(), func(n safety.Node) []safety.Node {
		ctx, cancel := context.WithCancel(ctx)
		defer cancel()
		scanned := make(chan safety.Node, 1)
		go func() { scanned <- n.Scanned(ctx) }()
		states, _ := c.states(ctx, time.Time{})
		if !slices.ContainsFunc(states, func(m status.Machine) bool { return m.Name == n.Machine && m.Err == nil && len(m.WrongMounts) == 0 }) {
			return nil
		}
		return []safety.Node{<-scanned}
	})...)
}

// facts returns the observations of the run in the form from which the commands derive their remedies.
func (c *checker) facts(ctx context.Context, a clusterMetadata, scanned []safety.Node) safety.Facts {
	f := safety.Facts{Nodes: slices.Clone(scanned), Version: kafka.VersionOrDefault(c.cluster.Kafka.Version)}
	f.View = cluster.View{ClusterID: a.kafka.ClusterID, Quorum: a.kafka.Quorum().Quorum, Brokers: c.respondingBrokers(a), Partitions: a.partitions()}
	maps.DeleteFunc(f.View.Brokers, func(id int32, _ string) bool { return !registered(*a.kafka, id) })
	s, _ := c.settings(ctx, time.Time{}, a) // checkPartitions reports the error
	for i, p := range f.View.Partitions {
		f.View.Partitions[i].MinISR = f.Version.InSync(s.topics[p.Topic].minISR(), len(p.Replicas))
	}
	for _, n := range c.Nodes() {
		if n.Unknown = errors.New("it was not scanned"); !slices.ContainsFunc(scanned, func(other safety.Node) bool { return other.ID == n.ID }) {
			f.Nodes = append(f.Nodes, n)
		}
	}
	return f
}

// evalFiles returns one finding for the files that have the same remedy.
func evalFiles(facts safety.Facts, n safety.Node) (f []report.Finding) {
	if facts.View.Follows(n.ID) && slices.ContainsFunc(n.Scan.Damage, func(d storage.DamagedFile) bool { return d.Kind == storage.NoMetadataLog }) {
		return nil // checkControllerData reports it
	}
	remedy := facts.Remedies(n)
	for _, same := range table.Group(n.Scan.Damage, remedy) {
		if same[0].IsJava() {
			f = append(f, unusableJava(n.Machine, n.Disk.Unit, storage.Damage(same).String(), remedy(same[0])))
			continue
		}
		f = append(f, report.Finding{
			Kind: report.DamagedFile, Machine: n.Machine, Found: storage.Damage(same).String(), Expected: "intact files for the next start of " + n.Disk.Unit,
			Next: remedy(same[0]), Cause: true, Persistent: true, NeedsRebuild: same[0].NeedsRebuild() && same[0].RenamedTo == "",
		})
	}
	return f
}

// unusableJava returns the finding for a service whose next start would fail because of its Java.
func unusableJava(machine, unit, problem, remedy string) report.Finding {
	return report.Finding{
		Kind: report.UnusableJava, Machine: machine, Found: problem, Expected: "a Java that can start " + unit,
		Next: remedy, Cause: true, Persistent: true,
	}
}
