package restore

import (
	"cmp"
	"context"
	"slices"
	"time"

	"weir/jobs/backup/archive"
)

// view is a backup as one checkpoint describes it, with the checkpoints around the time to restore.
type view struct {
	archive archive.Archive
	// before is the last checkpoint up to that time, and after the first one that observed the cluster later. Both can be nil.
	head, before, after *archive.Checkpoint
	// at is zero for the newest data.
	at time.Time
	// since is the last checkpoint up to the time before which records are omitted, or nil.
	since *archive.Checkpoint
	// unjoined is true if an interrupted restore reads only one generation, which earlier releases always did.
	unjoined bool
}

func newView(ctx context.Context, a archive.Archive, head *archive.Checkpoint, at, since time.Time) (v view, err error) {
	v = view{archive: a, head: head, before: head, at: at}
	if !since.IsZero() {
		var next *archive.Checkpoint
		if v.since, next, err = a.Around(ctx, head, since); err != nil {
			return v, explainArchivedCheckpoints(err, "--since", cmp.Or(next, head))
		}
	}
	if at.IsZero() || !at.Before(head.Time) {
		return v, nil
	}
	if v.before, v.after, err = a.Around(ctx, head, at); err != nil {
		return v, explainArchivedCheckpoints(err, "--time", cmp.Or(v.after, head))
	}
	v.after, err = v.firstAfter(ctx, func(c *archive.Checkpoint) bool {
		return !slices.ContainsFunc(c.Topics, (*archive.Topic).Live) || slices.ContainsFunc(c.Topics, func(t *archive.Topic) bool { return t.Live() && !t.ObservedAt.Before(at) })
	})
	return v, err
}

// firstAfter returns the first checkpoint from v.after on that satisfies a condition, or nil.
func (v view) firstAfter(ctx context.Context, wanted func(*archive.Checkpoint) bool) (*archive.Checkpoint, error) {
	if v.after == nil || wanted(v.after) {
		return v.after, nil
	}
	_, found, err := v.archive.Search(ctx, v.head, v.after.Number+1, func(c *archive.Checkpoint) bool { return !wanted(c) })
	return found, err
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
		if was := v.before.Find(t); found == nil || was != nil && was.State != archive.Recopying {
			found = t
		}
	}
	return found
}

// log returns a generation as a checkpoint has it, or the copy that had superseded it by then. It can be nil.
func (v view) log(c *archive.Checkpoint, t *archive.Topic) *archive.Topic {
	found := c.Find(t)
	if next := v.head.Successor(t); next != nil && (found == nil || found.State == archive.Superseded) {
		return cmp.Or(v.log(c, next), found)
	}
	return found
}

// beforeSince returns the state of a generation's log at the checkpoint v.since. It is empty if that does not have the log.
func (v view) beforeSince(t *archive.Topic) *archive.Topic {
	for _, earlier := range v.generations(t.Name) {
		was := v.since.Find(earlier)
		for ; was != nil && was.State != archive.Recopying && was.State != archive.Superseded && earlier != nil; earlier = v.head.Successor(earlier) {
			if earlier == t {
				return was
			}
		}
	}
	return new(archive.Topic)
}

// clockChangedLater reports whether a time that the service recorded after the view's time can be wrong.
func (v view) clockChangedLater() bool {
	return v.before == nil || slices.ContainsFunc(v.head.Corrections, func(k archive.Correction) bool { return k.Until > v.before.Number })
}

// endedBefore reports whether a generation had stopped receiving records by the view's time.
func (v view) endedBefore(t *archive.Topic) bool {
	was := v.before.Find(t)
	return !t.Live() && t.State != archive.Superseded && (was != nil && !was.Live() || v.at.After(t.SeenAt))
}

// complete reports whether the copy of a log has reached the view's time.
func (v view) complete(t *archive.Topic) bool {
	return !t.CompleteAt.IsZero() && (v.at.IsZero() || !t.CompleteAt.Before(v.at) && !v.endedBefore(t))
}

// covered reports whether the backup's patterns matched a topic at the view's time.
func (v view) covered(name string) bool {
	if v.before == nil {
		return false
	}
	matches, err := archive.Matcher(v.before.Patterns, v.before.Exclude...)
	return err == nil && matches(name)
}

// gone reports whether a topic was known to be deleted or excluded at the view's time.
func (v view) gone(t *archive.Topic) bool {
	was := v.before.Find(t)
	return was != nil && !t.Live() && (was.State == archive.Deleted || was.State == archive.Excluded)
}

// createdLater reports whether a topic was known not to exist yet at the view's time.
func (v view) createdLater(t *archive.Topic) bool {
	return v.after != nil && v.after.Number < t.Generation && v.covered(t.Name)
}

// FormatTime formats a time with the precision that identifies a checkpoint.
func FormatTime(t time.Time) string { return t.UTC().Format("2006-01-02T15:04:05.000Z") }
