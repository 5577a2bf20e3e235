package writer

import (
	"context"
	"slices"

	"weir/jobs/backup/archive"
)

// The limits for reading back random segments after a checkpoint. With the default interval, they allow 6 GB a day.
const (
	scrubBytes    = 2 << 20
	scrubSegments = 4
)

func (w *Writer) scrub(ctx context.Context) error {
	w.scrubCredit = min(w.scrubCredit+scrubBytes, scrubBytes)
	topics := slices.DeleteFunc(slices.Clone(w.state.Topics), func(t *archive.Topic) bool { return t.Damaged || t.FirstSegment == t.NextSegment })
	for i := 0; i < scrubSegments && len(topics) > 0 && w.scrubCredit > 0; i++ {
		t := topics[w.Rand.IntN(len(topics))]
		if err := w.Check(ctx, t.Sequence(), t.FirstSegment+w.Rand.Int64N(t.NextSegment-t.FirstSegment)); err != nil {
			return err
		}
	}
	return nil
}

// Check reads a segment back, and has its topic copied again if it is damaged. It ignores a segment that is not part of the backup.
// It must be called directly after a checkpoint, when no upload is running.
func (w *Writer) Check(ctx context.Context, sequence string, n int64) error {
	for _, t := range w.state.Topics {
		if t.Sequence() != sequence || n < t.FirstSegment || n >= t.NextSegment {
			continue
		}
		s, err := w.archive.Segment(ctx, t, n)
		if w.scrubCredit -= s.Size; !archive.IsDamaged(err) {
			return err
		}
		w.damaged(t, n, err)
	}
	return nil
}

func (w *Writer) damaged(t *archive.Topic, segment int64, err error) {
	if was := t.DamagedSegment; was == nil || segment < *was || *was < t.FirstSegment {
		t.DamagedSegment = &segment
	}
	if !t.Damaged {
		t.Damaged = true
		w.incident("%v", err)
	}
}
