package restore

import (
	"cmp"
	"context"
	"maps"
	"slices"
	"time"

	"weir/jobs/backup/archive"
	"weir/jobs/fetch"
)

const withoutGroups = "choose another --time, or add --no-groups"

// replayCommits advances the group offsets from the checkpoint to the exact time.
func (v view) replayCommits(ctx context.Context, p *point) (err error) {
	log, exact := v.generation(archive.OffsetsTopic), !v.at.IsZero() && !v.endedBefore(p.source)
	hasGroups := len(p.Groups)+len(p.source.Groups) > 0
	if log == nil {
		if exact && hasGroups {
			p.lose(permanent, "omit --time, or add --no-groups", "the backup has no offset commits, because it cannot read %s", archive.OffsetsTopic)
		}
		return nil
	}
	if exact && !v.complete(log) {
		p.lose(whileLive(log), withoutGroups, "the offset commits are stored only up to %s", FormatTime(cmp.Or(log.CompleteAt, log.Since)))
	}
	if log.CompleteAt.Before(p.ObservedAt) { // its last commits would be older than the checkpoint's offsets
		return nil
	}
	if v.endedBefore(p.source) { // later commits belong to a new topic with the same name
		if v, err = newView(ctx, v.archive, v.head, p.source.SeenAt, time.Time{}); err != nil {
			return err
		}
	}
	w, err := v.window(ctx, log, log)
	if err != nil {
		return err
	}
	c, err := w.locate(ctx, v.archive, log, nil, nil, nil)
	if err != nil {
		return err
	}
	r, first := newReplay(p, w), log.FirstSegment
	if p.ObservedAt.After(log.Since) { // otherwise CommitsFrom refers to an earlier generation
		first = max(first, p.CommitsFrom)
	}
	err = r.run(ctx, v.archive, log, first)
	if p.Groups = slices.Collect(maps.Values(r.offsets)); exact && w.overwritten(log, c) && (hasGroups || len(p.Groups) > 0) {
		p.lose(permanent, withoutGroups, "Kafka compacted the offset commits of that time before they were copied, so groups can repeat records")
	}
	return p.damaged(err)
}

// run applies the segments from number first on. It continues after a damaged one, and returns its error.
func (r *replay) run(ctx context.Context, a archive.Archive, log *archive.Topic, first int64) error {
	late, damage := findUncommitted(ctx, a, log, first, r.window)
	if damage != nil && !archive.IsDamaged(damage) {
		return damage
	}
	var decoder fetch.Decoder
	damaged := 0
	for s, err := range a.Segments(ctx, log, first, log.NextSegment) {
		if archive.IsDamaged(err) && damaged < archive.MaxDamaged {
			damage, damaged = err, damaged+1
			continue
		}
		late.remove(s)
		for i := 0; err == nil && i < len(s.Batches); i++ {
			err = decoder.Each(s.Batches[i], func(record *fetch.Record, _ int16) error { return r.apply(i, record) })
		}
		if err != nil || s.Reached(r.until) {
			return cmp.Or(err, damage)
		}
	}
	return damage
}

type groupPartition struct {
	group     string
	partition int32
}

// replay applies the commits for one topic.
type replay struct {
	topic string
	window
	initial, offsets map[groupPartition]archive.GroupOffset
}

func newReplay(p *point, w window) *replay {
	initial := map[groupPartition]archive.GroupOffset{}
	for _, o := range p.Groups {
		initial[groupPartition{o.Group, o.Partition}] = o
	}
	return &replay{topic: p.source.Name, window: w, initial: initial, offsets: maps.Clone(initial)}
}

func (r *replay) apply(partition int, record *fetch.Record) (err error) {
	key, ok := archive.CommitKey(record)
	at := groupPartition{key.Group, key.Partition}
	initial, known := r.initial[at]
	switch {
	case r.later(partition, record.Offset, record.Time):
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
