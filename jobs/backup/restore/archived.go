package restore

import (
	"context"
	"errors"
	"fmt"

	"weir/jobs/backup/archive"
	"weir/jobs/backup/store"
)

const unarchive = "restore the objects %s to %s in S3, and run the command again%s (docs/backup-storage.md#lifecycle-rules)"

// explainArchivedCheckpoints adds a remedy if err is about the archived checkpoints before next.
func explainArchivedCheckpoints(err error, flag string, next *archive.Checkpoint) error {
	if !errors.Is(err, store.ErrArchived) {
		return err
	}
	from, until := archive.Key(archive.Checkpoints, next.Oldest), archive.Key(archive.Checkpoints, next.Number-1)
	return refuse(fmt.Sprintf(unarchive, from, until, fmt.Sprintf("; or pass %s %s or later", flag, FormatTime(next.Time))), "%v", err)
}

// checkArchived refuses a point whose oldest segments are archived, before anything is written.
func (v view) checkArchived(ctx context.Context, p *point) error {
	t := p.source
	_, cause := v.archive.Seek(ctx, t, p.from)
	if !errors.Is(cause, store.ErrArchived) {
		return cause
	}
	readable := t.NextSegment
	if _, next, _ := v.archive.SearchSegments(ctx, t, func(*archive.Segment) bool { return false }); next != nil {
		readable = next.Number
	}
	_, c, _ := v.archive.Search(ctx, v.head, max(v.head.Oldest, t.Generation), func(c *archive.Checkpoint) bool {
		return c.Find(t) == nil || c.Find(t).NextSegment < readable
	})
	recent := ""
	if c != nil && readable < t.NextSegment && (v.at.IsZero() || c.Time.Before(v.at)) {
		recent = "; to restore only the later records, add --since " + FormatTime(c.Time)
	}
	return refuse(fmt.Sprintf(unarchive, t.Key(t.FirstSegment), t.Key(readable-1), recent), "%v", cause)
}
