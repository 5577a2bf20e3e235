package writer

import (
	"slices"
	"strconv"
	"time"

	"weir/jobs/backup/archive"
	"weir/jobs/backup/client"
	"weir/jobs/fetch"
)

// stallIntervals is the number of intervals without a fetch after which a first copy counts as stalled.
const stallIntervals = 10

// recordCompaction records that a fetch found offsets without records. The cleaner never passes the last stable offset, so the
// records that replaced them are also in the range.
func (w *Writer) recordCompaction(t *archive.Topic, r *client.Read, raw fetch.Raw) {
	p := &w.buffer(t).partitions[r.Partition]
	missed := archive.Gap{
		Partition: r.Partition, From: w.firstRemoved(raw), Until: max(raw.Next, r.Response.LastStableOffset),
		WrittenAfter: p.completeAt, HighWatermark: max(raw.Next, r.Response.HighWatermark),
	}
	t.Overwritten = mergeGap(t.Overwritten, missed)
	known := slices.ContainsFunc(t.LostTombstones, func(g archive.Gap) bool { return g.Partition == missed.Partition })
	hasValues := r.Offset > max(0, t.First[missed.Partition])
	if !known && hasValues && t.Name != archive.OffsetsTopic && w.tombstonesCanExpire(t, p) {
		t.LostTombstones = append(t.LostTombstones, missed)
	}
}

// firstRemoved returns the first offset of a fetch that has no record.
func (w *Writer) firstRemoved(raw fetch.Raw) int64 {
	next := raw.Intact
	for _, data := range raw.Batches {
		for b := range fetch.Batches(data) {
			if b.Offset != raw.Intact {
				continue
			}
			for records, _, _ := w.decoder.Next(data); records.Next() && records.Record.Offset == next; { // an error only widens the range
				next++
			}
		}
	}
	return next
}

// tombstonesCanExpire reports whether a partition lags by more than delete.retention.ms. While a first copy is catching up, only a
// stall counts, or a low value would cause one copy after another.
func (w *Writer) tombstonesCanExpire(t *archive.Topic, p *partition) bool {
	millis, _ := strconv.ParseInt(t.Setting("delete.retention.ms"), 10, 64) // an unknown value counts as 0
	exceeds := func(since time.Time) bool { return w.now().Sub(since).Milliseconds() >= millis }
	switch {
	case !p.completeAt.IsZero():
		return exceeds(p.completeAt)
	case p.catchingUp:
		return exceeds(p.fetchedAt) && w.now().Sub(p.fetchedAt) > stallIntervals*w.Interval
	}
	return exceeds(t.Since) // the first copy has waited for a transaction, or was restarted
}
