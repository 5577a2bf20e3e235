package verify

import (
	"context"
	"fmt"
	"maps"
	"slices"
	"time"

	"weir/ops/internal/inspect/verify/report"
	"weir/provision/message/phrase"
)

// probeLimit allows for waiting for the probe topic (15 s) and then sending the messages.
const probeLimit = 25 * time.Second

// checkProbe passes if up to 100 messages, produced with acks=all through the leader of each partition of the
// topic weir-verify, are read back exactly once and in order. Every declared broker must lead a partition, unless it
// is in maintenance.
func checkProbe(ctx context.Context, c *checker, r *recorder) {
	topic, ok := c.probeTopicFor(ctx, r)
	if !ok {
		return
	}
	r.addMachines(brokerMachines(c.cluster)...)
	r.fail(c.idleBrokers(topic)...)
	r.setActivity("producing and consuming through the leaders of %s", ProbeTopic)
	results, err := c.probePartitions(ctx)
	if err != nil {
		r.fail(c.noProbeTopic(err))
		return
	}
	var all latencies
	lost, twice, disordered := 0, 0, 0
	for _, p := range results {
		r.fail(c.evalProbe(p)...)
		all = append(all, p.acked...)
		if p.tally != nil {
			lost, twice, disordered = lost+p.tally.lost(), twice+p.tally.duplicates(), disordered+p.tally.reordered
		}
		r.note("broker %d on %s, %s-%d from offset %d: %d acknowledged, %s", p.leader, brokerMachine(c.cluster, p.leader),
			ProbeTopic, p.partition, p.from, len(p.acked), p.acked)
	}
	missing := "lost"
	if slices.ContainsFunc(results, func(p partitionProbe) bool { return p.err != nil }) {
		missing = "not read" // a probe that ended early proves no loss
	}
	r.note("messages read back: %d %s, %d duplicated, %d out of order", lost, missing, twice, disordered)
	r.summarize("%d messages through %s, %s", len(all), phrase.Count(leading(results), "leader"), all)
}

// leading returns the number of distinct leaders that were probed. After a broker is removed, other brokers
// lead more than one partition.
func leading(results []partitionProbe) int {
	leaders := map[int32]bool{}
	for _, p := range results {
		leaders[p.leader] = true
	}
	return len(leaders)
}

// idleBrokers reports the declared brokers that lead no partition of the probe topic. It suggests an election only for
// a broker that can win one.
func (c *checker) idleBrokers(topic probeTopic) []report.Finding {
	leading := slices.Collect(maps.Values(topic.leaders))
	var f []report.Finding
	for _, id := range slices.Sorted(maps.Values(c.cluster.Kafka.Brokers)) {
		if slices.Contains(leading, id) || topic.demotions.Demoted(id) || topic.demotions.Excluded(id) {
			continue
		}
		next := report.Doctor
		if slices.ContainsFunc(topic.electable, func(p int32) bool { return topic.replicas[p][0] == id }) {
			next = "`ops topic elect " + ProbeTopic + "`"
		}
		f = append(f, report.Finding{
			Machine: brokerMachine(c.cluster, id), Found: fmt.Sprintf("broker %d is not the leader for any partition of %s", id, ProbeTopic),
			Expected: "every broker in sync and leading at least one partition", Next: next,
		})
	}
	return f
}

func (c *checker) evalProbe(p partitionProbe) []report.Finding {
	f := report.Finding{
		Machine:  brokerMachine(c.cluster, p.leader),
		Expected: fmt.Sprintf("up to %d messages produced with acks=all and read back exactly once, in order", probeMessages),
		Next:     kafkaLog(c.cluster, p.leader),
	}
	mismatch := ""
	if p.tally != nil {
		mismatch = p.tally.mismatch()
	}
	switch {
	case p.err != nil:
		f.Found = fmt.Sprintf("partition %s-%d, led by broker %d: %v", ProbeTopic, p.partition, p.leader, p.err)
	case len(p.acked) == 0:
		f.Found = fmt.Sprintf("partition %s-%d, led by broker %d: no message was acknowledged", ProbeTopic, p.partition, p.leader)
	case mismatch != "":
		f.Found = fmt.Sprintf("partition %s-%d, led by broker %d: %s", ProbeTopic, p.partition, p.leader, mismatch)
	default:
		return nil
	}
	return []report.Finding{f.WithCause(p.err, report.AllBrokers)}
}
