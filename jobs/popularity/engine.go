package popularity

import (
	"context"
	"errors"
	"fmt"
	"io"
	"log/slog"
	"maps"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"github.com/IBM/sarama"
	"golang.org/x/sync/errgroup"

	"weir/jobs/popularity/snapshot"
	"weir/jobs/popularity/snapshotlog"
	"weir/jobs/popularity/store"
)

// stopTimeout is how long the calculator tries to publish its final commit during shutdown. The commit itself
// is already durable by then.
const stopTimeout = 20 * time.Second

// engine connects the partition readers, the ledger and the publisher.
type engine struct {
	settings  Settings
	client    sarama.Client
	publisher *publisher
	ledger    *Ledger
	meters    *metrics
	log       *slog.Logger
	stdout    io.Writer

	topicID     string  // empty if the brokers report none
	partitions  []int32 // all partitions of the input topic
	followers   map[int32]*follower
	tops        *delivery[snapshot.Top]
	snapshots   *delivery[[]publication]
	deadLetters *delivery[struct{}]
	mirror      *delivery[map[int32]store.Position]
	acked       ackedOffsets
	// stopTombstones cancels the tombstone cleanup. It is nil if no cleanup is running.
	stopTombstones atomic.Pointer[context.CancelFunc]
	lastPublish    time.Time
	lastTick       atomic.Int64 // time of the last commit, in Unix nanoseconds
	queries        chan func(context.Context)
	rankings       map[string]*rankResult // rankings by view name, from this interval or still in progress
	others         remotePartitions
	writers        *writerWatch
	// publishFrom is [startup.publishFrom].
	publishFrom snapshotlog.Markers
	// breaks holds the recorded breaks of the owned partitions.
	breaks atomic.Pointer[[]snapshot.Break]
	// delivering tracks the running delivery goroutines.
	delivering sync.WaitGroup
}

func newEngine(s Settings, partitions []int32, client sarama.Client, l *Ledger, o *publisher, g group, m *metrics, stdout io.Writer, log *slog.Logger) *engine {
	failures := m.failures.WithLabelValues
	e := &engine{
		settings: s, client: client, publisher: o, ledger: l, meters: m, log: log, stdout: stdout,
		partitions: partitions, followers: map[int32]*follower{},
		lastPublish: time.Now(), queries: make(chan func(context.Context)), rankings: map[string]*rankResult{},
	}
	l.awaitWrite = e.serveDuring
	m.delays.holdPublications(s)
	e.tops = newLatest("top", func(_ context.Context, top snapshot.Top) error { return o.publishTop(top) }, failures("snapshots"), log)
	e.snapshots = newDelivery("snapshots", e.publish, failures("snapshots"), log)
	e.deadLetters = newDelivery("dead letters", func(ctx context.Context, _ struct{}) error { return o.drainOutbox(ctx, l) }, failures("dead-letters"), log)
	e.mirror = newDelivery("group offsets", g.mirror, failures("group-offsets"), log)
	return e
}

