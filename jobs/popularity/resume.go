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
}

func (s *startup) inputLog(ctx context.Context, partition int32) (in inputLog, err error) {
	in.read = func(from, until int64, visit func(*fetch.Record)) error {
		return fetch.Range(ctx, s.group.client, s.input.Name, partition, from, until, visit)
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

// readPublished derives a state from the snapshot topic. It returns a *RefusalError if the topic cannot prove the totals.
func (s *startup) readPublished(ctx context.Context) (*resumedState, error) {
	s.log.Info("reading the published totals", "topic", s.snapshots.Name)
	reading, cancel := context.WithTimeout(ctx, resumeTimeout)
	defer cancel()
	published, err := s.snapshotLog().Contents(reading)
	if err != nil {
		return nil, err
	}
	s.markers, s.ends = published.Markers, published.Ends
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

// resumePartition returns a partition's totals as of its marker. If that belongs to an earlier state, they are all published again.
func resumePartition(published snapshotlog.Contents, state string, partition int32, in inputLog) (*resumedPartition, error) {
	m, found := published.Markers[partition]
	until, epoch := published.Until(partition), m.Epoch
	for _, page := range published.Pages[partition] {
		epoch = max(epoch, page.Epoch)
	}
	switch {
	case (!found || m.State != state) && in.start == 0: // every record can still be counted
		return &resumedPartition{position: store.Position{Epoch: epoch}}, nil
	case !found:
		return nil, unprovenError("it has no marker, and records have expired")
	case m.Grammar > behavior.Grammar:
		return nil, unprovenError("the totals were counted by a newer version")
	case m.NextOffset < in.start:
		return nil, unprovenError(fmt.Sprintf("%d records were deleted before their totals were published", in.start-m.NextOffset))
	case until > in.end:
		return nil, unprovenError(fmt.Sprintf("offset %d is beyond the log end offset %d", until, in.end))
	}
	r := &resumedPartition{position: store.Position{
		Epoch: epoch, First: m.FirstOffset, Next: m.NextOffset, Published: m.NextOffset, LeaderEpoch: m.LeaderEpoch,
		Pages: int64(m.Pages), Latest: m.Latest, Grammar: behavior.Grammar, Rejected: m.Rejected,
	}}
	if m.State != state {
		r.position.Published = m.FirstOffset
	}
	candidates := []int64{m.GrammarFrom}
	if m.Grammar == 0 { // the pages after an older version's marker are either its own, or the first ones after an upgrade
		candidates, r.position.LeaderEpoch = []int64{until, m.NextOffset}, -1
	}
	var err error
	for _, r.position.GrammarFrom = range candidates {
		if err = r.rollBack(m, published.Pages[partition], until, in); !errors.As(err, new(unprovenError)) {
			break
		}
	}
	return r, err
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
	if total != m.Total || len(r.pages) != m.Pages {
		return unprovenError(fmt.Sprintf("its %d pages add up to %+v, but the marker has %d pages and %+v", len(r.pages), total, m.Pages, m.Total))
	}
	return nil
}

// rebuildBuckets recounts the time buckets, which are not published, from the retained records. Expired visits are assumed to be
// no later than the first retained one.
func (r *resumedPartition) rebuildBuckets(in inputLog, keep Retention, now time.Time) error {
	p := &r.position
	r.series = []*series{newSeries(store.Minute, keep.Minutes, 0), newSeries(store.Quarter, keep.Quarters, 0), newSeries(store.Hour, keep.Hours, 0)}
	slots := make(map[string]uint32, len(r.pages))
	var missing, oldest int64
	for slot, page := range r.pages {
		slots[page.ID], missing = uint32(slot), missing+page.Sums.N
	}
	latest, from := cmp.Or(p.Latest, now.Add(maxFutureSkew).UnixMilli()), max(in.start, p.First)
	if r.advance(p.Latest); keep == (Retention{}) {
		from = p.Next
	}
	err := in.read(from, p.Next, func(record *fetch.Record) {
		visit, err := parserAt(record.Offset, p.GrammarFrom)(record.Value)
		slot, known := slots[string(visit.Page)]
		if err != nil || !known || record.Time < 0 {
			return
		}
		if missing--; record.Time > latest {
			return
		}
		if oldest = cmp.Or(oldest, record.Time); record.Time > p.Latest {
			r.advance(record.Time)
		}
		for _, s := range r.series { // a bucket cannot overflow, because the page's totals include it
			_, _, _ = s.add(bucket(record.Time, s.width.Duration().Milliseconds()), slot, behavior.SumsOf(visit))
		}
	})
	if missing > 0 {
		p.IncompleteUntil = cmp.Or(oldest, p.Latest, now.UnixMilli())
	}
	p.MinutesFrom, p.QuartersFrom, p.HoursFrom = r.series[0].from, r.series[1].from, r.series[2].from
	return err
}

func (r *resumedPartition) advance(latest int64) {
	r.position.Latest = latest
	for _, s := range r.series {
		s.advance(latest)
	}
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
