package verify

import (
	"cmp"
	"context"
	"fmt"
	"maps"
	"slices"
	"time"

	"github.com/IBM/sarama"

	"weir/ops/internal/components"
	"weir/ops/internal/inspect/jobprobe"
	"weir/ops/internal/inspect/verify/recount"
	"weir/ops/internal/inspect/verify/report"
	"weir/ops/internal/topics/records"
	"weir/provision/inventory"
)

const (
	// calculatorInterval is the default interval between results, taken from the article.
	calculatorInterval = 2 * time.Second
	// calculatorMargin allows for a commit, its publication and the arrival of new messages, which the
	// article's producer sends every 5 s.
	calculatorMargin = 8 * time.Second
	// recountLimit is the maximum number of records recounted per partition. That takes a few seconds and puts
	// negligible load on the cluster.
	recountLimit = 100_000
)

// checkCalculator reads a calculator's snapshots and recounts the records that they claim to cover. The totals
// must match exactly for each partition and page. It returns the observed snapshots, or nil if it could not
// read any.
func checkCalculator(ctx context.Context, c *checker, job inventory.Job, r *recorder) *recount.Watch {
	if job.SnapshotTopic == "" {
		r.note("job %s does not publish snapshots; only its systemd unit was checked", job.Name)
		return nil
	}
	expected := fmt.Sprintf("snapshots of topic %s in topic %s that match a recount", job.Topic, job.SnapshotTopic)
	client, err := c.Client(ctx)
	if err != nil {
		r.fail(c.jobFinding(job, expected, "%v", err).WithCause(err, report.AllBrokers))
		return nil
	}
	input, err := recount.ReadBounds(ctx, client, job.Topic)
	if err != nil {
		r.fail(c.jobFinding(job, expected, "%v", err).WithCause(err, report.AllBrokers))
		return nil
	}
	w := &recount.Watch{Job: job, Input: input, Spans: recount.NewSpans(input.Start, recountLimit), ExpectsInput: c.hasProducer(job.Topic)}
	margin := calculatorMargin
	if jobs := components.JobsOf(job.Kind); jobs != nil {
		margin = jobs.PublishMargin
	}
	limit := seconds(job.IntervalSeconds, calculatorInterval)*2 + c.scaled(margin)
	if err := w.Follow(ctx, client, limit); err != nil {
		r.fail(c.jobFinding(job, expected, "%v", err).WithCause(err, report.AllBrokers))
		return nil
	}
	r.fail(c.evalWatch(*w, limit)...)
	c.recountAll(ctx, client, w, r)
	return w
}

// hasProducer reports whether a producer job is declared for the topic. If so, the check expects new messages
// and does not pass without them.
func (c *checker) hasProducer(topic string) bool {
	return slices.ContainsFunc(c.cluster.Jobs, func(j inventory.Job) bool {
		return j.Kind == kindProducer && j.Topic == topic
	})
}

// evalWatch returns a finding for each reason why the snapshots are inconclusive.
func (c *checker) evalWatch(w recount.Watch, limit time.Duration) (f []report.Finding) {
	for _, reason := range w.Unproven(limit) {
		f = append(f, c.jobFinding(w.Job, fmt.Sprintf("snapshots that keep up with topic %s", w.Job.Topic), "%s", reason))
	}
	return f
}

// recountAll recounts each span and compares the result with the published totals. It recounts from the
// calculator's first offset if those records are still retained and within recountLimit.
func (c *checker) recountAll(ctx context.Context, client sarama.Client, w *recount.Watch, r *recorder) {
	good, bad, pages, whole := 0, 0, 0, 0
	for _, p := range slices.Sorted(maps.Keys(w.Spans.ByPartition)) {
		one := w.Spans.ByPartition[p]
		from, all := one.From, recount.NewRecount()
		isWhole := one.Recountable(w.Input.Start[p], recountLimit)
		if isWhole {
			from = one.First
		} else if one.Records() == 0 {
			r.note("job %s: partition %d received no messages between two snapshots", w.Job.Name, p)
			continue
		}
		r.setActivity("recounting %s-%d from offset %d to %d", w.Job.Topic, p, from, one.Until)
		counted, newest := recount.NewRecount(), time.Time{}
		err := records.Range{Topic: w.Job.Topic, Partition: p, From: from, To: one.Until}.Read(ctx, client, func(m *sarama.ConsumerMessage) {
			all.Add(string(m.Value))
			if m.Timestamp.After(newest) {
				newest = m.Timestamp
			}
			if m.Offset >= one.From {
				counted.Add(string(m.Value))
			}
		})
		if records.IsOffsetDeleted(err) {
			r.fail(report.Unchecked(w.Job.Machine, "the totals of job "+w.Job.Name, fmt.Errorf("retention deleted offset %d of partition %d during the recount", from, p)))
			continue
		}
		if err != nil {
			r.fail(c.jobFinding(w.Job, "a readable topic", "%v", err))
			continue
		}
		diff := cmp.Or(recount.DescribeMismatch(one.Claimed, counted.Pages), one.Jump)
		if isWhole {
			diff = cmp.Or(diff, one.Contradiction(all))
			whole++
		}
		if diff != "" {
			f := c.jobFinding(w.Job, "totals that match an independent recount", "partition %d, offsets %d to %d: %s", p, from, one.Until, diff)
			if w.Job.Kind == kindCalculator {
				f.Next = "look for the cause with `ops job logs " + w.Job.Name + "`, then run " + jobprobe.Rebuild(w.Job)
			}
			r.fail(f)
		}
		w.Record(p, all.Good, isWhole, newest)
		good, bad, pages = good+all.Good, bad+all.Bad, pages+len(all.Pages)
	}
	if w.ExpectsInput && w.Spans.Records() > 0 && good+bad == 0 {
		r.fail(c.jobFinding(w.Job, "recountable messages between two snapshots", "none of the %d messages could be recounted", w.Spans.Records()))
	}
	r.note("job %s on %s: recounted %d messages in %d partitions (%d page totals, %d invalid records); %d partitions recounted in full",
		w.Job.Name, w.Job.Machine, good, len(w.Spans.ByPartition), pages, bad, whole)
}
