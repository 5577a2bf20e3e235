package restore

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"time"

	"weir/jobs/backup/archive"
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
		v.before, v.after, err = around(ctx, a, head, at)
	}
	return v, err
}

// maxUnobserved limits the search for a checkpoint that has observed the cluster.
const maxUnobserved = 10

// around is like [archive.Archive.Around], but skips later checkpoints that only repeat an observation from before the time.
func around(ctx context.Context, a archive.Archive, head *archive.Checkpoint, at time.Time) (before, after *archive.Checkpoint, err error) {
	before, after, err = a.Around(ctx, head, at)
	observed := func(t *archive.Topic) bool { return !t.ObservedAt.Before(at) }
	for i := 0; i < maxUnobserved && after != nil && after.Number < head.Number && !slices.ContainsFunc(after.Topics, observed); i++ {
		_, after, err = a.Around(ctx, head, after.Time)
	}
	return before, after, err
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

// hasAll reports whether all stored records of a generation were fetched by the view's time.
func (v view) hasAll(t *archive.Topic) bool {
	return v.at.IsZero() || !v.at.Before(t.SeenAt) && !t.Live()
}

// gone reports whether a topic was known to be deleted or excluded at the view's time.
func (v view) gone(t *archive.Topic) bool {
	was := v.before.Find(t)
	return was != nil && (was.State == archive.Deleted || was.State == archive.Excluded)
}

// point selects the records and group offsets of a topic at one time.
//
// A checkpoint shows exactly which offsets existed, whatever their timestamps are. Only between two checkpoints does the timestamp
// decide: a partition ends before its first later record, and a transaction counts only if its commit marker is not later.
type point struct {
	source *archive.Topic
	archive.Observed
	// The offsets [from, certain) are restored, and [certain, until) depending on their timestamps.
	from, certain, until []int64
	at                   time.Time
	uncommitted          uncommitted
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
		from, certain, until := max(0, t.First[i]), archive.At(p.End, i), t.Next[i]
		switch {
		case v.hasAll(t):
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
	p.Groups = slices.DeleteFunc(slices.Clone(p.Groups), func(o archive.GroupOffset) bool { return o.Offset < 0 || int(o.Partition) >= partitions })
	if p.source = v.intactCopy(p); p.source.Damaged {
		p.warn("this copy of the topic has a damaged object, at which the restore can stop")
	}
	if err != nil || v.hasAll(t) {
		return p, err
	}
	first, err := firstSegment(ctx, v.archive, p.source, p.certain)
	if err == nil {
		p.uncommitted, err = findUncommitted(ctx, v.archive, p.source, first, p.certain, p.until, v.at)
	}
	return p, err
}

// firstSegment returns the first segment that can have one of the offsets, or a later one.
func firstSegment(ctx context.Context, a archive.Archive, t *archive.Topic, offsets []int64) (int64, error) {
	skipped, err := a.Before(ctx, t, offsets)
	if skipped == nil {
		return t.FirstSegment, err
	}
	return skipped.Number + 1, nil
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
	if after := v.after.Find(t); v.before != nil && after != nil && after.Live() && (v.at.After(v.before.LeaseUntil) || t.Compacted() && after.CompleteAt.Before(v.before.Time)) {
		p.warn("the backup was stopped or lagging at that time, so compaction may have removed some values or offset commits before they were copied")
	}
	for _, g := range t.Gaps {
		if g.Until > archive.At(p.from, int(g.Partition)) && g.From < archive.At(p.until, int(g.Partition)) {
			p.warn("the backup has a gap at %s", g)
		}
	}
	for _, earlier := range v.generations(t.Name) {
		if v.at.IsZero() && earlier != t && earlier.State != archive.Superseded {
			p.warn("an earlier log of this topic was %s; to restore that one instead, select only this topic and pass --time %s", earlier.State, FormatTime(earlier.SeenAt))
		}
	}
}
