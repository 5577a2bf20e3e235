package audit

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"time"

	"weir/jobs/backup/archive"
	"weir/jobs/backup/client"
)

// checkCoverage reports the topics that match the backup's patterns, but have no complete and recent copy.
func (r Request) checkCoverage(ctx context.Context, selected func(string) bool, result *Result) (*client.Metadata, error) {
	cluster, err := r.Live.Metadata(ctx)
	covered, invalid := archive.Matcher(r.Head.Patterns, r.Head.Exclude...)
	if err := errors.Join(err, invalid); err != nil {
		return nil, err
	} else if cluster.ClusterID != r.Head.ClusterID {
		return nil, fmt.Errorf("--live needs the cluster that the backup was made from, %q, because offsets differ in others", r.Head.ClusterID)
	}
	newest := r.Head
	for _, name := range slices.Sorted(maps.Keys(cluster.Topics)) {
		live := cluster.Topics[name]
		if !covered(name) || !selected(name) {
			continue
		} else if newest, err = r.discovered(newest, live); err != nil {
			return nil, err
		}
		switch t := newest.In(archive.Active, name); {
		case !tracks(newest, live) || t.CompleteAt.IsZero() && !r.copying(t):
			result.Problems = append(result.Problems, fmt.Sprintf("the backup has no complete copy of topic %s, and is not making progress with it", name))
		case !tracks(r.Head, live) || r.Head.In(archive.Active, name).CompleteAt.IsZero():
			result.Copying = append(result.Copying, name)
		case t.CompleteAt.Before(r.StaleBefore):
			result.Problems = append(result.Problems, fmt.Sprintf("the backup has topic %s only up to %s", name, t.CompleteAt.Format(time.RFC3339)))
		}
	}
	return cluster, nil
}

// copying reports whether a first copy is advancing. One that has reached the last stable offsets waits for a transaction.
func (r Request) copying(t *archive.Topic) bool {
	return t.Since.After(r.StaleBefore) || t.ObservedAt.After(r.StaleBefore) && t.SeenAt.After(r.StaleBefore) && !t.Reached(t.End)
}

func tracks(head *archive.Checkpoint, live *client.Topic) bool {
	t := head.In(archive.Active, live.Name)
	return t != nil && t.ID == live.ID() && len(t.Next) >= len(live.Leaders)
}

// discovered returns a checkpoint that has the topic and all of its partitions, if the service writes one in time. A topic that it
// never finds, for example because of an ACL, must not pass as new.
func (r Request) discovered(head *archive.Checkpoint, live *client.Topic) (*archive.Checkpoint, error) {
	for !tracks(head, live) && r.NextHead != nil {
		next, err := r.NextHead()
		if next == nil {
			return head, err
		}
		head = next
	}
	return head, nil
}

// relevantGaps is empty for a topic that exclude matches, because that setting is the remedy for a topic whose records are purged.
func (r Request) relevantGaps(t *archive.Topic) []archive.Gap {
	if excluded, err := archive.Matcher(r.Head.Exclude); err == nil && excluded(t.Name) {
		return nil
	}
	return t.Gaps
}
