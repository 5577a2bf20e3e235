package restore

import (
	"cmp"
	"context"
	"math"
	"slices"
	"time"

	"weir/jobs/backup/archive"
)

// maxSkew is the difference between two clocks above which one of them counts as wrong.
const maxSkew = time.Minute

// window is the part of a log that was written between the checkpoints around a time.
//
// A checkpoint shows exactly which offsets existed, whatever their timestamps are. Only inside the window does the timestamp
// decide: a partition ends before its first later record, and a transaction counts only if its commit marker is not later.
type window struct {
	// At that time, no transaction was open before stable, the offsets before certain existed, and those from until did not.
	stable, certain, until []int64
	// at is that time, and latest is the highest timestamp that a correct clock can have produced, in Unix milliseconds.
	at, latest int64
	// previous and next are the checkpoints that start and end the window. Both can be nil.
	previous, next *archive.Checkpoint
}

// later reports whether a record or marker was written after the time. A timestamp from the future is no evidence of that.
func (w *window) later(partition int, offset, timestamp int64) bool {
	return offset >= archive.At(w.until, partition) || offset >= archive.At(w.certain, partition) && timestamp > w.at && timestamp <= w.latest
}

// window locates the view's time in the log of t, of which source is a copy.
func (v view) window(ctx context.Context, t, source *archive.Topic) (w window, err error) {
	if v.at.IsZero() || v.endedBefore(source) || !source.Live() && v.at.Equal(source.SeenAt) {
		return window{stable: source.Next, certain: source.Next, until: slices.Clone(source.Next)}, nil
	}
	w.at, w.latest, w.previous = v.at.UnixMilli(), math.MaxInt64, v.before
	end := source.Next
	if w.next, err = v.firstAfter(ctx, func(c *archive.Checkpoint) bool { return v.endOf(v.log(c, t)) != nil }); w.next != nil {
		end, w.latest = v.endOf(v.log(w.next, t)), w.next.Time.Add(maxSkew).UnixMilli()
	}
	before := cmp.Or(v.before.Find(t), new(archive.Topic))
	for i := range min(len(end), len(source.Next)) {
		stable := max(archive.At(before.End, i), archive.At(before.Next, i))
		w.stable, w.certain = append(w.stable, stable), append(w.certain, max(stable, archive.At(before.HighWatermarks, i)))
		w.until = append(w.until, min(end[i], source.Next[i]))
	}
	for _, g := range slices.Concat(source.Gaps, source.Overwritten, source.LostTombstones) {
		if p := int(g.Partition); p < len(w.until) && !g.WrittenAfter.Before(v.at) && g.From >= w.certain[p] && !v.clockChangedLater() {
			w.until[p] = min(w.until[p], g.From)
		}
	}
	return w, err
}

// seek returns the number of the first segment that can have a record of the window.
func (w *window) seek(ctx context.Context, a archive.Archive, t *archive.Topic) (int64, error) {
	return a.Seek(ctx, skipSegments(t, w.previous, w.stable), w.stable)
}

// skipSegments returns a generation without the segments that a checkpoint had, if they end before the offsets. Unlike a
// bisection, this reads none of them.
func skipSegments(t *archive.Topic, c *archive.Checkpoint, offsets []int64) *archive.Topic {
	rest := *t
	if was := c.Find(t); was != nil && t.Joined() == 0 && (archive.Progress{Next: offsets}).Reached(was.Next) {
		rest.FirstSegment = max(t.FirstSegment, was.NextSegment)
	}
	return &rest
}

// endOf returns offsets that a log had not passed at the view's time, or nil if this state of it does not show them.
func (v view) endOf(t *archive.Topic) []int64 {
	switch {
	case t == nil:
	case !t.ObservedAt.Before(v.at) && len(t.HighWatermarks) > 0:
		return t.HighWatermarks
	case !t.ObservedAt.Before(v.at) && !t.CompleteAt.Before(v.at):
		return t.Next
	}
	return nil
}

// point selects the records and group offsets of a topic at one time.
type point struct {
	source *archive.Topic
	archive.Observed
	// The records start at the offsets from, and end in the window. Without Since, they would start at retained.
	retained, from []int64
	window
	uncommitted uncommitted
	losses      []Loss
}

// point selects the records of a generation from source, which is a copy of the same log.
func (v view) point(ctx context.Context, t, source *archive.Topic, includeExpired bool) (p *point, err error) {
	p = &point{source: source, Observed: v.observed(t)}
	for !v.complete(p.source) && v.head.Successor(p.source) != nil { // it was superseded while a transaction was open
		p.source = v.head.Successor(p.source)
	}
	if p.window, err = v.window(ctx, t, p.source); err != nil {
		return nil, err
	}
	older := v.beforeSince(t)
	for i, until := range p.until {
		retained := max(0, archive.At(t.First, i))
		if includeExpired {
			retained = v.firstStored(t, i)
		} else {
			retained = max(retained, archive.At(p.Start, i))
		}
		from := max(retained, archive.At(older.End, i), archive.At(older.Next, i))
		p.retained, p.from, p.until[i] = append(p.retained, retained), append(p.from, from), max(from, until)
	}
	if p.source, err = v.withPredecessors(ctx, v.intactCopy(p), p.from); err != nil {
		return nil, err
	}
	p.source = skipSegments(p.source, v.since, p.from)
	if err := p.findUncommitted(ctx, v.archive); err != nil {
		return p, err
	}
	return p, v.checkRemovals(ctx, p)
}

// observed returns the last observation of a topic up to the view's time. A newer topic has only its first settings.
func (v view) observed(t *archive.Topic) archive.Observed {
	if before := v.before.Find(t); before != nil {
		return before.Observed
	}
	o := cmp.Or(v.after.Find(t), t).Observed
	o.Start, o.Groups = nil, nil
	if v.before != nil {
		o.CommitsFrom = cmp.Or(v.before.In(archive.Active, archive.OffsetsTopic), new(archive.Topic)).CommitsFrom
	}
	return o
}

func (p *point) findUncommitted(ctx context.Context, a archive.Archive) error {
	if (archive.Progress{Next: p.stable}).Reached(p.until) {
		return nil
	}
	first, err := p.seek(ctx, a, p.source)
	if err == nil {
		p.uncommitted, err = findUncommitted(ctx, a, p.source, first, p.window)
	}
	return p.damaged(err)
}
