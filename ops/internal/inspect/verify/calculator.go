package verify

import (
	"cmp"
	"context"
	"fmt"
	"maps"
	"slices"
	"time"

	"github.com/IBM/sarama"

	"weir/jobs/popularity/request"
	"weir/ops/internal/components"
	"weir/ops/internal/inspect/jobprobe"
	"weir/ops/internal/inspect/verify/recount"
	"weir/ops/internal/inspect/verify/report"
	"weir/ops/internal/topics/records"
	"weir/provision/inventory"
	jobspec "weir/provision/job"
)

const (
	// calculatorInterval is the default interval between results, taken from the article.
	calculatorInterval = 2 * time.Second
	// calculatorMargin allows for a commit, its publication and the arrival of new messages, which the
	// article's producer sends every 5 s.
	calculatorMargin = 8 * time.Second
	// recountLimit is the maximum number of records in the increments of a partition. That takes a few seconds and puts
	// negligible load on the cluster.
	recountLimit = 100_000
)

// newWatch reads the state of a calculator's topics.
func (c *checker) newWatch(ctx context.Context, job inventory.Job) (*recount.Watch, error) {
	client, err := c.Client(ctx)
	if err != nil {
		return nil, err
	}
	return recount.NewWatch(ctx, client, job, recountLimit)
}

// checkCalculator reads a calculator's snapshots and recounts the records that they claim to cover. The totals
// must match exactly for each partition and page. It returns the observed snapshots, or nil if it could not
// read any.
func checkCalculator(
	ctx context.Context, c *checker, job inventory.Job, watch pending[*recount.Watch], r *recorder,
) *recount.Watch {
	if job.SnapshotTopic == "" {
		r.note("job %s does not publish snapshots; only its systemd unit was checked", job.Name)
		return nil
	}
	expected := fmt.Sprintf("snapshots of topic %s in topic %s that match a recount", job.Topic, job.SnapshotTopic)
	w, err := watch()
	if err != nil {
		r.fail(c.jobFinding(job, expected, "%v", err).WithCause(err, report.AllBrokers))
		return nil
	}
	client, err := c.Client(ctx)
	if err != nil {
		r.fail(c.jobFinding(job, expected, "%v", err).WithCause(err, report.AllBrokers))
		return nil
	}
	w.ExpectsInput = c.hasProducer(job.Topic)
	margin := calculatorMargin
	if jobs := components.JobsOf(job.Kind); jobs != nil {
		margin = jobs.PublishMargin
	}
	limit := seconds(job.IntervalSeconds, calculatorInterval)*2 + c.scaled(margin)
	if err := w.Follow(ctx, client, limit); err != nil {
		r.fail(c.jobFinding(job, expected, "%v", err).WithCause(err, report.AllBrokers))
		return nil
	}
	if job.Kind == kindCalculator && len(w.Unproven(limit)) > 0 {
		w.Delays = c.queryDelays(ctx, job, r)
		reportDelays(job, w.Delays, r)
	}
	r.fail(c.evalWatch(*w, limit)...)
	recent := c.startRecent(ctx, job.Topic) // only now, because a new topic may just have received its first records
	c.recountIncrements(ctx, client, w, r)
	checkFormat(job, recent, r)
	return w
}

// queryDelays returns the longest delays of the instances that publish to a job's snapshot topic. An instance that
// does not respond explains no delay.
func (c *checker) queryDelays(ctx context.Context, job inventory.Job, r *recorder) recount.Delays {
	var delays recount.Delays
	for _, instance := range c.cluster.Jobs {
		if instance.SnapshotTopic != job.SnapshotTopic || instance.MetricsAddress == "" {
			continue
		}
		metrics, err := c.Metrics(ctx, instance.Machine, instance.MetricsAddress)
		if err != nil {
			r.note("job %s did not report why its snapshots are late: %v", instance.Name, err)
			continue
		}
		delays.Commit = max(delays.Commit, seconds(metrics[request.CommitMetric], 0))
		delays.NextPublication = max(delays.NextPublication, seconds(metrics[request.PublicationMetric], 0))
	}
	return delays
}

func reportDelays(job inventory.Job, delays recount.Delays, r *recorder) {
	if delays.SlowCommit() {
		r.warn(fmt.Sprintf("job %s is behind, because a commit has taken %s; `ops top --job %s` shows its progress",
			job.Name, delays.Commit.Round(time.Second), job.Name))
	}
	if delays.NextPublication > 0 {
		r.note("job %s publishes its totals again within %s, as its snapshot-interval declares",
			job.Name, delays.NextPublication.Round(time.Second))
	}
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
	if w.Job.Kind == kindCalculator && w.HasTotalsOfDeletedTopic() {
		const format = "its totals belong to a deleted topic named %s"
		one := c.jobFinding(w.Job, "totals of the current topic", format, w.Job.Topic)
		one.Next = jobspec.NewTopicAdvice(w.Job.Name)
		one.Persistent = true
		return []report.Finding{one}
	}
	for _, reason := range w.Unproven(limit) {
		f = append(f, c.jobFinding(w.Job, fmt.Sprintf("snapshots that keep up with topic %s", w.Job.Topic), "%s", reason))
	}
	return f
}

// recountIncrements recounts each span, and compares the result with the published increments.
func (c *checker) recountIncrements(ctx context.Context, client sarama.Client, w *recount.Watch, r *recorder) {
	r.setActivity("recounting the latest increments of topic %s", w.Job.Topic)
	type increments struct {
		counted *recount.Recount
		read    int
		newest  int64
		err     error
	}
	partitions := slices.Sorted(maps.Keys(w.Spans.ByPartition))
	results := readEach(partitions, func(p int32) increments {
		one := w.Spans.ByPartition[p]
		result := increments{counted: one.NewRecount()}
		span := records.Range{Topic: w.Job.Topic, Partition: p, From: one.From, To: one.Until}
		result.err = span.Read(ctx, client, func(m *sarama.ConsumerMessage) {
			result.read++
			if result.counted.Add(m.Offset, m.Value) {
				result.newest = max(result.newest, m.Timestamp.UnixMilli())
			}
		})
		return result
	})
	read := 0
	for i, p := range partitions {
		one := w.Spans.ByPartition[p]
		counted, err := results[i].counted, results[i].err
		read += results[i].read
		switch diff := cmp.Or(recount.DescribeMismatch(one.Claimed, counted.Pages), one.Jump); {
		case records.IsOffsetDeleted(err):
			r.fail(report.Unchecked(w.Job.Machine, "the totals of job "+w.Job.Name, fmt.Errorf("retention deleted offset %d of partition %d during the recount", one.From, p)))
		case err != nil:
			r.fail(c.jobFinding(w.Job, "a readable topic", "%v", err))
		case diff != "":
			r.fail(c.wrongTotals(w.Job, p, one.From, one.Until, diff))
		}
		w.Record(p, counted, results[i].newest)
	}
	if w.ExpectsInput && w.Spans.Records() > 0 && read == 0 {
		r.fail(c.jobFinding(w.Job, "recountable messages between two snapshots", "none of the %d messages could be recounted", w.Spans.Records()))
	}
}

func (c *checker) wrongTotals(job inventory.Job, partition int32, from, until int64, diff string) report.Finding {
	f := c.jobFinding(job, "totals that match an independent recount", "partition %d, offsets %d to %d: %s", partition, from, until, diff)
	if job.Kind == kindCalculator {
		f.Next = jobprobe.Republish(job) + "; if they still differ, look for the cause with `ops job logs " +
			job.Name + "`, then run " + jobprobe.Rebuild(job)
	}
	return f
}
