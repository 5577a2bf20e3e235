package verify

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"sync"
	"time"

	"weir/ops/internal/inspect/verify/recount"
	"weir/ops/internal/inspect/verify/report"
	"weir/provision/inventory"
	"weir/provision/remote/timeout"
)

const (
	// recountReserve is the part of the check's time that a recount leaves for reporting.
	recountReserve = 2 * time.Second
	// recountPoll is the interval at which the progress of a recount is evaluated and reported.
	recountPoll = 3 * time.Second
	// recountSpeedup is how much faster a recount may become when the other checks have finished.
	recountSpeedup = 3
	// With Options.RecountAll, recountAllLimit bounds the check, and recountStallLimit the time without progress. The latter allows for
	// reading the totals of millions of pages.
	recountAllLimit   = 24 * time.Hour
	recountStallLimit = 5 * time.Minute
)

var errRecountTooSlow = errors.New("the retained records cannot be recounted within the check's time")

// recountAll compares every page with all retained records. If that does not fit the check's time, the evidence of the
// increments remains.
func (c *checker) recountAll(ctx context.Context, w *recount.Watch, r *recorder) {
	r.setActivity("recounting topic %s", w.Job.Topic)
	deadline, _ := ctx.Deadline()
	ctx, cancel := context.WithDeadlineCause(ctx, deadline.Add(-recountReserve), errRecountTooSlow)
	defer cancel()
	ctx, stop := context.WithCancelCause(ctx)
	var progress recount.Progress
	var wg sync.WaitGroup
	defer wg.Wait()
	defer stop(nil)
	wg.Go(func() { stop(c.superviseRecount(ctx, w.Job, &progress)) })
	results, err := timeout.Bounded(ctx, func() ([]recount.Result, error) {
		client, err := c.Client(ctx)
		if err != nil {
			return nil, err
		}
		return w.Retained(ctx, client, recount.IsCompacted(c.cluster, w.Job), &progress)
	})
	switch cause := cmp.Or(context.Cause(ctx), err); {
	case err == nil:
		c.reportRecount(w, results, r)
	case errors.Is(cause, errRecountTooSlow) && c.unlimited == nil:
		r.note("job %s: %v; `ops verify --only jobs --recount-all` has no such limit", w.Job.Name, cause)
	default:
		r.fail(report.Unchecked(w.Job.Machine, "the totals of job "+w.Job.Name, cause))
	}
}

// superviseRecount returns the reason to end a recount. One that clearly cannot finish ends early, to spare the brokers and the network.
func (c *checker) superviseRecount(ctx context.Context, job inventory.Job, progress *recount.Progress) error {
	deadline, _ := ctx.Deadline()
	for before, advanced := int64(0), time.Now(); timeout.Pause(ctx, recountPoll) == nil; {
		done, total := progress.Done.Load(), progress.Total.Load()
		if c.unlimited != nil && c.progress != nil && total > 0 {
			c.progress(fmt.Sprintf("job %s: recounted %d of %d records", job.Name, min(done, total), total))
		}
		switch polls := int64(time.Until(deadline)/recountPoll) + 1; {
		case c.unlimited == nil && before > 0 && done > before && total-done > (done-before)*polls*recountSpeedup:
			return errRecountTooSlow
		case done > before:
			before, advanced = done, time.Now()
		case time.Since(advanced) > c.scaled(recountStallLimit):
			return fmt.Errorf("the recount made no progress for %s", c.scaled(recountStallLimit))
		}
	}
	return nil
}

func (c *checker) reportRecount(w *recount.Watch, results []recount.Result, r *recorder) {
	w.RecordRetained(results)
	whole := 0
	for _, one := range results {
		m := one.Marker
		if one.Difference != "" {
			r.fail(c.wrongTotals(w.Job, m.Partition, one.From, m.NextOffset, one.Difference))
		}
		for _, b := range m.Breaks.All() {
			r.note("job %s: %s", w.Job.Name, b.Warning())
		}
		if one.From == m.FirstOffset && m.Breaks == nil {
			whole++
		}
		if one.From != m.FirstOffset {
			r.note("job %s: offsets %d to %d of partition %d have expired, so their part of the totals cannot be proved", w.Job.Name, m.FirstOffset, one.From, m.Partition)
		}
	}
	r.note("job %s on %s: %d of %d partitions recounted in full", w.Job.Name, w.Job.Machine, whole, len(results))
}
