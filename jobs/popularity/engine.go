package popularity

import (
	"context"
	"errors"
	"fmt"
	"io"
	"log/slog"
	"maps"
	"sync"
	"sync/atomic"
	"time"

	"github.com/IBM/sarama"
	"golang.org/x/sync/errgroup"

	"weir/jobs/popularity/snapshot"
	"weir/jobs/popularity/store"
)

// stopLimit limits how long a stopping calculator tries to publish its last commit.
// The commit itself is durable by then.
const stopTimeout = 20 * time.Second

// engine moves records from readers through the ledger to the publisher.
type engine struct {
	settings  Settings
	client    sarama.Client
	publisher *publisher
	ledger    *Ledger
	meters    *metrics
	log       *slog.Logger
	stdout    io.Writer

	partitions  []int32 // of the topic
	followers   map[int32]*follower
	tops        *delivery[snapshot.Top]
	snapshots   *delivery[[]publication]
	deadLetters *delivery[struct{}]
	mirror      *delivery[map[int32]int64]
	acked       ackedOffsets
	// stopTombstones ends the writing of tombstones; nil while there is none.
	stopTombstones atomic.Pointer[context.CancelFunc]
	lastPublish    time.Time
	lastTick       atomic.Int64 // UnixNano
	queries        chan func(context.Context)
	rankings       map[string]*rankResult // by view: since the last interval, or not ready yet
	others         remotePartitions
	// delivering counts the deliveries that run.
	delivering sync.WaitGroup
}

func newEngine(s Settings, partitions []int32, client sarama.Client, l *Ledger, o *publisher, g group, m *metrics, stdout io.Writer, log *slog.Logger) *engine {
	failures := m.failures.WithLabelValues
	e := &engine{
		settings: s, client: client, publisher: o, ledger: l, meters: m, log: log, stdout: stdout,
		partitions: partitions, followers: map[int32]*follower{},
		lastPublish: time.Now(), queries: make(chan func(context.Context)), rankings: map[string]*rankResult{},
	}
	e.tops = newLatest("top", func(_ context.Context, top snapshot.Top) error { return o.publishTop(top) }, failures("snapshots"), log)
	e.snapshots = newDelivery("snapshots", e.publish, failures("snapshots"), log)
	e.deadLetters = newDelivery("dead letters", func(ctx context.Context, _ struct{}) error { return o.drainOutbox(ctx, l) }, failures("dead-letters"), log)
	e.mirror = newDelivery("group offsets", g.mirror, failures("group-offsets"), log)
	return e
}

// publish sends the changes and records how far they were sent.
func (e *engine) publish(ctx context.Context, all []publication) error {
	if err := e.tombstonesOnce(ctx, all); err != nil {
		return err
	}
	if err := e.publisher.publish(ctx, all); err != nil {
		return err
	}
	for _, p := range all {
		e.acked.record(p.marker)
	}
	return nil
}

// run counts until ctx is cancelled, which is no error: it then commits and
// publishes the counts. It returns an error if counting on would be wrong. The
// counts since the last commit are then dropped, because they may be wrong; if they
// are not, the next run reads the same records again.
func (e *engine) run(ctx context.Context, progress *Progress) error {
	delivering, stopDelivering := context.WithCancel(context.WithoutCancel(ctx))
	defer stopDelivering()
	defer e.deleteMetrics()
	e.delivering.Go(func() { e.tops.run(delivering) })
	e.delivering.Go(func() { e.snapshots.run(delivering) })
	e.delivering.Go(func() { e.deadLetters.run(delivering) })
	e.delivering.Go(func() { e.mirror.run(delivering) })

	reading, readingCtx := errgroup.WithContext(ctx)
	failed := e.rebalance(readingCtx, reading, progress)
	if failed == nil && e.ledger.Pages() > 0 { // who waits for a result after a restart has one at once
		failed = e.tick(readingCtx, time.Now())
	}
	if failed == nil {
		topic := make(chan []int32)
		reading.Go(func() error { return e.watch(readingCtx, topic) })
		reading.Go(func() error { return e.watchOthers(readingCtx) })
		failed = e.tickUntil(readingCtx, reading, topic)
	}
	if failed != nil {
		reading.Go(func() error { return failed }) // stops the readers
	}
	switch err := reading.Wait(); {
	case !errors.Is(err, context.Canceled):
		return err
	case failed != nil:
		return nil // stopped in the middle of something: what is not committed is read again
	}
	return e.finish(context.WithoutCancel(ctx))
}

// forget deletes the metrics of all partitions: other instances may count them from now on.
func (e *engine) deleteMetrics() {
	for partition := range e.followers {
		e.meters.forget(partition)
	}
}

// close releases the resources of run, once nothing is sent any more: the library
// panics if something is still being handed to a closed producer.
func (e *engine) close() error {
	e.delivering.Wait()
	return e.publisher.close()
}

// linger returns a context that ends a while after ctx. Who is stopped in the middle of a
// question to the store would leave its last commit unpublished.
func withGracePeriod(ctx context.Context, grace time.Duration) (context.Context, context.CancelFunc) {
	graceCtx, cancel := context.WithCancel(context.WithoutCancel(ctx))
	stop := context.AfterFunc(ctx, func() {
		select {
		case <-graceCtx.Done():
		case <-time.After(grace):
			cancel()
		}
	})
	return graceCtx, func() { stop(); cancel() }
}

