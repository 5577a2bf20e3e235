package archive

import (
	"context"
	"errors"
	"iter"
	"slices"

	"weir/jobs/fetch"
)

// Segment holds consecutive record batches from the partitions of one generation.
type Segment struct {
	// Progress includes the segment's batches.
	Progress
	// Sizes holds the number of bytes that each partition has in the payload, and Batches holds those bytes.
	Sizes   []int    `json:"sizes"`
	Batches [][]byte `json:"-"`
	Number  int64    `json:"-"`
	// Size is the size of the payload.
	Size int64 `json:"-"`
}

func (s *Segment) split(payload []byte) error {
	invalid := errors.New("invalid segment index")
	if !s.valid() || len(s.Sizes) != len(s.Next) {
		return invalid
	}
	s.Size = int64(len(payload))
	for _, size := range s.Sizes {
		if size < 0 || size > len(payload) {
			return invalid
		}
		s.Batches, payload = append(s.Batches, payload[:size]), payload[size:]
	}
	if len(payload) > 0 {
		return invalid
	}
	return nil
}

// Segment reads a segment. Its Number is set even if there is an error.
func (a Archive) Segment(ctx context.Context, t *Topic, n int64) (*Segment, error) {
	if t.join != nil {
		return t.join.segment(ctx, a, n)
	}
	s := &Segment{Number: n}
	return s, a.read(ctx, t.Key(n), s, s.split)
}

// Segments are read ahead up to both of these limits. The size is estimated from the previous segment.
const (
	maxReadAhead      = 8
	maxReadAheadBytes = 32 << 20
)

// Segments reads the segments [from, until) in order. It continues after an error.
func (a Archive) Segments(ctx context.Context, t *Topic, from, until int64) iter.Seq2[*Segment, error] {
	type result struct {
		segment *Segment
		err     error
	}
	return func(yield func(*Segment, error) bool) {
		ctx, cancel := context.WithCancel(ctx)
		defer cancel()
		var queue []chan result
		next := from
		fill := func(depth int64) {
			for ; next < until && int64(len(queue)) < depth; next++ {
				done, n := make(chan result, 1), next
				queue = append(queue, done)
				go func() { s, err := a.Segment(ctx, t, n); done <- result{s, err} }()
			}
		}
		for fill(1); len(queue) > 0; {
			r := <-queue[0]
			queue = queue[1:]
			fill(max(1, min(maxReadAhead, maxReadAheadBytes/(r.segment.Size+1))))
			if !yield(r.segment, r.err) {
				return
			}
		}
	}
}

// Before returns the last segment whose records are all before the given offsets of their partitions, or nil.
func (a Archive) Before(ctx context.Context, t *Topic, offsets []int64) (*Segment, error) {
	last, _, err := a.SearchSegments(ctx, t, func(s *Segment) bool { return Progress{Next: offsets}.Reached(s.Next) })
	return last, err
}

// SearchSegments is like [Archive.Search] for the segments of a generation.
func (a Archive) SearchSegments(ctx context.Context, t *Topic, early func(*Segment) bool) (last, next *Segment, _ error) {
	return search(t.FirstSegment, t.NextSegment, func(n int64) (*Segment, error) { return a.Segment(ctx, t, n) }, early)
}

// Seek returns the number of the first segment that can have one of the offsets, or a later offset. The segments before it need
// not be readable.
func (a Archive) Seek(ctx context.Context, t *Topic, offsets []int64) (int64, error) {
	skipped := Progress{Next: offsets}
	if skipped.Reached(t.Next) {
		return t.NextSegment, nil
	}
	switch last, next, err := a.SearchSegments(ctx, t, func(s *Segment) bool { return skipped.Reached(s.Next) }); {
	case next != nil && skipped.Reached(next.First()):
		return next.Number, nil
	case last == nil:
		return t.FirstSegment, err
	default:
		return last.Number + 1, nil
	}
}

// First returns the offset of each partition's first batch, or its next offset if the segment has none.
func (s *Segment) First() []int64 {
	first := slices.Clone(s.Next)
	for p, batches := range s.Batches {
		for b := range fetch.Batches(batches) {
			first[p] = b.Offset
			break
		}
	}
	return first
}

// Reached reports whether the progress has reached the given offsets in all partitions.
func (p Progress) Reached(offsets []int64) bool {
	for i, offset := range offsets {
		if At(p.Next, i) < offset {
			return false
		}
	}
	return true
}

// At returns the offset of a partition, or 0 if the partition did not exist yet.
func At(offsets []int64, partition int) int64 {
	if partition < len(offsets) {
		return offsets[partition]
	}
	return 0
}
