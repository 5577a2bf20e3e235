package audit

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"time"

	"github.com/IBM/sarama"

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
	for name, err := range cluster.Errors {
		if covered(name) && selected(name) {
			return nil, fmt.Errorf("cannot compare topic %s: %w", name, err)
		}
	}
	newest := r.Head
	var topics []*client.Topic
	for _, name := range slices.Sorted(maps.Keys(cluster.Topics)) {
		live := cluster.Topics[name]
		if !covered(name) || !selected(name) {
			continue
		} else if newest, err = r.discovered(newest, live); err != nil {
			return nil, err
		}
		topics = append(topics, live)
		switch t := newest.In(archive.Active, name); {
		case !tracks(newest, live) || t.CompleteAt.IsZero() && !r.copying(t):
			result.Problems = append(result.Problems, fmt.Sprintf("the backup has no complete copy of topic %s, and is not making progress with it", name))
		case !tracks(r.Head, live) || r.Head.In(archive.Active, name).CompleteAt.IsZero():
			result.Copying = append(result.Copying, name)
		case t.CompleteAt.Before(r.StaleBefore):
			result.Problems = append(result.Problems, fmt.Sprintf("the backup has topic %s only up to %s", name, t.CompleteAt.Format(time.RFC3339)))
		}
	}
	if r.NextHead != nil {
		uncopied, err := r.Uncopied(ctx, newest, topics...)
		if err != nil {
			return nil, err
		}
		for _, t := range topics {
			for _, problem := range uncopied[t.Name] {
				result.Problems = append(result.Problems, t.Name+": "+problem)
			}
		}
	}
	return cluster, r.checkAbsent(ctx, cluster, selected, result)
}

// checkAbsent inspects the active topics that the cluster does not list, which can be deleted or unauthorized.
func (r Request) checkAbsent(ctx context.Context, cluster *client.Metadata, selected func(string) bool, result *Result) error {
	for _, t := range r.Head.Topics {
		if t.State != archive.Active || t.Name == archive.OffsetsTopic || !selected(t.Name) || cluster.Topics[t.Name] != nil {
			continue
		}
		if _, err := r.Live.Topic(ctx, t.Name); !errors.Is(err, sarama.ErrUnknownTopicOrPartition) {
			return fmt.Errorf("cannot compare topic %s: %w", t.Name, cmp.Or(err, error(sarama.ErrLeaderNotAvailable)))
		}
		if at := cmp.Or(t.CompleteAt, t.Since); at.Before(r.StaleBefore) { // a running service would have noticed the deletion
			result.Problems = append(result.Problems, fmt.Sprintf("topic %s was deleted, and the backup has it only up to %s", t.Name, at.Format(time.RFC3339)))
		}
	}
	return nil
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
