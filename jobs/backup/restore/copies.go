package restore

import (
	"context"
	"slices"

	"weir/jobs/backup/archive"
)

// predecessor returns the generation that t has superseded, if the two can be joined. Otherwise it returns nil.
func (v view) predecessor(t *archive.Topic) *archive.Topic {
	for _, earlier := range v.generations(t.Name) {
		if next := v.head.Successor(earlier); next != nil && next.Generation == t.Generation && !earlier.Compacted() && !v.unjoined {
			return earlier
		}
	}
	return nil
}

// firstStored returns the first offset of a partition in a generation or its predecessors.
func (v view) firstStored(t *archive.Topic, partition int) int64 {
	first := archive.At(t.First, partition)
	if earlier := v.predecessor(t); earlier != nil && partition < len(earlier.First) {
		first = min(first, v.firstStored(earlier, partition))
	}
	return max(0, first)
}

// intactCopy returns a later generation instead of a damaged one, if it has the same records or can be joined with the others.
func (v view) intactCopy(p *point) *archive.Topic {
	t := p.source
	for next := v.head.Successor(t); next != nil && t.Damaged && !t.Compacted(); next = v.head.Successor(t) {
		if len(next.Gaps) > 0 || v.unjoined && !(archive.Progress{Next: p.from}).Reached(next.First) {
			break
		}
		t = next
	}
	return t
}

// withPredecessors joins a generation with the predecessors that it needs to begin at the offsets from.
func (v view) withPredecessors(ctx context.Context, t *archive.Topic, from []int64) (*archive.Topic, error) {
	earlier := v.predecessor(t)
	if earlier == nil || (archive.Progress{Next: from}).Reached(t.First[:min(len(t.First), len(from))]) {
		return t, nil
	}
	earlier, err := v.withPredecessors(ctx, earlier, from)
	if err != nil {
		return nil, err
	}
	return v.archive.Join(ctx, earlier, t)
}

// describeOmittedCopies warns about expired records in the generations that cannot be joined: compacted and truncated ones.
func (t *Topic) describeOmittedCopies(v view) {
	source, first := t.point.source, slices.Clone(t.point.retained)
	for _, earlier := range slices.Backward(v.generations(source.Name)) {
		if earlier.ID != source.ID || earlier.Generation >= source.Generation {
			continue
		}
		var omitted int64
		for i := range min(len(first), len(earlier.First)) {
			start := min(first[i], max(0, earlier.First[i]))
			omitted, first[i] = omitted+max(0, min(first[i], earlier.Next[i])-start), start
		}
		if omitted > 0 {
			t.warn("%d older offsets are omitted, because only generation %d has them; to restore that one instead, select only this topic and add %s", omitted, earlier.Generation, lastTime(earlier))
		}
	}
}