// tickUntil commits every interval until ctx ends. It is the one goroutine that
// uses the ledger.
func (e *engine) tickUntil(ctx context.Context, reading *errgroup.Group, topic <-chan []int32) error {
	working, cancel := withGracePeriod(ctx, stopTimeout)
	defer cancel()
	ticker, sharing := time.NewTicker(e.settings.Interval), time.NewTicker(shareInterval)
	defer ticker.Stop()
	defer sharing.Stop()
	for {
		var err error
		select {
		case <-ctx.Done():
			return nil
		case e.partitions = <-topic:
		case <-sharing.C:
			err = e.rebalance(ctx, reading, new(Progress))
		case <-e.ledger.commitNow:
			err = e.commit(ctx)
		case query := <-e.queries:
			query(ctx)
		case now := <-ticker.C:
			maps.DeleteFunc(e.rankings, func(_ string, r *rankResult) bool { return r.isReady() })
			err = e.tick(working, now)
		}
		if err != nil {
			return err
		}
	}
}

// tick commits the counts, prints the top and hands the rest to the deliveries.
func (e *engine) tick(ctx context.Context, now time.Time) error {
	top, err := e.commitAndRank(ctx, now)
	if err != nil {
		return err
	}
	e.tops.update(top) // whatever else is on its way: people wait for it
	e.offerSnapshots(now)
	if e.ledger.waiting.Load() > 0 {
		e.deadLetters.offer(struct{}{})
	}
	e.mirror.offer(e.offsets())
	e.warnIfSlow(time.Since(now))
	return nil
}

// judge warns of a tick that took too long: results come later than they should.
func (e *engine) warnIfSlow(took time.Duration) {
	if took > e.settings.Interval {
		e.log.Warn("an interval's work took longer than the interval", "took", took, "interval", e.settings.Interval)
	}
}

// result commits and prints the top, which it returns as it is published.
func (e *engine) commitAndRank(ctx context.Context, now time.Time) (snapshot.Top, error) {
	if err := e.commit(ctx); err != nil {
		return snapshot.Top{}, err
	}
	top, offsets, err := e.top(ctx)
	if err != nil {
		return snapshot.Top{}, err
	}
	if err := printTop(e.stdout, now, top); err != nil {
		return snapshot.Top{}, fmt.Errorf("print the top: %w", err)
	}
	return e.ledger.newTop(now, top, offsets, e.settings), nil
}

// commit does not end when the program is to stop: its outcome would be unknown. A
// store gives up if it gets no answer any more.
func (e *engine) commit(ctx context.Context) error {
	started := time.Now()
	for partition, next := range e.acked.take() {
		e.ledger.Published(partition, next)
	}
	done, err := e.ledger.Commit(context.WithoutCancel(ctx))
	if err != nil {
		return err
	}
	if done.Records > 0 {
		e.meters.commit.Observe(time.Since(started).Seconds())
	}
	e.meters.committed(done, e.ledger)
	for partition, f := range e.followers {
		e.meters.partition(partition, e.ledger.Position(partition).Next, f.reader.HighWater())
	}
	e.lastTick.Store(time.Now().UnixNano())
	return nil
}

// offerNews hands the changes over if the delivery is idle; sums are copied only
// then, and otherwise add up for the next time.
func (e *engine) offerSnapshots(now time.Time) {
	if now.Sub(e.lastPublish) < e.settings.SnapshotInterval || !e.snapshots.idle() {
		return
	}
	e.lastPublish = now
	if all := e.publications(); len(all) > 0 {
		e.snapshots.submit(all) // an idle delivery takes it at once
	}
}

// publications returns the changes of all partitions that have some.
func (e *engine) publications() (all []publication) {
	for _, partition := range e.ledger.Partitions() {
		if e.ledger.HasUnpublished(partition) {
			all = append(all, e.ledger.publish(partition))
		}
	}
	return all
}

// shared returns the store if other instances count some of the partitions: it has the sums of all.
func (e *engine) shared() (store.Ranker, bool) {
	shared, ok := e.ledger.store.(store.Ranker)
	return shared, ok && len(e.followers) < len(e.partitions)
}

// top returns the top over all partitions, with the offsets at which it was made.
func (e *engine) top(ctx context.Context) ([]Ranked, map[int32]int64, error) {
	s := e.settings
	if shared, ok := e.shared(); ok {
		return topOf(ctx, shared, s.Top, s.Weights, s.Keep, s.Window)
	}
	top, err := e.ledger.Top(s.Top, s.Weights, s.Window)
	return top, e.offsets(), err
}

func (e *engine) offsets() map[int32]int64 {
	next := map[int32]int64{}
	for _, partition := range e.ledger.Partitions() {
		next[partition] = e.ledger.Position(partition).Next
	}
	return next
}

// finish commits the last counts, prints and publishes them, and records in the
// state that they are published.
func (e *engine) finish(ctx context.Context) error {
	ctx, cancel := context.WithTimeout(ctx, stopTimeout)
	defer cancel()
	top, err := e.commitAndRank(ctx, time.Now())
	if err != nil {
		return err
	}
	delivered := e.snapshots.flush(ctx, e.publications())
	delivered = e.tops.flush(ctx, top) && delivered
	delivered = e.deadLetters.flush(ctx, struct{}{}) && delivered
	delivered = e.mirror.flush(ctx, e.offsets()) && delivered
	if !delivered {
		e.log.Warn("the last commit is stored but not published; the next run does that", "waited", stopTimeout)
	}
	return e.commit(ctx)
}

// healthyDelay limits how much later than its interval a commit may be before the
// calculator reports itself as unhealthy.
const maxCommitDelay = 15 * time.Second

func (e *engine) health() error {
	if age := time.Since(time.Unix(0, e.lastTick.Load())); age > e.settings.Interval+maxCommitDelay {
		return fmt.Errorf("the last commit is %s old", age.Round(time.Second))
	}
	return nil
}
