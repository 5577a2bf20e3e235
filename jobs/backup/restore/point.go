package restore

import (
	"cmp"
	"context"
	"fmt"
	"maps"
	"slices"
	"time"

	"weir/jobs/backup/archive"
	"weir/jobs/popularity/fetch"
)

// view is a backup as one checkpoint describes it, with the checkpoints around the time to restore.
type view struct {
	archive             archive.Archive
	head, before, after *archive.Checkpoint
	// at is zero for the newest data.
	at time.Time
}

func newView(ctx context.Context, a archive.Archive, head *archive.Checkpoint, at time.Time) (v view, err error) {
	v = view{archive: a, head: head, before: head, at: at}
	if !at.IsZero() && at.Before(head.Time) {
		v.before, v.after, err = a.Around(ctx, head, at)
	}
	return v, err
}

// generations returns the generations that have been the active copy of a topic, oldest first.
func (v view) generations(name string) []*archive.Topic {
	return slices.DeleteFunc(slices.Clone(v.head.Topics), func(t *archive.Topic) bool {
		return t.Name != name || t.State == archive.Recopying || t.State == archive.Abandoned
	})
}

// generation returns the copy of a topic that was active at the view's time, or otherwise its oldest one. It can be nil.
func (v view) generation(name string) (found *archive.Topic) {
	for _, t := range v.generations(name) {
		if found == nil || v.at.IsZero() || t.Since.Before(v.at) {
			found = t
		}
	}
	return found
}

// endedBefore reports whether a generation had stopped receiving records by the view's time.
func (v view) endedBefore(t *archive.Topic) bool {
	return !t.Live() && t.State != archive.Superseded && (v.at.IsZero() || v.at.After(t.SeenAt))
}

// point selects the records and group offsets of a topic at one time.
//
// A checkpoint shows exactly which offsets existed, whatever their timestamps are. Only between two checkpoints does the timestamp
// decide: a partition ends before its first later record, so the result is always a contiguous part of the log.
type point struct {
	source *archive.Topic
	archive.Observed
	// The offsets [from, certain) are restored, and [certain, until) depending on their timestamps.
	from, certain, until []int64
	at                   time.Time
	warnings             []string
}

func (p *point) warn(format string, args ...any) {
	p.warnings = append(p.warnings, fmt.Sprintf(format, args...))
}

func (v view) point(ctx context.Context, t *archive.Topic, includeExpired bool) (*point, error) {
	before, after := v.before.Find(t), v.after.Find(t)
	p := &point{source: t, Observed: cmp.Or(before, after, t).Observed, at: v.at}
	if before == nil {
		p.Start, p.End, p.Groups = nil, nil, nil
		if commits := v.before.In(archive.Active, archive.OffsetsTopic); commits != nil {
			p.CommitsFrom = commits.CommitsFrom
		}
	}
	observedAfter := after != nil && !after.ObservedAt.Before(v.at)
	partitions := len(t.Next)
	if observedAfter {
		partitions = min(partitions, len(after.End))
	}
	for i := range partitions {
		from, certain, until := t.First[i], archive.At(p.End, i), t.Next[i]
		switch {
		case v.at.IsZero():
			certain = until
		case before != nil && v.before.Time.Equal(v.at):
			until = min(until, max(certain, archive.At(before.Next, i)))
			certain = until
		case observedAfter:
			until = min(until, after.End[i])
		}
		if !includeExpired {
			from = max(from, archive.At(p.Start, i))
		}
		p.from, p.certain, p.until = append(p.from, from), append(p.certain, certain), append(p.until, max(from, until))
	}
	v.addWarnings(p)
	err := v.replayCommits(ctx, p)
	p.source = v.intactCopy(p)
	return p, err
}

// intactCopy returns a later generation instead of a damaged one, if it has the same records.
func (v view) intactCopy(p *point) *archive.Topic {
	t := p.source
	for _, next := range v.generations(t.Name) {
		if next.Generation <= t.Generation {
			continue
		} else if !t.Damaged || t.State != archive.Superseded || t.Compacted() || len(next.Gaps) > 0 || !(archive.Progress{Next: p.from}).Reached(next.First) {
			break
		}
		t = next
	}
	return t
}

