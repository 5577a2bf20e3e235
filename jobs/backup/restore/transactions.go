package restore

import (
	"context"

	"weir/jobs/backup/archive"
	"weir/jobs/fetch"
)

type producerPartition struct {
	producer  int64
	partition int
}

// uncommitted holds the first offset of each transaction that was open at the time to restore. Omitting these transactions keeps
// the output of an exactly-once application consistent with its input offsets.
type uncommitted map[producerPartition]int64

// findUncommitted inspects the transactions in a window, starting at the segment first. If a damaged segment can have the marker of
// one, that transaction counts as committed, and the result comes with the segment's error.
func findUncommitted(ctx context.Context, a archive.Archive, t *archive.Topic, first int64, w window) (_ uncommitted, damage error) {
	open, damaged := uncommitted{}, 0
	for s, err := range a.Segments(ctx, t, first, t.NextSegment) {
		if archive.IsDamaged(err) && damaged < archive.MaxDamaged {
			if damaged++; len(open) > 0 {
				damage = err
			}
			clear(open)
			continue
		} else if err != nil {
			return nil, err
		}
		if open.track(s, w); s.Reached(w.until) {
			break
		}
	}
	return open, damage
}

// track adds the transactions that begin in a segment, and removes the ones that ended in time. The last stable offset can
// be inside a batch, because DeleteRecords advances it to the log start offset.
func (u uncommitted) track(s *archive.Segment, w window) {
	for p, batches := range s.Batches {
		for b := range fetch.Batches(batches) {
			key := producerPartition{b.Producer, p}
			switch _, open := u[key]; {
			case !b.Transactional || b.Last < archive.At(w.stable, p) || b.Offset >= archive.At(w.until, p):
			case b.Control && !w.later(p, b.Offset, b.MaxTime):
				delete(u, key)
			case !b.Control && !open:
				u[key] = b.Offset
			}
		}
	}
}

// has reports whether a batch belongs to one of these transactions, or to a later one of their producers.
func (u uncommitted) has(partition int, b fetch.Encoded) bool {
	start, open := u[producerPartition{b.Producer, partition}]
	return open && b.Transactional && b.Offset >= start
}

// remove deletes those batches from a segment.
func (u uncommitted) remove(s *archive.Segment) {
	for p := 0; len(u) > 0 && p < len(s.Batches); p++ {
		kept := s.Batches[p][:0]
		for b := range fetch.Batches(s.Batches[p]) {
			if !u.has(p, b) {
				kept = append(kept, b.Data...)
			}
		}
		s.Batches[p] = kept
	}
}
