package popularity

import (
	"context"
	"fmt"
	"maps"
	"runtime"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"golang.org/x/sync/errgroup"

	"weir/jobs/behavior"
	"weir/jobs/popularity/snapshot"
	"weir/jobs/popularity/store"
)

// maxOutbox and maxOutboxBytes limit the dead letters queued in the store. When either limit is reached,
// partitions with invalid records are paused. The alternatives would be to drop the records or to fill the
// disk.
const (
	maxOutbox      = 10_000
	maxOutboxBytes = 256 << 20
)

// Ledger holds the totals of all owned partitions in memory and persists them to the store. It is not safe for
// concurrent use.
type Ledger struct {
	store    store.Store
	identity store.Identity
	keep     Retention
	hidden   store.Hidden
	now      func() time.Time
	shards   map[int32]*Shard
	// pages indexes the pages of all partitions, and totals holds their combined totals as of the last commit.
	pages  *index
	totals []behavior.Sums
	// prefetchSink is never read. Adding totals to it pulls them into the CPU cache.
	prefetchSink int64
	// commitNow signals that a shard needs a commit before the next tick.
	commitNow chan struct{}
	// awaitWrite runs the store's write of a commit. The ledger may be read until it returns.
	awaitWrite func(ctx context.Context, write func(context.Context) error) error
	// waiting is the number of dead letters in the outbox, and waitingBytes the total size of their values.
	// outbox is held while dead letters are recounted or removed.
	waiting, waitingBytes atomic.Int64
	outbox                sync.Mutex
}

// NewLedger returns a ledger with no partitions. Use Take to add them.
func NewLedger(s store.Store, identity store.Identity, keep Retention, now func() time.Time) *Ledger {
	return &Ledger{
		store: s, identity: identity, keep: keep, now: now,
		shards: map[int32]*Shard{}, pages: newIndex(0), commitNow: make(chan struct{}, 1),
		awaitWrite: func(ctx context.Context, write func(context.Context) error) error { return write(ctx) },
	}
}

// LoadAssigned loads the partitions that the store has assigned to this instance and updates progress as it goes.
func (l *Ledger) LoadAssigned(ctx context.Context, taken map[int32]store.Position, progress *Progress) error {
	if len(taken) == 0 {
		return nil
	}
	if l.Pages() == 0 { // preallocate the index for the largest partition
		maxPages := int64(0)
		for _, position := range taken {
			maxPages = max(maxPages, position.Pages)
		}
		l.pages = newIndex(maxPages)
	}
	loading, ctx := errgroup.WithContext(ctx)
	loading.SetLimit(runtime.GOMAXPROCS(0))
	for partition, position := range taken {
		shard := newShard(partition, position, l.keep, l.now, l.commitNow)
		if s, ok := l.store.(store.Bounded); ok {
			shard.cellLimit = s.CommitSums()
		}
		l.shards[partition] = shard
		progress.expect(position.Pages)
	}
	for partition := range taken {
		loading.Go(func() error { return l.shards[partition].load(ctx, l.store, progress) })
	}
	if err := loading.Wait(); err != nil {
		for partition := range taken { // a partially loaded partition must not look complete
			delete(l.shards, partition)
		}
		return err
	}
	for _, partition := range slices.Sorted(maps.Keys(taken)) {
		if err := l.adopt(l.shards[partition]); err != nil {
			return err
		}
	}
	return l.countLetters(context.WithoutCancel(ctx))
}

// Drop removes a released partition from the ledger. Its committed totals remain in the store, and the next
// owner recounts anything uncommitted.
func (l *Ledger) Drop(ctx context.Context, partition int32) error {
	shard := l.shards[partition]
	delete(l.shards, partition)
	for slot, sums := range shard.sums {
		rest, err := l.totals[shard.ids[slot]].Sub(sums)
		if err != nil {
			return err
		}
		l.totals[shard.ids[slot]] = rest
	}
	return l.countLetters(ctx)
}

