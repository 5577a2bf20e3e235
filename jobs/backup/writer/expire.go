package writer

import (
	"cmp"
	"context"
	"slices"
	"time"

	"weir/jobs/backup/archive"
)

// Objects expire four times in each period Keep, and are deleted after another quarter of it, within these limits.
const (
	maxExpiryInterval = 6 * time.Hour
	maxDeletionDelay  = 24 * time.Hour
)

// maintenance is the state of the work that follows each checkpoint.
type maintenance struct {
	expiredAt time.Time
	// horizon is the last checkpoint that is older than Keep, and expiring lists the generations that it has not been applied to.
	horizon  *archive.Checkpoint
	expiring []*archive.Topic
	// scrubCredit is the number of bytes that may be read back.
	scrubCredit int64
}

// maintain runs directly after a checkpoint, so it deletes only the garbage that a stored checkpoint lists. Its failures do not stop
// the copying.
func (w *Writer) maintain(ctx context.Context) {
	w.problem = cmp.Or(w.problem, w.deleteGarbage(ctx), w.expire(ctx), w.scrub(ctx))
}

// expire drops what no restore to a time within Keep needs: the records that Kafka had already deleted by then.
func (w *Writer) expire(ctx context.Context) (err error) {
	if w.Keep == 0 {
		return nil
	}
	if now := w.Steady.now(); len(w.expiring) == 0 && now.Sub(w.expiredAt) >= min(w.Keep/4, maxExpiryInterval) {
		old := func(c *archive.Checkpoint) bool { return now.Sub(c.Steady()) >= w.Keep }
		if w.horizon, _, err = w.archive.Search(ctx, w.state, w.state.Oldest, old); err != nil {
			return err
		}
		if w.expiredAt = now; w.horizon != nil {
			w.discard(archive.Checkpoints, &w.state.Oldest, w.horizon.Number)
			w.expiring = slices.Clone(w.state.Topics)
		}
	}
	for end := w.Now().Add(w.Interval / 10); err == nil && len(w.expiring) > 0 && !w.Now().After(end); w.expiring = w.expiring[1:] {
		err = w.expireTopic(ctx, w.expiring[0])
	}
	return err
}

func (w *Writer) expireTopic(ctx context.Context, t *archive.Topic) (err error) {
	var last *archive.Segment
	was := w.horizon.Find(t)
	t.Overwritten = slices.DeleteFunc(t.Overwritten, func(g archive.Gap) bool { return was != nil && g.Until <= archive.At(was.End, int(g.Partition)) })
	switch {
	case was == nil:
	case !was.Live() && !t.Live() && was.SeenAt.Equal(t.SeenAt):
		w.discard(t.Sequence(), &t.FirstSegment, t.NextSegment)
		w.state.Topics = slices.DeleteFunc(w.state.Topics, func(other *archive.Topic) bool { return other == t })
		delete(w.buffers, t)
	case t.Name == archive.OffsetsTopic:
		last, err = w.lastUnusedCommits(ctx, t, was.NextSegment)
	case !t.Compacted() && !was.Compacted():
		last, err = w.archive.Before(ctx, t, was.Start)
	}
	if last == nil || err != nil {
		return err
	}
	w.discard(t.Sequence(), &t.FirstSegment, last.Number+1)
	t.ExpiredBytes = last.Bytes
	for p := range t.First {
		t.First[p] = max(t.First[p], archive.At(last.Next, p))
	}
	t.Damaged = t.Damaged && t.Name != archive.OffsetsTopic // it is never copied again, but the damage may have expired
	t.Gaps = slices.DeleteFunc(t.Gaps, func(g archive.Gap) bool { return g.Until <= t.First[g.Partition] })
	return nil
}

// lastUnusedCommits returns the last segment before until that precedes the group offsets of all topics at the horizon, or nil.
func (w *Writer) lastUnusedCommits(ctx context.Context, commits *archive.Topic, until int64) (*archive.Segment, error) {
	for _, t := range w.horizon.Topics {
		if t.Live() {
			until = min(until, t.CommitsFrom)
		}
	}
	if until <= commits.FirstSegment {
		return nil, nil
	}
	return w.archive.Segment(ctx, commits, until-1)
}

// discard advances the first number of a sequence.
func (w *Writer) discard(sequence string, first *int64, until int64) {
	if *first < until {
		w.state.Garbage = append(w.state.Garbage, archive.Garbage{Sequence: sequence, From: *first, Until: until, After: w.Steady.now().Add(min(w.Keep/4, maxDeletionDelay))})
		*first = until
	}
}

// deleteGarbage deletes the objects that are due, for about a quarter of an interval.
func (w *Writer) deleteGarbage(ctx context.Context) error {
	for end := w.Now().Add(w.Interval / 4); !w.Now().After(end); {
		i := slices.IndexFunc(w.state.Garbage, func(g archive.Garbage) bool { return w.Steady.now().After(g.After) })
		if i < 0 {
			break
		}
		g := &w.state.Garbage[i]
		n := min(g.Until-g.From, 4*maxRequests)
		if err := concurrently(int(n), func(i int) error { return w.Store.Delete(ctx, archive.Key(g.Sequence, g.From+int64(i))) }); err != nil {
			return err
		}
		if g.From += n; g.From == g.Until {
			w.state.Garbage = slices.Delete(w.state.Garbage, i, i+1)
		}
	}
	return nil
}
