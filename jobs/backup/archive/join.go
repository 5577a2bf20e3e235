package archive

import (
	"context"
	"errors"
	"slices"

	"weir/jobs/backup/store"
	"weir/jobs/fetch"
)

// join holds the parts of a log that [Archive.Join] has combined.
type join struct{ earlier, later *Topic }

// Successor returns the copy of the same log that has superseded a generation, or nil.
func (c *Checkpoint) Successor(t *Topic) *Topic {
	return c.find(func(next *Topic) bool {
		return t.State == Superseded && next.ID == t.ID && next.Generation > t.Generation && next.State != Recopying && next.State != Abandoned
	})
}

// Redundant returns the number from which the segments of a generation have only offsets that its successor also covers.
func (a Archive) Redundant(ctx context.Context, t, successor *Topic) (int64, error) {
	if (Progress{Next: t.First}).Reached(successor.First) {
		return t.FirstSegment, nil
	}
	_, next, err := a.SearchSegments(ctx, t, func(s *Segment) bool { return !s.Reached(successor.First) })
	if errors.Is(err, store.ErrArchived) { // those segments count as needed, so their reader reports the error
		err = nil
	}
	if next == nil {
		return t.NextSegment, err
	}
	return next.Number + 1, err
}

// Join returns a generation that begins with the records which only its predecessor has, because Kafka deleted them before the
// second copy. Their segments precede later.FirstSegment, so the numbers can be negative. The result is only for reading.
//
// The predecessor must not be compacted, because the tombstones for its records can be missing from the second copy.
func (a Archive) Join(ctx context.Context, earlier, later *Topic) (_ *Topic, err error) {
	t, needed := *later, *earlier
	if needed.NextSegment, err = a.Redundant(ctx, earlier, later); err != nil {
		return nil, err
	}
	t.join, t.FirstSegment = &join{&needed, later}, later.FirstSegment-(needed.NextSegment-needed.FirstSegment)
	t.First, t.Damaged = slices.Clone(later.First), earlier.Damaged || later.Damaged
	t.Gaps, t.Overwritten = slices.Concat(earlier.Gaps, later.Gaps), slices.Concat(earlier.Overwritten, later.Overwritten)
	t.LostTombstones = slices.Concat(earlier.LostTombstones, later.LostTombstones)
	for p, first := range later.First[:min(len(later.First), len(earlier.First))] {
		if t.First[p] = min(first, earlier.First[p]); earlier.Next[p] < first {
			t.Gaps = append(t.Gaps, Gap{Partition: int32(p), From: earlier.Next[p], Until: first})
		}
	}
	t.Bytes += int64(float64(t.Offsets()-later.Offsets()) * earlier.RecordBytes())
	return &t, nil
}

// Joined returns the number of segments that come from earlier generations.
func (t *Topic) Joined() int64 {
	if t.join == nil {
		return 0
	}
	return t.join.earlier.NextSegment - t.join.earlier.FirstSegment
}

// Key returns the key of a segment.
func (t *Topic) Key(n int64) string {
	if t.join == nil {
		return Key(t.Sequence(), n)
	}
	part, n := t.join.locate(n)
	return part.Key(n)
}

// locate returns the part that has a segment, and its number in that part.
func (j *join) locate(n int64) (*Topic, int64) {
	if n < j.later.FirstSegment {
		return j.earlier, j.earlier.NextSegment - (j.later.FirstSegment - n)
	}
	return j.later, n
}

// segment omits the batches that belong to the other part, so that the offsets increase from one segment to the next.
func (j *join) segment(ctx context.Context, a Archive, n int64) (*Segment, error) {
	part, number := j.locate(n)
	s, err := a.Segment(ctx, part, number)
	if s.Number = n; err != nil {
		return s, err
	}
	for p, batches := range s.Batches {
		first := max(0, At(j.later.First, p))
		if s.Batches[p] = batches[:0]; part == j.earlier {
			s.Next[p] = min(s.Next[p], first)
		} else {
			s.Next[p] = max(s.Next[p], first)
		}
		for b := range fetch.Batches(batches) {
			if part == j.earlier && b.Offset < first || part == j.later && b.Last >= first {
				s.Batches[p] = append(s.Batches[p], b.Data...)
			}
		}
	}
	return s, nil
}