// countLetters reloads the outbox counters from the store.
func (l *Ledger) countLetters(ctx context.Context) error {
	l.outbox.Lock()
	defer l.outbox.Unlock()
	letters, bytes, err := l.store.Waiting(ctx)
	l.waiting.Store(letters)
	l.waitingBytes.Store(bytes)
	return err
}

// adopt adds a shard's totals to the ledger's totals.
func (l *Ledger) adopt(shard *Shard) error {
	if err := l.identify(shard); err != nil {
		return err
	}
	for slot, sums := range shard.sums {
		if err := l.totals[shard.ids[slot]].Add(sums); err != nil {
			return fmt.Errorf("page %q: %w", shard.names.of(uint32(slot)), err)
		}
	}
	return nil
}

// Shard returns the shard of a partition, or nil if the ledger does not own the partition.
func (l *Ledger) Shard(partition int32) *Shard { return l.shards[partition] }

// Partitions returns the ledger's partitions in ascending order.
func (l *Ledger) Partitions() []int32 { return slices.Sorted(maps.Keys(l.shards)) }

// Position returns the committed position of a partition.
func (l *Ledger) Position(partition int32) store.Position { return l.shards[partition].position }

// Pages returns the number of pages.
func (l *Ledger) Pages() int { return len(l.totals) }

// Buckets returns the number of (page, bucket) entries for each bucket width.
func (l *Ledger) Buckets() map[store.Width]int {
	n := map[store.Width]int{}
	for _, shard := range l.shards {
		for _, s := range shard.series {
			n[s.width] += s.entries()
		}
	}
	return n
}

// Committed describes the records that a commit made durable.
type Committed struct {
	Records int64 // including invalid records
	// Future counts the records whose timestamps were too far ahead of the clock.
	Future int64
	Bad    map[behavior.Reason]int64
	Breaks []snapshot.Break
}

// Commit persists everything counted so far in one atomic write. The ledger must not be used after Commit
// returns an error.
func (l *Ledger) Commit(ctx context.Context) (Committed, error) {
	done := Committed{Bad: map[behavior.Reason]int64{}}
	change := l.store.NewCommit()
	defer change.Discard()
	for _, partition := range l.Partitions() {
		shard := l.shards[partition]
		d, names := shard.take(l.waiting.Load() < maxOutbox && l.waitingBytes.Load() < maxOutboxBytes)
		if d == nil {
			if err := shard.storePublished(change); err != nil {
				return Committed{}, err
			}
			continue
		}
		shard.names = names
		if err := l.merge(change, shard, d); err != nil {
			return Committed{}, err
		}
		done.Records += d.records
		done.Future += d.future
		if len(d.breaks) > 0 {
			all := shard.position.Breaks.All()
			done.Breaks = append(done.Breaks, all[max(0, len(all)-len(d.breaks)):]...)
		}
		for _, letter := range d.letters {
			done.Bad[letter.Reason]++
		}
	}
	if change.Empty() {
		return done, nil
	}
	return done, l.awaitWrite(ctx, change.Apply)
}

// merge applies a delta to the in-memory totals and adds the resulting writes to change.
func (l *Ledger) merge(change store.Commit, shard *Shard, d *delta) error {
	shard.grow(shard.names.len())
	if err := l.identify(shard); err != nil {
		return err
	}
	add := func(b *sumsBatch) error { return l.add(shard, b, d.next) }
	if err := d.pageTally.drain(add); err != nil {
		return err
	}
	if err := d.tally.visit(add); err != nil {
		return err
	}
	if err := shard.store(change); err != nil {
		return err
	}
	for _, letter := range d.letters {
		if err := change.Letter(letter); err != nil {
			return err
		}
	}
	for _, series := range shard.series {
		if err := shard.mergeSeries(change, series, d); err != nil {
			return err
		}
	}
	d.tally.reset()
	l.waiting.Add(int64(len(d.letters)))
	l.waitingBytes.Add(d.letterBytes)
	p := &shard.position
	for _, b := range d.breaks {
		p.Cross(b, l.identity.Published())
	}
	p.Trail = d.trail.String()
	p.Next, p.LeaderEpoch, p.Latest = d.next, d.leaderEpoch, d.latest
	p.Rejected += int64(len(d.letters))
	p.Pages = int64(len(shard.sums))
	p.MinutesFrom, p.QuartersFrom, p.HoursFrom = shard.seriesFor(store.Minute).from, shard.seriesFor(store.Quarter).from, shard.seriesFor(store.Hour).from
	shard.storedPublished, shard.announced = p.Published, p.Announced
	return change.Position(shard.partition, *p)
}

