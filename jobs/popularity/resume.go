package popularity

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"time"

	"github.com/IBM/sarama"

	"weir/jobs/behavior"
	"weir/jobs/fetch"
	"weir/jobs/kafkaclient"
	"weir/jobs/popularity/request"
	"weir/jobs/popularity/snapshot"
	"weir/jobs/popularity/snapshotlog"
	"weir/jobs/popularity/store"
)

// resumeTimeout limits the read of the snapshot topic. It is enough for hundreds of millions of records.
const resumeTimeout = 10 * time.Minute

// inputLog is the retained part of an input partition.
type inputLog struct {
	start, end int64
	read       func(from, until int64, visit func(*fetch.Record)) error
	// check is [fetch.Check].
	check func(store.Position) (fetch.Chunk, error)
}

func (s *startup) inputLog(ctx context.Context, partition int32) (in inputLog, err error) {
	in.read = func(from, until int64, visit func(*fetch.Record)) error {
		return fetch.Range(ctx, s.group.client, s.input.Name, partition, from, until, visit)
	}
	in.check = func(p store.Position) (fetch.Chunk, error) {
		ctx, cancel := context.WithTimeout(ctx, resumeTimeout)
		defer cancel()
		chunk, err := fetch.Check(ctx, s.group.client, readPosition(s.input.Name, s.input.ID, partition, p))
		if errors.Is(err, fetch.ErrReplaced) {
			err = replacedError(s.input.Name)
		}
		return chunk, err
	}
	if in.start, err = kafkaclient.AwaitOffset(ctx, s.group.client, s.input.Name, partition, sarama.OffsetOldest); err == nil {
		in.end, err = kafkaclient.AwaitOffset(ctx, s.group.client, s.input.Name, partition, sarama.OffsetNewest)
	}
	return in, err
}

// resumedState is a state that was derived from the snapshot topic. It is published under the same ID as before, so only pages
// that change are written again, and the topic can be resumed from at every moment.
type resumedState struct {
	identity   store.Identity
	partitions map[int32]*resumedPartition
}

type resumedPartition struct {
	position store.Position
	pages    []store.Page
	series   []*series
}

// readContents reads the whole snapshot topic.
func (s *startup) readContents(ctx context.Context) (published snapshotlog.Contents, err error) {
	s.log.Info("reading the published totals", "topic", s.snapshots.Name)
	reading, cancel := context.WithTimeout(ctx, resumeTimeout)
	defer cancel()
	s.last, err = lastRecords(reading, s.snapshotLog())
	if err != nil {
		return published, err
	}
	published, err = s.snapshotLog().Contents(reading)
	s.markers, s.ends = published.Markers, published.Ends
	return published, err
}

// readPublished derives a state from the snapshot topic. It returns a *RefusalError if the topic cannot
// prove the totals.
func (s *startup) readPublished(ctx context.Context) (*resumedState, error) {
	published, err := s.readContents(ctx)
	if err != nil {
		return nil, err
	}
	if err := s.checkNoOtherTopic(); err != nil {
		return nil, err
	}
	published.Markers = published.Markers.Of(s.input)
	if len(published.Markers) == 0 {
		return nil, s.cannotResume(unprovenError("it has no marker for the current topic " + s.input.Name))
	}
	r := &resumedState{identity: s.newIdentity(), partitions: map[int32]*resumedPartition{}}
	r.identity.PublishedAs = published.State()
	for partition, m := range published.Markers {
		if m.State == r.identity.PublishedAs && !slices.Contains(s.input.Partitions, partition) {
			return nil, s.cannotResume(unprovenError(fmt.Sprintf("partition %d no longer exists", partition)))
		}
		r.identity.Writer = max(r.identity.Writer, store.StateAfter(m.Writer, time.Now()))
	}
	for _, partition := range s.input.Partitions {
		in, err := s.inputLog(ctx, partition)
		if err == nil {
			r.partitions[partition], err = resumePartition(published, r.identity.PublishedAs, partition, in)
		}
		if err == nil {
			err = r.partitions[partition].rebuildBuckets(in, s.settings.Retention, time.Now())
		}
		if err != nil {
			return nil, s.cannotResume(fmt.Errorf("partition %d: %w", partition, err))
		}
	}
	return r, nil
}

// unprovenError is the reason why the published totals cannot be used.
type unprovenError string

func (e unprovenError) Error() string { return string(e) }

// cannotResume converts an unprovenError to a *RefusalError. Other errors may be transient, so they must not advise a rebuild.
func (s *startup) cannotResume(err error) error {
	if !errors.As(err, new(unprovenError)) {
		return err
	}
	return &RefusalError{fmt.Sprintf("the state is missing or outdated, and topic %s cannot replace it: %v", s.snapshots.Name, err), request.RestoreAdvice}
}

