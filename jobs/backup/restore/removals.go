package restore

import (
	"context"
	"slices"

	"weir/jobs/backup/archive"
	"weir/jobs/fetch"
)

// checkRemovals verifies that Kafka removed none of the point's records before they were copied.
func (v view) checkRemovals(ctx context.Context, p *point) error {
	t, gaps := p.source, slices.Clone(p.source.Gaps)
	for i, from := range p.from {
		if first := archive.At(t.First, i); first > from {
			gaps = append(gaps, archive.Gap{Partition: int32(i), From: from, Until: first})
		}
	}
	c, err := p.locate(ctx, v.archive, t, p.uncommitted, slices.Concat(gaps, t.LostTombstones), p.from)
	for _, g := range gaps {
		if overlaps(p.from, c.high)(g) {
			p.lose(permanent, otherTime, "the backup has a gap at %s", g)
		}
	}
	if slices.ContainsFunc(t.LostTombstones, overlaps(p.from, c.high)) {
		p.lose(whileLive(t), otherTime+", before the backup fell behind or after it copied the topic again", "tombstones can have expired before they were copied, so deleted keys can return")
	} else if p.overwritten(t, c) || v.laggedUnrecorded(t) {
		p.lose(permanent, otherTime, "the backup was behind at that time, and compaction can have removed values before they were copied")
	}
	return err
}

func overlaps(from, until []int64) func(archive.Gap) bool {
	return func(g archive.Gap) bool {
		return g.Until > archive.At(from, int(g.Partition)) && g.From < archive.At(until, int(g.Partition))
	}
}

// overwritten reports whether compaction removed a record that can have been current at the window's time. That needs a later
// write, of the key or of a transaction's marker, before the copy noticed the removal.
func (w *window) overwritten(t *archive.Topic, c cut) bool {
	return w.at != 0 && slices.ContainsFunc(t.Overwritten, func(g archive.Gap) bool {
		return overlaps(w.stable, c.high)(g) && (g.HighWatermark == 0 || g.HighWatermark > archive.At(c.low, int(g.Partition)))
	})
}

// laggedUnrecorded reports whether an earlier release, which did not record compaction, was stopped or lagging at the view's time.
func (v view) laggedUnrecorded(t *archive.Topic) bool {
	after := v.after.Find(t)
	return v.before != nil && after != nil && after.Live() && after.Compacted() && after.HighWatermarks == nil && !after.ObservedAt.IsZero() &&
		(v.at.After(v.before.LeaseUntil) || after.CompleteAt.Before(v.before.Time))
}

// cut bounds the end of each partition at the window's time. The offsets before low were written by then, and those from high
// later. The offsets in between are missing or aborted, so they have no timestamp.
type cut struct{ low, high []int64 }

// locate narrows the window by its timestamps. It reads nothing unless that can clear a range of t.Overwritten, or one of the gaps
// after the offsets from.
func (w *window) locate(ctx context.Context, a archive.Archive, t *archive.Topic, open uncommitted, gaps []archive.Gap, from []int64) (cut, error) {
	c, whole := cut{slices.Clone(w.certain), slices.Clone(w.until)}, cut{w.certain, w.until}
	if w.at == 0 || !w.overwritten(t, whole) && !slices.ContainsFunc(gaps, overlaps(from, w.until)) {
		return whole, nil
	}
	first, err := w.seek(ctx, a, t)
	if err != nil {
		return whole, err
	}
	var decoder fetch.Decoder
	passed, ended := make([]bool, len(w.until)), make([]bool, len(w.until))
	visit := func(p int, offset, timestamp int64, restorable bool) {
		if w.later(p, offset, timestamp) {
			c.high[p], passed[p], ended[p] = min(c.high[p], offset), true, ended[p] || restorable
		} else if !passed[p] {
			c.low[p] = max(c.low[p], offset+1)
		} else if restorable && !ended[p] { // the copy continues past a later marker, whose clock is then no evidence
			c.high[p] = w.until[p]
		}
	}
	for s, err := range a.Segments(ctx, t, first, t.NextSegment) {
		for p, batches := range s.Batches[:min(len(s.Batches), len(w.until))] {
			for b := range fetch.Batches(batches) {
				if b.Control {
					visit(p, b.Offset, b.MaxTime, false)
				} else if err == nil && !ended[p] {
					err = decoder.Each(b.Data, func(r *fetch.Record, _ int16) error { visit(p, r.Offset, r.Time, !open.has(p, b)); return nil })
				}
			}
		}
		if archive.IsDamaged(err) { // the copy reports it
			return whole, nil
		} else if err != nil || s.Reached(w.until) {
			return c, err
		}
	}
	return c, nil
}

// laterCopy returns the point in the generation that superseded its source, if only that one has all of its records. Otherwise it
// returns p.
func (v view) laterCopy(ctx context.Context, t *archive.Topic, p *point, includeExpired bool) (*point, error) {
	next := v.head.Successor(p.source)
	if next == nil || next.Damaged || len(p.losses) == 0 {
		return p, nil
	}
	if began, err := v.archive.Checkpoint(ctx, next.Generation); err != nil || began.SteadyTime.IsZero() {
		return p, context.Cause(ctx) // an earlier release did not record what the copy lacks
	}
	other, err := v.point(ctx, t, next, includeExpired)
	if err != nil || len(other.losses) > 0 || !v.complete(other.source) {
		return p, context.Cause(ctx)
	}
	return other, nil
}
