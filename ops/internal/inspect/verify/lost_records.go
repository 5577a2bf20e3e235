package verify

import (
	"context"
	"fmt"
	"slices"
	"strings"
	"time"

	"weir/ops/internal/inspect/status"
	"weir/ops/internal/inspect/verify/report"
	"weir/ops/internal/ui/table"
	"weir/provision/inventory"
	"weir/provision/kafka"
	"weir/provision/kafka/startcheck"
	"weir/provision/message/phrase"
	"weir/provision/remote/parallel"
)

// checkLostRecords fails if the leaders are missing records that a broker had checkpointed as committed before it crashed.
func checkLostRecords(ctx context.Context, c *checker, r *recorder) {
	checkpoints := c.readCheckpoints(ctx, r)
	if len(checkpoints) == 0 {
		return
	}
	var lost []startcheck.Checkpoint
	r.fail(c.settle(ctx, partitionsSettle, func(from time.Time) []report.Finding { // leadership may be moving
		a, err := c.requireMetadata(ctx, from)
		if err != nil { // checkPartitions reports it
			return nil
		}
		if lost, err = c.queryLostRecords(ctx, a, checkpoints); err != nil {
			return []report.Finding{c.uncheckedCluster("for records that a crash has lost", err)}
		}
		return nil
	})...)
	for _, l := range lost {
		r.note("lost at %s: %s", l.Time.Format(time.RFC3339), l.Shortfall)
	}
	for _, f := range evalLostRecords(strings.Join(brokerMachines(c.cluster), ", "), lost) {
		r.fail(withCalculatorHint(f, c.cluster.Jobs))
	}
}

// withCalculatorHint extends the hint of a finding about a calculator's input or snapshot topic.
func withCalculatorHint(f report.Finding, jobs []inventory.Job) report.Finding {
	for _, j := range jobs {
		switch {
		case j.Kind != kindCalculator:
		case j.Topic == f.Topic:
			f.Next += "; visits that job " + j.Name + " has already counted would count twice"
			return f
		case j.SnapshotTopic == f.Topic:
			f.Next += "; nothing needs to be resent here, because job " + j.Name + " publishes its totals again"
			return f
		}
	}
	return f
}

// reachableBrokerMachines omits the machines that checkMachines reports as unreachable.
func (c *checker) reachableBrokerMachines(ctx context.Context) []string {
	states, _ := c.states(ctx, time.Time{})
	return slices.DeleteFunc(brokerMachines(c.cluster), func(name string) bool {
		return !slices.ContainsFunc(states, func(m status.Machine) bool { return m.Name == name && m.Err == nil })
	})
}

func (c *checker) readCheckpoints(ctx context.Context, r *recorder) []startcheck.Checkpoint {
	return slices.Concat(parallel.Map(c.reachableBrokerMachines(ctx), func(name string) []startcheck.Checkpoint {
		found, err := startcheck.ReadCheckpoints(ctx, c.On(name), time.Now())
		if err != nil {
			r.fail(report.Unchecked(name, "for records that a crash has lost", err))
		}
		return found
	})...)
}

func (c *checker) queryLostRecords(ctx context.Context, a clusterMetadata, checkpoints []startcheck.Checkpoint) ([]startcheck.Checkpoint, error) {
	admin, err := c.KafkaAdmin(kafka.VersionOrDefault(c.cluster.Kafka.Version))
	if err != nil {
		return nil, err
	}
	defer admin.Close()
	return admin.LostRecords(ctx, c.respondingBrokers(a), a.partitions(), checkpoints)
}

// evalLostRecords returns one finding for each topic and outage. An update cannot restore the records, so it only warns.
func evalLostRecords(machines string, lost []startcheck.Checkpoint) (f []report.Finding) {
	when := func(l startcheck.Checkpoint) string { return l.Time.Format("2006-01-02 15:04 MST") }
	for _, same := range table.Group(lost, func(l startcheck.Checkpoint) string { return l.Topic + when(l) }) {
		var ranges []string
		for _, l := range same {
			ranges = append(ranges, l.Shortfall.String())
		}
		f = append(f, report.Finding{
			Machine: machines, Topic: same[0].Topic, Cause: true, Persistent: true, Tolerated: true,
			Found:    fmt.Sprintf("committed records were lost after the outage at %s: %s", when(same[0]), phrase.List(ranges)),
			Expected: "every committed record on the leader",
			Next:     fmt.Sprintf("resend or restore the records (%s#lost-records), then clear this report with `ops exec --root -- rm -f %s`", startcheck.Manual, startcheck.CommittedFile()),
		})
	}
	return f
}
