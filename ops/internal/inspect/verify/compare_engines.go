package verify

import (
	"context"
	"fmt"
	"maps"
	"slices"

	"github.com/IBM/sarama"

	"weir/ops/internal/inspect/verify/recount"
	"weir/ops/internal/topics/records"
)

// compareEngines compares the results that Go calculators and calculators of other kinds have published for the
// same topic. watches holds each job's observed results.
func (c *checker) compareEngines(ctx context.Context, watches []*recount.Watch, r *recorder) {
	for _, other := range watches {
		for _, inGo := range watches {
			if other.Job.Kind == kindCalculator || inGo.Job.Kind != kindCalculator || other.Job.Topic != inGo.Job.Topic {
				continue
			}
			if client, err := c.Client(ctx); err == nil { // checkCalculator has already reported any error
				c.compareTotals(ctx, client, other, inGo, r)
			}
		}
	}
}

// compareTotals compares the totals of two calculators at equal offsets. If one is ahead, the records in
// between are added to the totals of the other.
func (c *checker) compareTotals(ctx context.Context, client sarama.Client, a, b *recount.Watch, r *recorder) {
	pages, partitions, failed, why := 0, 0, false, "one of the jobs has not published totals yet"
	for _, p := range slices.Sorted(maps.Keys(a.Spans.ByPartition)) {
		behind, ahead := a, b
		if one := b.Spans.ByPartition[p]; one == nil {
			continue
		} else if one.HasBreaks() || a.Spans.ByPartition[p].HasBreaks() {
			why = "the input has had a break"
			continue
		} else if one.First != a.Spans.ByPartition[p].First {
			why = "they started counting at different offsets"
			continue
		} else if one.Until < a.Spans.ByPartition[p].Until {
			behind, ahead = b, a
		}
		from, to := behind.Spans.ByPartition[p], ahead.Spans.ByPartition[p]
		if to.Until-from.Until > recountLimit {
			why = fmt.Sprintf("job %s is %d records behind", behind.Job.Name, to.Until-from.Until)
			continue
		}
		r.setActivity("comparing jobs %s and %s at offset %d of %s-%d", a.Job.Name, b.Job.Name, to.Until, a.Job.Topic, p)
		between := to.NewRecount()
		err := records.Range{Topic: a.Job.Topic, Partition: p, From: from.Until, To: to.Until}.Read(ctx, client, func(m *sarama.ConsumerMessage) { between.Add(m.Offset, m.Value) })
		if err != nil {
			r.fail(c.jobFinding(ahead.Job, "a readable topic", "%v", err))
			failed = true
			continue
		}
		compared, diff := from.Compare(to, between)
		if diff != "" && !from.SameGrammar(to) {
			why = "they began to accept padded numbers at different offsets"
			continue
		}
		if diff != "" {
			r.fail(c.jobFinding(ahead.Job, "the same totals as job "+behind.Job.Name, "partition %d at offset %d: %s", p, to.Until, diff))
			failed = true
			continue
		}
		pages, partitions = pages+compared, partitions+1
	}
	switch {
	case partitions == 0 && !failed:
		r.note("jobs %s and %s were not compared: %s", a.Job.Name, b.Job.Name, why)
	case partitions > 0:
		r.note("jobs %s and %s agree at the same offsets in %d partitions: %d page totals and the grand totals match", a.Job.Name, b.Job.Name, partitions, pages)
	}
}
