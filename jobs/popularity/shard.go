package popularity

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"math"
	"slices"
	"sync"
	"time"

	"weir/jobs/behavior"
	"weir/jobs/fetch"
	"weir/jobs/popularity/snapshot"
	"weir/jobs/popularity/store"
)

// maxLetters and maxLettersBytes limit the invalid records that a shard buffers before it waits for a commit.
// They can be exceeded by at most one chunk.
const (
	maxLetters      = 1000
	maxLettersBytes = 16 << 20
)

// maxCells is the number of (page, bucket) cells that a shard accumulates before it requests an early commit
// and waits for it. That is 60 MB for each of the two deltas. The limit matters when catching up on a log with
// many pages. A store may set a lower one.
const maxCells = 1 << 20

// maxFutureSkew is how far a record timestamp may be ahead of the local clock. Beyond that, the producer's
// clock is assumed to be wrong and the record counts only toward the all-time totals, so that it cannot expire
// every bucket.
const maxFutureSkew = time.Hour

// Shard counts one input partition. Apply and AwaitRoom are called by the partition's consumer goroutine, and
// everything else by the committing goroutine. The two share only the index and the delta, which a commit swaps
// out as a whole.
type Shard struct {
	partition int32
	// The following fields reflect the last commit.
	position store.Position
	names    names           // IDs of the pages in sums
	sums     []behavior.Sums // indexed by slot
	changed  []int64         // end offset of the last commit that changed each slot
	ids      []uint32        // maps slots to ledger-wide page IDs
	dirty    []uint64        // bitmap of the pages changed by the current commit, one word per block
	total    behavior.Sums   // totals over all pages
	changes  changes
	// storedPublished and announced are the persisted values of position.Published and position.Announced.
	storedPublished int64
	announced       bool
	series          []*series // one per bucket width, narrowest first

	// commitNow requests an early commit when the delta is full.
	commitNow chan<- struct{}
	cellLimit int
	width     int64 // bucket width of the delta's cells, in milliseconds
	now       func() time.Time
	// arrived is when the current chunk was received, in Unix milliseconds.
	arrived int64
	pending messageBatch
	// grammarFrom is position.GrammarFrom, including the uncommitted breaks.
	grammarFrom int64

	mu    sync.Mutex
	index *index
	delta *delta // the delta that is being filled
	spare *delta // the previously committed delta, kept for reuse
	// broken is true if a chunk was only partially counted. The delta must then never be committed.
	broken bool
}

// messageBatch buffers messages that have been parsed but not yet counted.
type messageBatch struct {
	n       int
	all     [lookupBatchSize]behavior.Message
	pages   [lookupBatchSize][]byte
	slots   [lookupBatchSize]uint32
	buckets [lookupBatchSize]int32
}

// delta accumulates a partition's records since the last commit: per page and bucket if time buckets are kept,
// and per page otherwise.
type delta struct {
	tally
	pageTally
	letters     []store.DeadLetter
	letterBytes int64 // total size of the dead letters' values
	// next is the first offset not in the delta.
	next    int64
	records int64 // number of records, including invalid ones
	// leaderEpoch is the leader epoch of the record before next.
	leaderEpoch int32
	trail       fetch.Trail
	breaks      []snapshot.Break
	// latest is the latest event time seen in this or any earlier delta.
	latest int64
	// floor is the oldest retained bucket. Older messages go to noBucket.
	floor  int32
	future int64 // number of records too far in the future
	// taken is closed when a commit takes the delta.
	taken chan struct{}
}

func newDelta() *delta { return &delta{taken: make(chan struct{})} }

// full reports whether the delta has enough dead letters or cells to need a commit. Totals without time buckets
// are limited only if the store asks for small commits; other stores write them within a second.
func (d *delta) full(cellLimit int) bool {
	if len(d.letters) >= maxLetters || d.letterBytes >= maxLettersBytes {
		return true
	}
	return len(d.cells) >= cellLimit || cellLimit < maxCells && min(d.records, int64(len(d.pages))) >= int64(cellLimit)
}

// reset prepares d to continue from the given offset and event time. Its totals were already cleared during the
// merge, because reset blocks the counting goroutine.
func (d *delta) reset(next, latest int64, floor int32) {
	clear(d.letters) // let the values be garbage collected
	d.letters, d.letterBytes = d.letters[:0], 0
	d.next, d.latest, d.floor = next, latest, floor
	d.records, d.future = 0, 0
	d.breaks = nil
	d.taken = make(chan struct{})
}

func newShard(partition int32, position store.Position, keep Retention, now func() time.Time, commitNow chan<- struct{}) *Shard {
	if position.Grammar == 0 { // the first commit stores the offset
		position.Grammar, position.GrammarFrom = behavior.Grammar, position.Next
	}
	s := &Shard{
		partition: partition, position: position, storedPublished: position.Published, announced: position.Announced,
		index: newIndex(position.Pages), changes: newChanges(position), grammarFrom: position.GrammarFrom,
		series: []*series{
			newSeries(store.Minute, keep.Minutes, position.MinutesFrom),
			newSeries(store.Quarter, keep.Quarters, position.Quarters()),
			newSeries(store.Hour, keep.Hours, position.HoursFrom),
		},
		width: keep.finest(), now: now, commitNow: commitNow, cellLimit: maxCells,
		delta: newDelta(), spare: newDelta(),
	}
	for _, series := range s.series {
		series.advance(position.Latest, now())
	}
	s.delta.reset(position.Next, position.Latest, s.floor())
	return s
}