// positionOf returns the position at a marker.
func positionOf(m snapshot.Marker) store.Position {
	p := store.Position{
		Epoch: m.Epoch, First: m.FirstOffset, Next: m.NextOffset, Published: m.NextOffset, LeaderEpoch: m.LeaderEpoch,
		Pages: int64(m.Pages), Latest: m.Latest, Grammar: behavior.Grammar, GrammarFrom: m.GrammarFrom,
		Rejected: m.Rejected, Trail: m.Trail, Breaks: m.Breaks,
	}
	if m.Grammar == 0 {
		p.LeaderEpoch = -1
		p.GrammarFrom = m.NextOffset
	}
	return p
}

// resumePartition returns a partition's totals as of its marker, or after the break that follows it. If the marker
// belongs to an earlier state, they are all published again.
func resumePartition(published snapshotlog.Contents, state string, partition int32, in inputLog) (*resumedPartition, error) {
	m, found := published.Markers[partition]
	pages, until := published.Pages[partition], published.Until(partition)
	r := &resumedPartition{position: positionOf(m)}
	for _, page := range pages {
		r.position.Epoch = max(r.position.Epoch, page.Epoch)
	}
	recounted := &resumedPartition{position: store.Position{Epoch: r.position.Epoch}}
	switch {
	case !found && in.start == 0: // every record can still be counted
		return recounted, nil
	case !found:
		return nil, unprovenError("it has no marker, and records have expired")
	case m.Grammar > behavior.Grammar:
		return nil, unprovenError("the totals were counted by a newer version")
	case m.State != state:
		r.position.Published = m.FirstOffset
	}
	crossing, err := in.check(r.position)
	if err != nil {
		return nil, err
	}
	if crossing.Break == nil && until <= in.end {
		err := r.rollBackInEitherGrammar(m, pages, until, in)
		switch {
		case !errors.As(err, new(unprovenError)):
			return r, err
		case m.State != state && in.start == 0 && m.Breaks == nil: // an interrupted rebuild has deleted pages
			return recounted, nil
		}
	}
	return r, r.crossUnfinished(m, pages, crossing, state)
}

// rollBackInEitherGrammar is like rollBack. The pages after an older version's marker are either its own, or the first
// ones after an upgrade.
func (r *resumedPartition) rollBackInEitherGrammar(
	m snapshot.Marker, pages map[string]snapshot.Page, until int64, in inputLog,
) error {
	if m.Grammar == 0 {
		r.position.GrammarFrom = until
		if err := r.rollBack(m, pages, until, in); !errors.As(err, new(unprovenError)) {
			return err
		}
		r.position.GrammarFrom = m.NextOffset
	}
	return r.rollBack(m, pages, until, in)
}

// crossUnfinished takes the pages as they are, because the input cannot undo a publication after the marker. It records
// a break that ends after every record that a page may include. crossing is the result of checking the marker.
func (r *resumedPartition) crossUnfinished(
	m snapshot.Marker, pages map[string]snapshot.Page, crossing fetch.Chunk, state string,
) error {
	p := &r.position
	if crossing.Break == nil { // the log has lost or changed only later records
		crossing = fetch.Chunk{From: p.Next, Next: p.Next, Break: &fetch.Break{Truncated: true, Intact: p.Next}}
		crossing.LeaderEpoch = -1
	}
	b := breakOf(m.Partition, crossing, time.Now())
	reached, markerLost := m.NextOffset, b.Kind == snapshot.Truncated && b.From < m.NextOffset
	for _, page := range pages {
		reached = max(reached, page.Next)
		if page.State > m.State {
			b.From = min(b.From, page.Next)
		}
		// The pages of the marker's state were published before any truncation, and those of a later state after one.
		if page.State > m.State || !markerLost {
			b.Until = max(b.Until, page.Next)
		}
	}
	p.LeaderEpoch = crossing.LeaderEpoch
	p.Trail = crossing.Trail.String()
	if b.Until != crossing.Next {
		p.LeaderEpoch = -1
		p.Trail = ""
	}
	p.Next = b.Until
	if err := r.takePages(m, pages); err != nil {
		return err
	}
	b.Unprovable = max(0, reached-b.From)
	for _, page := range r.pages { // a later state has also counted records that an unpublished break has lost
		b.Unprovable += page.Sums.N
	}
	b.Unprovable -= m.Total.N
	p.Cross(b, state)
	return nil
}

// takePages sets the pages to their published totals. They must add up to the marker, or to more if a later
// publication is unfinished.
func (r *resumedPartition) takePages(m snapshot.Marker, pages map[string]snapshot.Page) error {
	var total behavior.Sums
	unfinished := false
	r.pages = nil
	for _, id := range slices.Sorted(maps.Keys(pages)) {
		page := pages[id]
		if err := total.Add(page.Sums); err != nil {
			return unprovenError(fmt.Sprintf("page %q: %v", id, err))
		}
		unfinished = unfinished || page.Next > m.NextOffset || page.State > m.State
		r.pages = append(r.pages, store.Page{ID: id, Sums: page.Sums, Changed: r.position.Next})
	}
	r.position.Pages = int64(len(r.pages))
	if unfinished && total.N >= m.Total.N && len(r.pages) >= m.Pages {
		return nil
	}
	return r.checkTotal(m, total)
}

