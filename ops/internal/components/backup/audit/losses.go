package audit

import (
	"context"
	"fmt"
	"slices"

	"weir/jobs/backup/archive"
	"weir/jobs/backup/client"
	"weir/jobs/backup/restore"
)

// Losses returns the gaps and the known damage in all copies of an active generation's log. It reads only a few segments.
func (r Request) Losses(ctx context.Context, active *archive.Topic) (problems []string, _ error) {
	for _, t := range r.Head.Topics {
		if t.ID != active.ID {
			continue
		}
		problems = append(problems, r.gaps(t)...)
		if err := r.knownDamage(ctx, t); archive.IsDamaged(err) {
			problems = append(problems, err.Error())
		} else if err != nil {
			return nil, err
		}
	}
	return problems, nil
}

// knownDamage reads the segment that the service has found damaged, if restores still need it. It may have been put back.
func (r Request) knownDamage(ctx context.Context, t *archive.Topic) error {
	n := t.DamagedSegment
	if n == nil || *n < t.FirstSegment {
		return nil
	}
	replaced, err := r.replaced(ctx, t, *n)
	if err == nil && !replaced {
		_, err = r.Archive.Segment(ctx, t, *n)
	}
	return err
}

// replaced reports whether restores can do without the segments of a generation from the first damaged one on.
func (r Request) replaced(ctx context.Context, t *archive.Topic, damaged int64) (bool, error) {
	next := r.Head.Successor(t)
	if next == nil || !t.Damaged || t.Compacted() { // the second copy of a compacted topic does not have the overwritten values
		return t.Damaged && t.State == archive.Abandoned, nil
	}
	redundant, err := r.Archive.Redundant(ctx, t, next)
	return damaged >= redundant, err
}

// gaps is empty for a topic that exclude matches, because that setting is the remedy for a topic whose records are purged.
func (r Request) gaps(t *archive.Topic) (problems []string) {
	if excluded, err := archive.Matcher(r.Head.Exclude); err == nil && excluded(t.Name) {
		return nil
	}
	for _, gap := range t.Gaps {
		problems = append(problems, fmt.Sprintf("Kafka deleted %s before they were copied%s", gap, archive.GapAdvice(t.Name)))
	}
	return problems
}

// Uncopied returns, by topic, the offsets after the end of Head that Kafka has deleted before they were stored. A running service
// can have such records in memory, so it waits for the checkpoint after newest, and reports them only if that has a gap or is overdue.
func (r Request) Uncopied(ctx context.Context, newest *archive.Checkpoint, topics ...*client.Topic) (map[string][]string, error) {
	problems, starts := map[string][]string{}, r.Live.Offsets(ctx, client.LogStart, topics...)
	for _, live := range topics {
		was := r.Head.In(archive.Active, live.Name)
		if was == nil || was.ID != live.ID() {
			continue
		}
		start, err := r.logStart(ctx, live.Name, starts[live.Name])
		for err == nil && len(deletedAfter(newest.Find(was), start)) > 0 {
			var next *archive.Checkpoint
			if next, err = r.NextHead(); next == nil {
				break
			}
			newest = next
		}
		if err != nil {
			return nil, err
		}
		t := newest.Find(was)
		if t == nil {
			continue
		}
		recent := *t
		recent.Gaps = slices.DeleteFunc(slices.Clone(t.Gaps), func(g archive.Gap) bool { return g.Until <= archive.At(was.Next, int(g.Partition)) })
		problems[t.Name] = r.gaps(&recent)
		for _, gap := range deletedAfter(t, start) {
			if !r.Now().Before(newest.LeaseUntil) {
				problems[t.Name] = append(problems[t.Name], fmt.Sprintf("Kafka has deleted %s, which are not in the last checkpoint, from %s", gap, restore.FormatTime(newest.Time)))
			}
		}
	}
	return problems, nil
}

// logStart repeats the request for a topic if a partition has failed.
func (r Request) logStart(ctx context.Context, topic string, results []client.Offset) (start []int64, _ error) {
	for _, o := range results {
		if start = append(start, o.Offset); o.Err != nil {
			return r.Live.TopicOffsets(ctx, client.LogStart, topic)
		}
	}
	return start, nil
}

// deletedAfter returns the ranges between the end of a live generation, which can be nil, and the log start offsets.
func deletedAfter(t *archive.Topic, start []int64) (gaps []archive.Gap) {
	for p := 0; t != nil && t.Live() && p < len(start); p++ {
		if next := archive.At(t.Next, p); next < start[p] && archive.At(t.First, p) != archive.UnknownOffset {
			gaps = append(gaps, archive.Gap{Partition: int32(p), From: next, Until: start[p]})
		}
	}
	return gaps
}
