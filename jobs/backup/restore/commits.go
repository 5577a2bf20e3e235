package restore

import (
	"cmp"
	"context"
	"maps"
	"slices"
	"time"

	"weir/jobs/backup/archive"
	"weir/jobs/popularity/fetch"
)

// replayCommits advances the group offsets from the checkpoint to the exact time.
func (v view) replayCommits(ctx context.Context, p *point) error {
	log := v.head.In(archive.Active, archive.OffsetsTopic)
	if log == nil {
		return nil
	}
	if log.CompleteAt.Before(p.ObservedAt) { // its last commits would be older than the checkpoint's offsets
		p.warn("the copy of the offset commits lags, so groups continue where they were at the previous checkpoint")
		return nil
	}
	r, after := newReplay(p, v.at), v.after
	if v.endedBefore(p.source) { // later commits belong to a new topic with the same name
		var err error
		r.until = p.source.SeenAt
		if _, after, err = around(ctx, v.archive, v.head, r.until); err != nil {
			return err
		}
	}
	var decoder fetch.Decoder
	end, damaged, first := after.Find(log), 0, max(log.FirstSegment, p.CommitsFrom)
	var late uncommitted
	if !r.until.IsZero() {
		var err error
		if late, err = findUncommitted(ctx, v.archive, log, first, nil, cmp.Or(end, log).End, r.until); err != nil {
			return err
		}
	}
	for s, err := range v.archive.Segments(ctx, log, first, log.NextSegment) {
		if archive.IsDamaged(err) && damaged < archive.MaxDamaged {
			if damaged++; damaged == 1 {
				p.warn("%v; groups may repeat the records since the previous checkpoint", err)
			}
			continue
		}
		late.remove(s)
		for i := 0; err == nil && i < len(s.Batches); i++ {
			err = decoder.Each(s.Batches[i], r.apply)
		}
		if err != nil {
			return err
		} else if end != nil && s.Number >= end.NextSegment && s.Reached(end.End) && !end.ObservedAt.Before(r.until) {
			break
		}
	}
	p.Groups = slices.Collect(maps.Values(r.offsets))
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
