package restore

import (
	"context"
	"time"

	"weir/jobs/backup/archive"
	"weir/jobs/popularity/fetch"
)

type producerPartition struct {
	producer  int64
	partition int
}

// uncommitted holds the first offset of each transaction that was open at the time to restore. Omitting these transactions keeps
// the output of an exactly-once application consistent with its input offsets.
type uncommitted map[producerPartition]int64

// findUncommitted inspects the transactions that have records in [from, until), starting at the segment first.
func findUncommitted(ctx context.Context, a archive.Archive, t *archive.Topic, first int64, from, until []int64, at time.Time) (uncommitted, error) {
	open, late, damaged := uncommitted{}, uncommitted{}, 0
	for s, err := range a.Segments(ctx, t, first, t.NextSegment) {
		if archive.IsDamaged(err) && damaged < archive.MaxDamaged { // the restore reports it
			damaged++
			clear(open)
			continue
		} else if err != nil {
			return nil, err
		}
		for p, batches := range s.Batches {
			for b := range fetch.Batches(batches) {
				key := producerPartition{b.Producer, p}
				start, isOpen := open[key]
				switch _, isLate := late[key]; {
				case !b.Transactional || isLate:
				case b.Control:
					if delete(open, key); isOpen && b.MaxTime > at.UnixMilli() {
						late[key] = start
					}
				case !isOpen && b.Offset >= archive.At(from, p) && b.Offset < archive.At(until, p):
					open[key] = b.Offset
				}
			}
		}
		if len(open) == 0 && s.Reached(until) {
			break
		}
	}
	return late, nil
}

// remove deletes the batches of these and all later transactions of their producers from a segment.
func (u uncommitted) remove(s *archive.Segment) {
	for p := 0; len(u) > 0 && p < len(s.Batches); p++ {
		kept := s.Batches[p][:0]
		for b := range fetch.Batches(s.Batches[p]) {
			if start, late := u[producerPartition{b.Producer, p}]; !late || !b.Transactional || b.Offset < start {
				kept = append(kept, b.Data...)
			}
		}
		s.Batches[p] = kept
	}
}
