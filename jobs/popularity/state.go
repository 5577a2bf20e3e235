package popularity

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"maps"
	"slices"
	"time"

	"github.com/IBM/sarama"

	"weir/jobs/kafkaclient"
	"weir/jobs/popularity/request"
	"weir/jobs/popularity/store"
)

// A RefusalError explains why continuing would produce wrong totals and what the operator can do about it. The
// state is left unchanged.
type RefusalError struct {
	Reason, Hint string
}

func (e *RefusalError) Error() string { return e.Reason + "; " + e.Hint }

// initState prepares the store for counting. It writes the identity and start offsets of a new state, or
// validates an existing state against the topic.
func initState(ctx context.Context, s store.Store, topic, snapshots kafkaclient.Topic, g group, rebuild bool, log *slog.Logger) (store.Identity, error) {
	identity, found, err := s.Identity(ctx)
	if err != nil {
		return identity, err
	}
	var positions map[int32]store.Position
	var mirrored map[int32]int64
	if found {
		// Read the group's offsets before the stored positions. Other instances keep advancing both, so the
		// reverse order could look like a restore.
		mirrored = g.tryCommitted(ctx, topic.Partitions)
		positions, err = lastPositions(ctx, s, &identity, topic, snapshots, mirrored)
	} else {
		identity = store.Identity{
			Format: store.Format, State: store.NewState(time.Now()),
			ClusterID: topic.ClusterID, Topic: topic.Name, TopicID: topic.ID,
		}
		positions, err = firstPositions(ctx, topic, g, rebuild)
	}
	if err != nil || found && positions == nil {
		return identity, err
	}
	identity.SnapshotTopicID = snapshots.ID
	if err := s.Begin(ctx, identity, positions); err != nil {
		return identity, fmt.Errorf("write state identity: %w", err)
	}
	if restored(positions, mirrored) {
		log.Warn("state is behind the group's committed offsets; assuming it was restored from a backup and republishing it under a new id",
			"group", g.name, "id", identity.Published())
		next := map[int32]int64{}
		for partition, position := range positions {
			next[partition] = position.Next
		}
		_ = g.mirror(ctx, next) // if this fails, the next start detects the restore again and republishes everything
	}
	return identity, nil
}

// restored reports whether the group's committed offsets are ahead of the stored positions, which means that
// the state was restored from a backup. Records whose totals were published after the backup may never be
// counted again, for example if the log has been truncated since.
func restored(positions map[int32]store.Position, mirrored map[int32]int64) bool {
	for partition, position := range positions {
		if mirrored[partition] > position.Next {
			return true
		}
	}
	return false
}

// lastPositions validates an existing state. It returns reset positions if everything must be republished, and
// nil otherwise. Republishing is needed if the snapshot topic was recreated, or if its contents are newer than
// the state; in the second case the state is published under a new ID.
func lastPositions(ctx context.Context, s store.Store, identity *store.Identity, topic, snapshots kafkaclient.Topic, mirrored map[int32]int64) (map[int32]store.Position, error) {
	if identity.Format != store.Format {
		return nil, &RefusalError{
			fmt.Sprintf("unsupported state format %d (expected %d)", identity.Format, store.Format),
			"use the version that wrote the state, or " + request.RebuildAdvice,
		}
	}
	if err := checkSameTopic(*identity, topic); err != nil {
		return nil, err
	}
	positions, err := s.Positions(ctx)
	if err != nil {
		return nil, err
	}
	if err := checkPartitions(positions, topic); err != nil {
		return nil, err
	}
	switch {
	case restored(positions, mirrored):
		identity.PublishedAs = store.NewState(time.Now())
	case identity.SnapshotTopicID == snapshots.ID:
		return nil, nil
	}
	for partition, position := range positions {
		position.Published, position.Announced = position.First, false
		positions[partition] = position
	}
	return positions, nil
}

// checkSameTopic returns a *RefusalError if the state belongs to a different topic. An ID is only compared if
// both sides know it.
func checkSameTopic(id store.Identity, topic kafkaclient.Topic) error {
	differ := func(a, b string) bool { return a != "" && b != "" && a != b }
	what := ""
	switch {
	case id.Topic != topic.Name:
		what = fmt.Sprintf("topic %s, not %s", id.Topic, topic.Name)
	case differ(id.ClusterID, topic.ClusterID):
		what = fmt.Sprintf("topic %s in cluster %s, but this is cluster %s", id.Topic, id.ClusterID, topic.ClusterID)
	case differ(id.TopicID, topic.ID):
		what = fmt.Sprintf("a deleted topic named %s (id %s); the current topic has id %s", id.Topic, id.TopicID, topic.ID)
	default:
		return nil
	}
	return &RefusalError{"the state belongs to " + what, "use a different --state-dir, or " + request.RebuildAdvice}
}

// checkPartitions returns a *RefusalError if the state has counted a partition that the topic does not have.
func checkPartitions(positions map[int32]store.Position, topic kafkaclient.Topic) error {
	for _, partition := range slices.Sorted(maps.Keys(positions)) {
		if !slices.Contains(topic.Partitions, partition) {
			return &RefusalError{
				fmt.Sprintf("the state includes partition %d, which does not exist in topic %s", partition, topic.Name),
				"the topic was recreated, so use a different --state-dir, or " + request.RebuildAdvice,
			}
		}
	}
	return nil
}

// firstPositions returns the initial positions of a new state: the log start offset of each partition. Unless
// rebuild is set, it fails if the group has committed offsets, because they show that an earlier state was
// lost.
func firstPositions(ctx context.Context, topic kafkaclient.Topic, g group, rebuild bool) (map[int32]store.Position, error) {
	if !rebuild {
		committed, err := g.committed(ctx, topic.Partitions)
		if err != nil {
			return nil, err
		}
		if len(committed) > 0 {
			return nil, lostStateError(g, committed)
		}
	}
	positions := map[int32]store.Position{}
	for _, partition := range topic.Partitions {
		start, err := logStart(ctx, g.client, topic.Name, partition)
		if err != nil {
			return nil, fmt.Errorf("topic %s partition %d: get log start offset: %w", topic.Name, partition, err)
		}
		positions[partition] = store.Position{First: start, Next: start, Published: start}
	}
	return positions, nil
}

func lostStateError(g group, committed map[int32]int64) error {
	partition := slices.Min(slices.Collect(maps.Keys(committed)))
	return &RefusalError{
		fmt.Sprintf("the state is missing, but group %s has committed offsets for topic %s (partition %d, offset %d)",
			g.name, g.topic, partition, committed[partition]),
		"set --state-dir to the previous state directory, or " + request.RebuildAdvice,
	}
}

// logStart returns the log start offset of a partition, retrying for up to AwaitLimit while the partition has
// no leader.
func logStart(ctx context.Context, client sarama.Client, topic string, partition int32) (int64, error) {
	ctx, cancel := context.WithTimeout(ctx, kafkaclient.AwaitLimit)
	defer cancel()
	for attempt := 1; ; attempt++ {
		start, err := client.GetOffset(topic, partition, sarama.OffsetOldest)
		if err == nil {
			return start, nil
		}
		if kafkaclient.Pause(ctx, attempt) != nil {
			return 0, errors.Join(err, ctx.Err())
		}
	}
}