// add adds a batch to the per-page totals of both the shard and the ledger.
func (l *Ledger) add(shard *Shard, b *sumsBatch, next int64) error {
	for _, slot := range b.slots[:b.n] { // prefetch, so that the cache misses overlap
		l.prefetchSink += shard.sums[slot].N + l.totals[shard.ids[slot]].N
	}
	for i, slot := range b.slots[:b.n] {
		err := shard.add(slot, &b.sums[i], next)
		if err == nil {
			err = l.totals[shard.ids[slot]].Add(b.sums[i])
		}
		if err != nil {
			return fmt.Errorf("partition %d page %q: %w", shard.partition, shard.names.of(slot), err)
		}
	}
	return nil
}

// mergeSeries applies a delta to the buckets of one series.
func (s *Shard) mergeSeries(change store.Commit, series *series, d *delta) error {
	if series.advance(d.latest, s.now()) {
		if err := change.DropBuckets(series.width, s.partition, series.from); err != nil {
			return err
		}
	}
	if series.keep == 0 {
		return nil
	}
	cells := int32(series.width.Duration().Milliseconds() / s.width) // number of cell buckets per series bucket
	for i := range d.cells {
		c := &d.cells[i]
		if c.bucket == noBucket {
			continue
		}
		page := s.names.of(c.slot)
		sums, kept, err := series.add(c.bucket/cells, c.slot, c.sums)
		if err != nil {
			return fmt.Errorf("partition %d page %q: %w", s.partition, page, err)
		}
		if kept {
			if err := change.Bucket(series.width, s.partition, c.bucket/cells, page, sums); err != nil {
				return err
			}
		}
	}
	return nil
}

// storePublished persists the published offset of a partition that has no new records, if it has changed.
func (s *Shard) storePublished(change store.Commit) error {
	if s.storedPublished == s.position.Published && s.announced == s.position.Announced {
		return nil
	}
	s.storedPublished, s.announced = s.position.Published, s.position.Announced
	return change.Position(s.partition, s.position)
}

// identify assigns ledger-wide IDs to the pages of a shard that do not have one yet.
func (l *Ledger) identify(shard *Shard) error {
	var pages [lookupBatchSize][]byte
	var ids [lookupBatchSize]uint32
	for len(shard.ids) < len(shard.sums) {
		from := len(shard.ids)
		n := min(lookupBatchSize, len(shard.sums)-from)
		for i := range n {
			pages[i] = shard.names.of(uint32(from + i))
		}
		if err := l.pages.slots(pages[:n], ids[:n]); err != nil {
			return err
		}
		shard.ids = append(shard.ids, ids[:n]...)
	}
	l.totals = append(l.totals, make([]behavior.Sums, l.pages.names.len()-len(l.totals))...)
	return nil
}

// Published records that a partition's changes up to offset next have been written to the snapshot topic. The
// next commit persists this, so that a later run does not republish them.
func (l *Ledger) Published(partition int32, next int64) {
	if shard := l.shards[partition]; shard != nil { // the partition may have been released in the meantime
		shard.position.Published, shard.position.Announced = max(shard.position.Published, next), true
	}
}

// Delivered removes dead letters from the outbox. Unlike the other methods, it may be called from another
// goroutine.
func (l *Ledger) Delivered(ctx context.Context, letters []store.DeadLetter) error {
	l.outbox.Lock()
	defer l.outbox.Unlock()
	if err := l.store.Delivered(ctx, letters); err != nil {
		return err
	}
	l.waiting.Add(-int64(len(letters)))
	for _, letter := range letters {
		l.waitingBytes.Add(-int64(len(letter.Value)))
	}
	return nil
}
