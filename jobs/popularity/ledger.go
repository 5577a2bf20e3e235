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
	"weir/jobs/popularity/store"
)

// maxOutbox and maxOutboxBytes limit the dead letters that wait on disk. At a limit,
// partitions with bad records are no longer counted: the alternatives are to lose the
// records or to fill the disk.
const (
	maxOutbox      = 10_000
	maxOutboxBytes = 256 << 20
)

// Ledger holds the sums of all partitions, in memory and in the store. Its methods
// belong to one goroutine.
type Ledger struct {
	store    store.Store
	identity store.Identity
	keep     Keep
	now      func() time.Time
	shards   map[int32]*Shard
	// pages holds the pages of all partitions, totals their sums, as of the last commit.
	pages  *index
	totals []behavior.Sums
	// touched has no meaning: the sums that are added to it are then in the
	// processor's cache.
	prefetchSink int64
	// hurry tells that a shard needs a commit before the next interval.
	commitNow chan struct{}
	// waiting counts the dead letters in the outbox, waitingBytes those of their values;
	// outbox is held while some are counted or taken out.
	waiting, waitingBytes atomic.Int64
	outbox                sync.Mutex
}

// NewLedger returns a ledger without partitions; see Take.
func NewLedger(s store.Store, identity store.Identity, keep Keep, now func() time.Time) *Ledger {
	return &Ledger{
		store: s, identity: identity, keep: keep, now: now,
		shards: map[int32]*Shard{}, pages: newIndex(0), commitNow: make(chan struct{}, 1),
	}
}

// Take loads the partitions that the store has given to this instance, and counts
// in progress what is loaded.
func (l *Ledger) Take(ctx context.Context, taken map[int32]store.Position, progress *Progress) error {
	if len(taken) == 0 {
		return nil
	}
	if l.Pages() == 0 { // room for what is loaded, at once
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
		for partition := range taken { // a partly loaded partition must not look complete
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

// Drop removes a partition that is released: its committed sums are stored, and its
// next owner counts the rest.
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

// countLetters counts the outbox.
func (l *Ledger) countLetters(ctx context.Context) error {
	l.outbox.Lock()
	defer l.outbox.Unlock()
	letters, bytes, err := l.store.Waiting(ctx)
	l.waiting.Store(letters)
	l.waitingBytes.Store(bytes)
	return err
}

// adopt adds a shard's sums to the totals.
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

// Shard returns a partition's shard; nil where the ledger does not have it.
func (l *Ledger) Shard(partition int32) *Shard { return l.shards[partition] }

// Partitions returns the ledger's partitions in ascending order.
func (l *Ledger) Partitions() []int32 { return slices.Sorted(maps.Keys(l.shards)) }

// Position returns the committed position of a partition.
func (l *Ledger) Position(partition int32) store.Position { return l.shards[partition].position }

// Pages returns the number of pages.
func (l *Ledger) Pages() int { return len(l.totals) }

// Buckets returns the number of sums by page and bucket, for each width.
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
	Records int64 // bad ones included
	// Future counts the records whose timestamps were too far ahead of the clock.
	Future int64
	Bad    map[behavior.Reason]int64
}

// Commit makes everything counted so far durable in one atomic write. After an
// error the ledger must not be used any more.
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
		for _, letter := range d.letters {
			done.Bad[letter.Reason]++
		}
	}
	if change.Empty() {
		return done, nil
	}
	return done, change.Apply(ctx)
}

// merge adds a delta to the sums in memory and to the change.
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
	p.Next, p.LeaderEpoch, p.Latest = d.next, d.leaderEpoch, d.latest
	p.Pages = int64(len(shard.sums))
	p.MinutesFrom, p.QuartersFrom, p.HoursFrom = shard.seriesFor(store.Minute).from, shard.seriesFor(store.Quarter).from, shard.seriesFor(store.Hour).from
	shard.storedPublished, shard.announced = p.Published, p.Announced
	return change.Position(shard.partition, *p)
}

// add adds to pages' sums: their partition's, and those of all partitions.
func (l *Ledger) add(shard *Shard, b *sumsBatch, next int64) error {
	for _, slot := range b.slots[:b.n] { // so that all are waited for at once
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

// mergeSeries adds a delta to the buckets of one width.
func (s *Shard) mergeSeries(change store.Commit, series *series, d *delta) error {
	if series.advance(d.latest) {
		if err := change.DropBuckets(series.width, s.partition, series.from); err != nil {
			return err
		}
	}
	if series.keep == 0 {
		return nil
	}
	cells := int32(series.width.Duration().Milliseconds() / s.width) // one bucket has so many of the cells'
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

// note stores how far the partition is published, where nothing else is new.
func (s *Shard) storePublished(change store.Commit) error {
	if s.storedPublished == s.position.Published && s.announced == s.position.Announced {
		return nil
	}
	s.storedPublished, s.announced = s.position.Published, s.position.Announced
	return change.Position(s.partition, s.position)
}

// identify gives ids in the ledger to the pages of a shard that have none.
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

// Published records that a partition's changes up to an offset have reached their
// topic. The next commit makes that durable, so that a later run does not publish
// them once more.
func (l *Ledger) Published(partition int32, next int64) {
	if shard := l.shards[partition]; shard != nil { // it may have been released since
		shard.position.Published, shard.position.Announced = max(shard.position.Published, next), true
	}
}

// Delivered takes dead letters out of the outbox. Unlike the other methods it
// may be called from another goroutine.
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
