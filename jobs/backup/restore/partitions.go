package restore

import (
	"cmp"
	"context"
	"slices"

	"weir/jobs/backup/archive"
	"weir/jobs/fetch"
)

// planPartitions omits the partitions that were added between the checkpoints around the time, unless a record or an offset
// commit shows that they existed by then. Kafka does not report when a partition was added.
func (t *Topic) planPartitions(ctx context.Context, v view, generation *archive.Topic) (err error) {
	p, before := t.point, v.before.Find(generation)
	if p.at == 0 || before == nil || len(before.Next) >= len(p.from) {
		return nil
	}
	known, all := len(before.Next), len(p.from)
	var existed bool
	if t.Action == Resume {
		existed = len(t.marker.positions) != known
	} else if existed, err = p.usesPartitionsFrom(ctx, v.archive, known); err != nil {
		return err
	}
	if !existed {
		p.retained, p.from, p.until = p.retained[:known], p.from[:known], p.until[:known]
		p.Groups = slices.DeleteFunc(p.Groups, func(o archive.GroupOffset) bool { return int(o.Partition) >= known })
	}
	t.note("the topic grew from %d to %d partitions between %s and %s; its records and commits up to --time need %d",
		known, all, FormatTime(v.before.Time), FormatTime(cmp.Or(p.next, v.head).Time), len(p.from))
	return nil
}

// usesPartitionsFrom reports whether a partition from the given one on can have a record or a group's offset at the point's time.
func (p *point) usesPartitionsFrom(ctx context.Context, a archive.Archive, partition int) (used bool, _ error) {
	used = slices.ContainsFunc(p.Groups, func(o archive.GroupOffset) bool { return int(o.Partition) >= partition })
	if used || slices.Max(p.until[partition:]) == 0 {
		return used, nil
	}
	first, err := p.seek(ctx, a, p.source)
	if err != nil {
		return false, err
	}
	var decoder fetch.Decoder
	for s, err := range a.Segments(ctx, p.source, first, p.source.NextSegment) {
		for i := partition; err == nil && i < min(len(s.Batches), len(p.until)); i++ {
			err = decoder.Each(s.Batches[i], func(r *fetch.Record, _ int16) error { used = used || !p.later(i, r.Offset, r.Time); return nil })
		}
		if archive.IsDamaged(err) { // the copy reports it
			return true, nil
		} else if err != nil || used || s.Reached(p.until) {
			return used, err
		}
	}
	return false, nil
}
