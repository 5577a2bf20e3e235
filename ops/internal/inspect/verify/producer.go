package verify

import (
	"context"
	"errors"
	"fmt"
	"time"

	"weir/ops/internal/inspect/verify/report"
	"weir/ops/internal/opsconn"
	"weir/provision/inventory"
	"weir/provision/remote/timeout"
)

const (
	// acknowledgedMetric counts the messages that the cluster has acknowledged to the producer; see package
	// producer.
	acknowledgedMetric = "weir_producer_messages_acknowledged_total"
	// lastMetric is the time of the last acknowledgement, and waitingMetric is the age of the oldest
	// unacknowledged message.
	lastMetric    = "weir_producer_last_acknowledgement_timestamp_seconds"
	waitingMetric = "weir_producer_oldest_unacknowledged_seconds"
	// producerRound is the default interval between rounds of messages, taken from the article.
	producerRound = 5 * time.Second
	// producerMargin allows for slow acknowledgements under load and for a leader change.
	producerMargin = 5 * time.Second
	// producerPoll is the interval at which the counter is polled.
	producerPoll = 250 * time.Millisecond
)

// checkProducer waits for the count of acknowledged messages to increase. It passes immediately if the
// producer's last round is fully acknowledged and the next one is not yet due.
func checkProducer(ctx context.Context, c *checker, job inventory.Job, r *recorder) {
	if job.MetricsAddress == "" {
		r.note("job %s does not expose metrics; only its systemd unit was checked", job.Name)
		return
	}
	interval := seconds(job.IntervalSeconds, producerRound)
	limit := interval + c.scaled(producerMargin)
	expected := fmt.Sprintf("newly acknowledged messages within %s", limit)
	read := func() (float64, error) {
		metrics, err := c.Metrics(ctx, job.Machine, job.MetricsAddress)
		if err != nil {
			return 0, err
		}
		value, ok := metrics[acknowledgedMetric]
		if !ok {
			return 0, errors.New("the metrics endpoint does not report " + acknowledgedMetric)
		}
		return value, nil
	}
	if metrics, err := c.Metrics(ctx, job.Machine, job.MetricsAddress); err == nil {
		if ago := betweenRounds(metrics, interval, time.Now()); ago > 0 {
			r.note("job %s on %s: all %.0f messages acknowledged, most recently %.1f s ago",
				job.Name, job.Machine, metrics[acknowledgedMetric], ago.Seconds())
			return
		}
	}
	before, after, waited, err := waitForRise(ctx, limit, read)
	switch {
	case err != nil:
		r.fail(c.jobFinding(job, expected, "%v", err).WithCause(err, report.SomeMachine))
	case after <= before:
		r.fail(c.jobFinding(job, expected, "the count of acknowledged messages stayed at %.0f for %.1f s", before, waited.Seconds()))
	default:
		r.note("job %s on %s: acknowledged messages rose from %.0f to %.0f in %.1f s", job.Name, job.Machine, before, after, waited.Seconds())
	}
}

// betweenRounds returns the time since the last acknowledgement if no message is pending and the next round is
// not yet due. It returns 0 otherwise, or if clock skew puts the acknowledgement in the future.
func betweenRounds(metrics opsconn.Metrics, interval time.Duration, now time.Time) time.Duration {
	last, waiting := metrics[lastMetric], metrics[waitingMetric]
	ago := now.Sub(time.UnixMilli(int64(last * 1e3)))
	if last <= 0 || waiting > 0 || ago > interval {
		return 0
	}
	return max(ago, 0)
}

// waitForRise polls a counter until it exceeds its initial value. If the counter decreases, the process has
// restarted, and the lower value becomes the new baseline.
func waitForRise(ctx context.Context, limit time.Duration, read func() (float64, error)) (before, after float64, waited time.Duration, err error) {
	started := time.Now()
	if before, err = read(); err != nil {
		return 0, 0, 0, err
	}
	after = before
	for after <= before && time.Since(started) < limit {
		if timeout.Pause(ctx, producerPoll) != nil {
			return before, after, time.Since(started), context.Cause(ctx)
		}
		if after, err = read(); err != nil {
			return before, after, time.Since(started), err
		}
		before = min(before, after)
	}
	return before, after, time.Since(started), nil
}
