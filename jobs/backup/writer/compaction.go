package writer

import (
	"slices"
	"strconv"
	"time"

	"weir/jobs/backup/archive"
)

// stallIntervals is the number of intervals without a fetch after which a first copy counts as stalled.
const stallIntervals = 10

// recordCompaction records that a fetch found offsets without records. The cleaner never passes the last stable offset, so the
// records that replaced them are also in the range.
func (w *Writer) recordCompaction(t *archive.Topic, p *partition, missed archive.Gap) {
	t.Overwritten = mergeGap(t.Overwritten, missed)
	known := slices.ContainsFunc(t.LostTombstones, func(g archive.Gap) bool { return g.Partition == missed.Partition })
	hasValues := missed.From > max(0, t.First[missed.Partition])
	if !known && hasValues && t.Name != archive.OffsetsTopic && w.tombstonesCanExpire(t, p) {
		t.LostTombstones = append(t.LostTombstones, missed)
	}
}

// tombstonesCanExpire reports whether a partition lags by more than delete.retention.ms. During a first copy only a stall counts,
// or a low value would cause one copy after another.
func (w *Writer) tombstonesCanExpire(t *archive.Topic, p *partition) bool {
	millis, _ := strconv.ParseInt(t.Setting("delete.retention.ms"), 10, 64) // an unknown value counts as 0
	exceeds := func(since time.Time) bool { return w.now().Sub(since).Milliseconds() >= millis }
	if p.completeAt.IsZero() {
		return exceeds(p.fetchedAt) && w.now().Sub(p.fetchedAt) > stallIntervals*w.Interval
	}
	return exceeds(p.completeAt)
}