// floor returns the oldest bucket that any series retains, in units of the cells' width.
func (s *Shard) floor() int32 {
	floor := int32(math.MaxInt32)
	for _, series := range s.series {
		if series.keep > 0 {
			floor = min(floor, series.from*int32(series.width.Duration().Milliseconds()/s.width))
		}
	}
	return floor
}

// keepsBuckets reports whether any time buckets are retained.
func (s *Shard) keepsBuckets() bool {
	return slices.ContainsFunc(s.series, func(kept *series) bool { return kept.keep > 0 })
}

// load fills a new shard from the store.
func (s *Shard) load(ctx context.Context, from store.Store, progress *Progress) error {
	pages := int(s.position.Pages)
	s.grow(pages)
	loaded, waiting, text := 0, 0, []byte(nil)
	index := func() error { // assigns slots to the buffered pages
		if err := s.index.slots(s.pending.pages[:waiting], s.pending.slots[:waiting]); err != nil {
			return err
		}
		for i, slot := range s.pending.slots[:waiting] {
			if int(slot) != loaded-waiting+i {
				return fmt.Errorf("partition %d: %w: duplicate page %q", s.partition, store.ErrCorrupt, s.pending.pages[i])
			}
		}
		waiting, text = 0, text[:0]
		return nil
	}
	err := from.Pages(ctx, s.partition, func(page []byte, sums behavior.Sums, changed int64) error {
		if loaded == pages {
			return fmt.Errorf("partition %d: %w: found more than the expected %d pages", s.partition, store.ErrCorrupt, pages)
		}
		changed = min(changed, s.position.Next) // the log may have been truncated since
		s.sums[loaded], s.changed[loaded] = sums, changed
		s.changes.load(loaded, sums, changed, s.position)
		progress.page()
		loaded++
		start := len(text)
		text = append(text, page...) // if append reallocates, earlier slices still point to the old array
		s.pending.pages[waiting] = text[start:]
		if waiting++; waiting == lookupBatchSize {
			if err := index(); err != nil {
				return err
			}
		}
		return s.total.Add(sums)
	})
	if err == nil {
		err = index()
	}
	if err == nil && loaded != pages {
		err = fmt.Errorf("partition %d: %w: found %d pages, expected %d", s.partition, store.ErrCorrupt, loaded, pages)
	}
	s.names = s.index.names
	for _, series := range s.series {
		if err != nil || series.keep == 0 {
			continue
		}
		err = from.Buckets(ctx, series.width, s.partition, func(bucket int32, page []byte, sums behavior.Sums) error {
			progress.bucket()
			slot, err := s.index.slot(page)
			if err == nil {
				_, _, err = series.add(bucket, slot, sums)
			}
			return err
		})
	}
	return err
}

// grow makes room for the totals of the given number of pages.
func (s *Shard) grow(pages int) {
	if n := pages - len(s.sums); n > 0 {
		s.sums = append(s.sums, make([]behavior.Sums, n)...)
		s.changes.before = append(s.changes.before, make([]behavior.Sums, n)...)
		s.changed = append(s.changed, make([]int64, n)...)
	}
	if n := blocks(pages) - len(s.dirty); n > 0 {
		s.dirty = append(s.dirty, make([]uint64, n)...)
	}
}

// add adds sums to a page and to the partition's total. next is the end offset of the current commit.
func (s *Shard) add(slot uint32, sums *behavior.Sums, next int64) error {
	if err := s.sums[slot].Add(*sums); err != nil {
		return err
	}
	s.changed[slot] = next
	s.dirty[slot/store.BlockPages] |= 1 << (slot % store.BlockPages)
	return s.total.Add(*sums)
}

// store adds the dirty blocks to change and marks them clean.
func (s *Shard) store(change store.Commit) error {
	for i, dirty := range s.dirty {
		if dirty == 0 {
			continue
		}
		s.dirty[i] = 0
		from := i * store.BlockPages
		until := min(from+store.BlockPages, len(s.sums))
		if err := change.Block(s.partition, store.Block{
			First: uint32(from), Sums: s.sums[from:until], Changed: s.changed[from:until], Name: s.names.of,
			New: int64(until) > s.position.Pages, Dirty: dirty,
		}); err != nil {
			return err
		}
	}
	return nil
}