// FormatTime formats a time with the precision that identifies a checkpoint.
func FormatTime(t time.Time) string { return t.UTC().Format("2006-01-02T15:04:05.000Z") }

func (v view) addWarnings(p *point) {
	t := p.source
	if v.endedBefore(t) {
		p.warn("the topic was %s after %s, so it is restored as it was then", t.State, FormatTime(t.SeenAt))
	}
	switch wanted := cmp.Or(v.at, t.ObservedAt); {
	case t.CompleteAt.IsZero():
		p.warn("the first copy of the topic has not completed, so newer records are missing")
	case t.CompleteAt.Before(wanted) && (t.Live() || t.CompleteAt.Before(t.SeenAt)):
		p.warn("the backup is complete only up to %s, so later records can be missing", FormatTime(t.CompleteAt))
	}
	if v.before == nil || !v.at.IsZero() && v.after.Find(t) == nil && v.before.Find(t) == nil {
		p.warn("no checkpoint has the topic at that time, so only timestamps select the records, and group offsets and overwritten values can be missing")
	}
	for _, g := range t.Gaps {
		if g.Until > archive.At(p.from, int(g.Partition)) && g.From < archive.At(p.until, int(g.Partition)) {
			p.warn("the backup has a gap at %s", g)
		}
	}
	for _, earlier := range v.generations(t.Name) {
		if v.at.IsZero() && earlier != t && earlier.State != archive.Superseded {
			p.warn("an earlier log of this topic was %s; to restore that one instead, pass --time %s", earlier.State, FormatTime(earlier.SeenAt))
		}
	}
}

// replayCommits advances the group offsets from the checkpoint to the exact time.
func (v view) replayCommits(ctx context.Context, p *point) error {
	log := v.head.In(archive.Active, archive.OffsetsTopic)
	if log == nil {
		return nil
	}
	r, after := newReplay(p, v.at), v.after
	if v.endedBefore(p.source) { // later commits belong to a new topic with the same name
		var err error
		r.until = p.source.SeenAt
		if _, after, err = v.archive.Around(ctx, v.head, r.until); err != nil {
			return err
		}
	}
	var decoder fetch.Decoder
	end, damaged := after.Find(log), 0
	for s, err := range v.archive.Segments(ctx, log, max(log.FirstSegment, p.CommitsFrom), log.NextSegment) {
		if archive.IsDamaged(err) && damaged < archive.MaxDamaged {
			if damaged++; damaged == 1 {
				p.warn("%v; groups may repeat the records since the previous checkpoint", err)
			}
			continue
		}
		r.passed = false
		for i := 0; err == nil && i < len(s.Batches); i++ {
			err = decoder.Each(s.Batches[i], r.apply)
		}
		if err != nil {
			return err
		} else if end != nil && s.Number >= end.NextSegment && s.Reached(end.End) && r.passed {
			break
		}
	}
	p.Groups = slices.DeleteFunc(slices.Collect(maps.Values(r.offsets)), func(o archive.GroupOffset) bool {
		return o.Offset < 0 || int(o.Partition) >= len(p.from)
	})
	return nil
}

type groupPartition struct {
	group     string
	partition int32
}

// replay applies the commits for one topic.
type replay struct {
	topic            string
	until            time.Time
	initial, offsets map[groupPartition]archive.GroupOffset
	// passed is true if a commit was later than until.
	passed bool
}

func newReplay(p *point, until time.Time) *replay {
	initial := map[groupPartition]archive.GroupOffset{}
	for _, o := range p.Groups {
		initial[groupPartition{o.Group, o.Partition}] = o
	}
	return &replay{topic: p.source.Name, until: until, initial: initial, offsets: maps.Clone(initial)}
}

func (r *replay) apply(record *fetch.Record, _ int16) (err error) {
	key, ok := archive.CommitKey(record)
	at := groupPartition{key.Group, key.Partition}
	initial, known := r.initial[at]
	switch {
	case !r.until.IsZero() && record.Time > r.until.UnixMilli():
		r.passed = true
	case !ok || key.Topic != r.topic:
	case record.Value != nil:
		r.offsets[at], err = archive.CommitValue(key, record)
	case known: // with a clock skew, the tombstone can come from the very deletion that is being undone
		r.offsets[at] = initial
	default:
		delete(r.offsets, at)
	}
	return err
}
