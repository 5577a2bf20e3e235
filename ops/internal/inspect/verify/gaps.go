package verify

import (
	"context"
	"maps"
	"time"

	"weir/ops/internal/inspect/verify/report"
	"weir/provision/kafka"
	"weir/provision/kafka/cluster"
	"weir/provision/kafka/procedure/safety"
)

// checkGaps fails if an in-sync replica is missing records that its leader has, and warns if that may be legitimate.
func checkGaps(ctx context.Context, c *checker, r *recorder) {
	a, err := c.requireMetadata(ctx, time.Time{})
	if err != nil { // checkPartitions reports it
		return
	}
	gaps, err := c.queryGaps(ctx, a)
	if err != nil {
		r.fail(c.uncheckedCluster("the replicas' start offsets", err))
	}
	var facts safety.Facts
	if len(gaps.Certain()) > 0 {
		facts = c.facts(ctx, a, c.scanNodes(ctx))
		facts.Gaps = gaps
	}
	for _, b := range a.kafka.Brokers {
		if own := gaps.Certain().With(func(g cluster.Gap) bool { return g.Broker == b.ID }); len(own) > 0 {
			r.fail(report.Finding{
				Machine: b.Machine, Found: own.String(), Expected: "every unexpired record on every in-sync replica",
				Next: facts.GapRemedy(b.ID), Cause: true, Persistent: true,
			})
		}
	}
	if unsure := gaps.With(func(g cluster.Gap) bool { return g.Uncertain }); len(unsure) > 0 {
		r.warn(unsure.String() + "; compaction, tiering or the broker's own retention may explain that (" + cluster.GapManual + ")")
	}
}

func (c *checker) queryGaps(ctx context.Context, a clusterMetadata) (cluster.Gaps, error) {
	admin, err := c.KafkaAdmin(kafka.VersionOrDefault(c.cluster.Kafka.Version))
	if err != nil {
		return nil, err
	}
	defer admin.Close()
	return admin.FindGaps(ctx, c.respondingBrokers(a), a.partitions())
}

func (a clusterMetadata) partitions() (all []cluster.Partition) {
	for _, t := range a.topics {
		all = append(all, t.Observed...)
	}
	return all
}

// respondingBrokers returns the addresses of the brokers that have responded, by ID.
func (c *checker) respondingBrokers(a clusterMetadata) map[int32]string {
	all := c.BrokerAddresses()
	maps.DeleteFunc(all, func(id int32, _ string) bool { return a.kafka.Unresponsive(id) })
	return all
}