func (r *resumedPartition) checkTotal(m snapshot.Marker, total behavior.Sums) error {
	if total != m.Total || len(r.pages) != m.Pages {
		const format = "its %d pages add up to %+v, but the marker has %d pages and %+v"
		return unprovenError(fmt.Sprintf(format, len(r.pages), total, m.Pages, m.Total))
	}
	return nil
}

// rollBack sets the pages to their totals at the marker, and checks them against it. An interrupted publication leaves pages
// that are ahead, whose previous totals compaction may have removed, so the visits in between are subtracted.
func (r *resumedPartition) rollBack(m snapshot.Marker, pages map[string]snapshot.Page, until int64, in inputLog) error {
	ahead := map[string]behavior.Sums{}
	err := in.read(m.NextOffset, until, func(record *fetch.Record) {
		if visit, err := parserAt(record.Offset, r.position.GrammarFrom)(record.Value); err == nil && record.Offset < pages[string(visit.Page)].Next {
			sums := ahead[string(visit.Page)]
			sums.Count(visit)
			ahead[string(visit.Page)] = sums
		}
	})
	if err != nil {
		return err
	}
	var total behavior.Sums
	r.pages = nil
	for _, id := range slices.Sorted(maps.Keys(pages)) {
		sums, err := pages[id].Sums.Sub(ahead[id])
		if err = cmp.Or(err, total.Add(sums)); err != nil {
			return unprovenError(fmt.Sprintf("page %q: %v", id, err))
		}
		if sums != (behavior.Sums{}) {
			r.pages = append(r.pages, store.Page{ID: id, Sums: sums, Changed: m.NextOffset})
		}
	}
	return r.checkTotal(m, total)
}

// rebuildBuckets recounts the time buckets, which are not published, from the retained records. Expired visits are assumed to be
// no later than the first retained one.
func (r *resumedPartition) rebuildBuckets(in inputLog, keep Retention, now time.Time) error {
	p := &r.position
	r.series = newAllSeries(keep)
	slots := make(map[string]uint32, len(r.pages))
	var missing, oldest int64
	for slot, page := range r.pages {
		slots[page.ID], missing = uint32(slot), missing+page.Sums.N
	}
	latest, from := cmp.Or(p.Latest, now.Add(maxFutureSkew).UnixMilli()), max(in.start, p.First)
	r.advance(p.Latest, now)
	if keep == (Retention{}) {
		from = p.Next
	}
	err := in.read(from, min(p.Next, in.end), func(record *fetch.Record) {
		visit, err := parserAt(record.Offset, p.GrammarFrom)(record.Value)
		slot, known := slots[string(visit.Page)]
		if err != nil || !known || record.Time < 0 || p.Breaks.Covers(record.Offset) {
			return
		}
		if missing--; record.Time > latest {
			return
		}
		if oldest = cmp.Or(oldest, record.Time); record.Time > p.Latest {
			r.advance(record.Time, now)
		}
		for _, s := range r.series { // a bucket cannot overflow, because the page's totals include it
			_, _, _ = s.add(bucket(record.Time, s.width.Duration().Milliseconds()), slot, behavior.SumsOf(visit))
		}
	})
	if missing > 0 {
		p.IncompleteUntil = cmp.Or(oldest, p.Latest, now.UnixMilli())
		for _, b := range p.Breaks.All() {
			if b.Unprovable > 0 { // the missing visits need not be the oldest
				p.IncompleteUntil = max(p.IncompleteUntil, min(b.Time, p.Latest))
			}
		}
	}
	return err
}

// newAllSeries returns an empty series for each width, in the order of Shard.series.
func newAllSeries(keep Retention) []*series {
	return []*series{
		newSeries(store.Minute, keep.Minutes, 0),
		newSeries(store.Quarter, keep.Quarters, 0),
		newSeries(store.Hour, keep.Hours, 0),
	}
}

func (r *resumedPartition) advance(latest int64, now time.Time) {
	r.position.Latest = latest
	for _, s := range r.series {
		s.advance(latest, now)
	}
	r.position.MinutesFrom = r.series[0].from
	r.position.QuartersFrom = r.series[1].from
	r.position.HoursFrom = r.series[2].from
}

// create writes the state to an empty store in one commit.
func (r *resumedState) create(ctx context.Context, to store.Store) error {
	change := to.NewCommit()
	defer change.Discard()
	for partition, one := range r.partitions {
		if err := one.write(change, partition); err != nil {
			return err
		}
	}
	return change.Create(ctx, r.identity)
}

func (r *resumedPartition) write(change store.Commit, partition int32) error {
	for _, block := range store.Blocks(r.pages...) {
		if err := change.Block(partition, block); err != nil {
			return err
		}
	}
	for _, s := range r.series {
		for number, pages := range s.buckets {
			for slot, sums := range pages {
				if err := change.Bucket(s.width, partition, number, []byte(r.pages[slot].ID), sums); err != nil {
					return err
				}
			}
		}
	}
	return change.Position(partition, r.position)
}