// Apply counts a chunk, which must start where the previous one ended. A gap or an overlap is an error, because
// it would corrupt the totals.
func (s *Shard) Apply(chunk fetch.Chunk) error {
	s.mu.Lock()
	defer s.mu.Unlock()
	if chunk.From != s.delta.next {
		return fmt.Errorf("partition %d: fetched records start at offset %d, expected %d",
			s.partition, chunk.From, s.delta.next)
	}
	s.arrived = s.now().UnixMilli()
	err := s.countAll(chunk)
	if err != nil {
		s.broken = true
		return fmt.Errorf("partition %d, offsets %d to %d: %w", s.partition, chunk.From, chunk.Next, err)
	}
	s.delta.next, s.delta.leaderEpoch = chunk.Next, chunk.LeaderEpoch
	s.delta.trail = chunk.Trail
	if chunk.Break != nil {
		s.delta.breaks = append(s.delta.breaks, breakOf(s.partition, chunk, s.now()))
		s.grammarFrom = min(s.grammarFrom, chunk.Next)
	}
	return nil
}

func (s *Shard) countAll(chunk fetch.Chunk) error {
	s.pending.n = 0
	records := chunk.Records()
	for records.Next() {
		if err := s.parseRecord(&records.Record); err != nil {
			return err
		}
		if s.pending.n == lookupBatchSize {
			if err := s.count(); err != nil {
				return err
			}
		}
	}
	if err := records.Err(); err != nil {
		return err
	}
	return s.count()
}

// parseRecord parses a record and buffers it for the next call to count. Tombstones from a compacted topic are
// skipped.
func (s *Shard) parseRecord(record *fetch.Record) error {
	if record.Value == nil {
		return nil
	}
	s.delta.records++
	message, err := parserAt(record.Offset, s.grammarFrom)(record.Value)
	if err != nil {
		return s.addDeadLetter(record, err)
	}
	r := &s.pending
	r.all[r.n], r.pages[r.n], r.buckets[r.n] = message, message.Page, s.bucket(record.Time)
	r.n++
	return nil
}

// parserAt returns the parser of the grammar that applies at an offset.
func parserAt(offset, grammarFrom int64) func([]byte) (behavior.Message, error) {
	if offset < grammarFrom {
		return behavior.ParseStrict
	}
	return behavior.Parse
}

// count adds the buffered messages to the delta.
func (s *Shard) count() error {
	r := &s.pending
	slots := r.slots[:r.n]
	if err := s.index.slots(r.pages[:r.n], slots); err != nil {
		return err
	}
	r.n = 0
	if s.keepsBuckets() {
		for i, slot := range slots {
			s.delta.cell(slot, r.buckets[i]).sums.Count(r.all[i])
		}
		return nil
	}
	s.delta.grow(s.index.names.len())
	for i, slot := range slots {
		s.delta.count(slot, &r.all[i])
	}
	return nil
}

// bucket returns the bucket for a message with timestamp t and advances event time. A message without a
// timestamp uses its arrival time.
func (s *Shard) bucket(t int64) int32 {
	d := s.delta
	if t < 0 {
		t = s.arrived
	}
	if t > d.latest {
		if t > s.arrived+maxFutureSkew.Milliseconds() {
			d.future++
			return noBucket
		}
		d.latest = t
	}
	if b := bucket(t, s.width); b >= d.floor {
		return b
	}
	return noBucket
}

// addDeadLetter queues a record that failed to parse as a dead letter.
func (s *Shard) addDeadLetter(record *fetch.Record, err error) error {
	var bad *behavior.ParseError
	if !errors.As(err, &bad) {
		return err
	}
	value := bytes.Clone(record.Value[:min(len(record.Value), store.MaxLetterBytes)])
	s.delta.letterBytes += int64(len(value))
	s.delta.letters = append(s.delta.letters, store.DeadLetter{
		Partition: s.partition,
		Offset:    record.Offset,
		Time:      record.Time,
		Kept:      s.arrived,
		Reason:    bad.Reason,
		Value:     value,
		Size:      len(record.Value),
	})
	return nil
}

// AwaitRoom blocks while the delta is full, and requests an early commit to empty it.
func (s *Shard) AwaitRoom(ctx context.Context) error {
	for {
		s.mu.Lock()
		full, taken := s.delta.full(s.cellLimit), s.delta.taken
		s.mu.Unlock()
		if !full {
			return nil
		}
		select {
		case s.commitNow <- struct{}{}:
		default: // a commit has already been requested
		}
		select {
		case <-taken:
		case <-ctx.Done():
			return ctx.Err()
		}
	}
}

// take swaps out the delta and returns it with the page IDs that it refers to. It returns nil if there is
// nothing to commit, if the delta has dead letters and lettersAllowed is false, or if the shard is broken.
func (s *Shard) take(lettersAllowed bool) (*delta, names) {
	s.mu.Lock()
	defer s.mu.Unlock()
	d := s.delta
	unchanged := d.next == s.position.Next && len(d.breaks) == 0
	if s.broken || unchanged || (len(d.letters) > 0 && !lettersAllowed) {
		return nil, names{}
	}
	s.spare.reset(d.next, d.latest, s.floor())
	s.delta, s.spare = s.spare, d
	close(d.taken)
	return d, s.index.names
}