// publish sends the publications and records their end offsets.
func (e *engine) publish(ctx context.Context, all []publication) error {
	if err := e.writers.checkBeforePublishing(ctx); err != nil {
		return err
	}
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

// run counts records until ctx is canceled, then commits and publishes the totals and returns nil. It returns
// an error if continuing would produce wrong totals. In that case uncommitted counts are discarded because they
// may be wrong, and the next run reads those records again. It calls onRunning once it has loaded the state.
func (e *engine) run(ctx context.Context, progress *Progress, onRunning func()) error {
	delivering, stopDelivering := context.WithCancel(context.WithoutCancel(ctx))
	defer stopDelivering()
	defer e.deleteMetrics()
	e.delivering.Go(func() { e.tops.run(delivering) })
	e.delivering.Go(func() { e.snapshots.run(delivering) })
	e.delivering.Go(func() { e.deadLetters.run(delivering) })
	e.delivering.Go(func() { e.mirror.run(delivering) })

	reading, readingCtx := errgroup.WithContext(ctx)
	failed := e.rebalance(readingCtx, reading, progress)
	if failed == nil && e.ledger.Pages() > 0 { // publish a result immediately after a restart
		failed = e.tick(readingCtx, time.Now())
	}
	if failed == nil {
		e.log.Info("running", "topic", e.settings.Topic)
		onRunning()
		topic := make(chan []int32)
		reading.Go(func() error { return e.watch(readingCtx, topic) })
		reading.Go(func() error { return e.watchOthers(readingCtx) })
		reading.Go(func() error { return e.writers.run(readingCtx) })
		failed = e.tickUntil(readingCtx, reading, topic)
	}
	if failed != nil {
		reading.Go(func() error { return failed }) // fails the group, which stops the readers
	}
	switch err := reading.Wait(); {
	case !errors.Is(err, context.Canceled):
		return err
	case failed != nil:
		return nil // canceled mid-operation; the next run rereads the uncommitted records
	}
	if err := e.finish(context.WithoutCancel(ctx)); !errors.Is(err, errRewound) {
		return err
	}
	return nil // the next run publishes the totals
}

// deleteMetrics removes the metrics of all owned partitions, because other instances may take them over.
func (e *engine) deleteMetrics() {
	for partition := range e.followers {
		e.meters.forget(partition)
	}
}

// close waits for the deliveries to stop and then closes the publisher. sarama panics if a message is sent to a
// closed producer.
func (e *engine) close() error {
	e.delivering.Wait()
	return e.publisher.close()
}

// withGracePeriod returns a context that is canceled a grace period after ctx. It lets an in-flight store query
// finish during shutdown; aborting the query would leave the last commit unpublished.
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

// tickUntil commits once per interval until ctx is done. It runs on the only goroutine that uses the ledger.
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

// tick commits the counts, prints the ranking and passes pending output to the deliveries.
func (e *engine) tick(ctx context.Context, now time.Time) error {
	top, err := e.commitAndRank(ctx, now)
	if err != nil {
		return err
	}
	e.tops.update(top) // sent independently of other output, because users are waiting for it
	e.offerSnapshots(now)
	if e.ledger.waiting.Load() > 0 {
		e.deadLetters.offer(struct{}{})
	}
	e.mirror.offer(e.positions())
	e.warnIfSlow(time.Since(now))
	return nil
}

// warnIfSlow logs a warning if a tick took longer than the interval, which delays results.
func (e *engine) warnIfSlow(took time.Duration) {
	if took > e.settings.Interval {
		e.log.Warn("committing and ranking took longer than the interval", "took", took, "interval", e.settings.Interval)
	}
}

// commitAndRank commits, prints the ranking and returns it in its published form.
func (e *engine) commitAndRank(ctx context.Context, now time.Time) (snapshot.Top, error) {
	if err := e.commit(ctx); err != nil {
		return snapshot.Top{}, err
	}
	top, offsets, err := e.top(ctx)
	if err != nil {
		return snapshot.Top{}, err
	}
	if err := printTop(e.stdout, now, top); err != nil {
		return snapshot.Top{}, fmt.Errorf("print ranking: %w", err)
	}
	return e.ledger.newTop(now, top, offsets, e.settings), nil
}

// commit commits the ledger. It ignores cancellation of ctx, because the outcome of an interrupted commit would
// be unknown. The store applies its own timeout if the database stops responding.
func (e *engine) commit(ctx context.Context) error {
	started := time.Now()
	endCommit := e.meters.delays.timeCommit()
	defer endCommit()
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
	if err := e.reportBreaks(done); err != nil {
		return err
	}
	e.lastTick.Store(time.Now().UnixNano())
	return nil
}

// offerSnapshots submits the unpublished changes if the snapshot delivery is idle. Otherwise nothing is copied
// and the changes accumulate until the next tick.
func (e *engine) offerSnapshots(now time.Time) {
	if now.Sub(e.lastPublish) < e.settings.SnapshotInterval || !e.snapshots.idle() {
		return
	}
	e.lastPublish = now
	e.meters.delays.holdPublications(e.settings)
	if all := e.publications(); len(all) > 0 {
		e.snapshots.submit(all) // does not block, because the delivery is idle
	}
}

// publications returns a publication for each partition with unpublished changes.
func (e *engine) publications() (all []publication) {
	if e.catchingUp() {
		return nil
	}
	for _, partition := range e.ledger.Partitions() {
		if e.ledger.HasUnpublished(partition) {
			p := e.ledger.publish(partition)
			p.partitions = int32(len(e.partitions))
			all = append(all, p)
		}
	}
	return all
}

// catchingUp reports whether the published totals are ahead of the state. They stay in the topic until then, because the records in
// between could still expire.
func (e *engine) catchingUp() bool {
	return slices.ContainsFunc(e.ledger.Partitions(), func(p int32) bool {
		return isAhead(e.publishFrom[p], e.ledger.Position(p))
	})
}

// shared returns the store as a Ranker if other instances own some of the partitions. Only the store then has
// the totals of the whole topic.
func (e *engine) shared() (store.Ranker, bool) {
	shared, ok := e.ledger.store.(store.Ranker)
	return shared, ok && len(e.followers) < len(e.partitions)
}

// top returns the most popular pages across all partitions and the offsets that the ranking is based on.
func (e *engine) top(ctx context.Context) ([]Ranked, map[int32]int64, error) {
	s := e.settings
	if shared, ok := e.shared(); ok {
		return topOf(ctx, shared, s.Top, s.Weights, s.Retention, s.Window)
	}
	top, err := e.ledger.Top(s.Top, s.Weights, s.Window)
	return top, e.offsets(), err
}

func (e *engine) positions() map[int32]store.Position {
	all := map[int32]store.Position{}
	for _, partition := range e.ledger.Partitions() {
		all[partition] = e.ledger.Position(partition)
	}
	return all
}

func (e *engine) offsets() map[int32]int64 {
	next := map[int32]int64{}
	for _, partition := range e.ledger.Partitions() {
		next[partition] = e.ledger.Position(partition).Next
	}
	return next
}

// finish makes a final commit, prints and publishes the result, and records in the state that it was published.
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
	delivered = e.mirror.flush(ctx, e.positions()) && delivered
	if !delivered {
		e.log.Warn("timed out publishing the final commit; it is stored and will be published by the next run", "waited", stopTimeout)
	}
	return e.commit(ctx)
}

// maxCommitDelay is how long a commit can be overdue before the calculator reports itself unhealthy.
const maxCommitDelay = 15 * time.Second

func (e *engine) health() error {
	if age := time.Since(time.Unix(0, e.lastTick.Load())); age > e.settings.Interval+maxCommitDelay {
		return fmt.Errorf("the last commit was %s ago", age.Round(time.Second))
	}
	return nil
}
