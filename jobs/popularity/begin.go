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

	"weir/jobs/cluster"
	"weir/jobs/popularity/store"
)

// A RefusalError explains why counting on would give wrong sums, and what a person
// can do. The state is unchanged.
type RefusalError struct {
	Reason, Advice string
}

func (e *RefusalError) Error() string { return e.Reason + "; " + e.Advice }

// rebuildAdvice ends most refusals.
const rebuildAdvice = "to recount what the topic still holds, run it once with --rebuild, or, for a job of weir, type: bin/ops job rebuild NAME"

// begin brings the store to where counting can begin or go on: a new state gets
// its identity and first offsets, an old one is checked against the topic.
func initState(ctx context.Context, s store.Store, topic, snapshots cluster.Topic, g group, rebuild bool, log *slog.Logger) (store.Identity, error) {
	identity, found, err := s.Identity(ctx)
	if err != nil {
		return identity, err
	}
	var positions map[int32]store.Position
	var mirrored map[int32]int64
	if found {
		// Before the positions are read: other instances go on with both.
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
		return identity, fmt.Errorf("write the state's identity: %w", err)
	}
	if restored(positions, mirrored) {
		log.Warn("the state is older than what the group was told: restored from a backup, it is published anew under an id of its own",
			"group", g.name, "id", identity.Published())
		next := map[int32]int64{}
		for partition, position := range positions {
			next[partition] = position.Next
		}
		_ = g.mirror(ctx, next) // else the next start finds the state restored once more, and publishes all again
	}
	return identity, nil
}

// restored reports whether the group's offsets are ahead of the counted ones: the
// state is then an earlier copy. Records whose sums were published since may never
// be counted again, for example if the log was truncated meanwhile.
func restored(positions map[int32]store.Position, mirrored map[int32]int64) bool {
	for partition, position := range positions {
		if mirrored[partition] > position.Next {
			return true
		}
	}
	return false
}

// lastPositions checks an existing state. It returns positions to write if the
// state's publications are gone with their topic, or are of a later time than the
// state: all is published again, in the latter case under another id.
func lastPositions(ctx context.Context, s store.Store, identity *store.Identity, topic, snapshots cluster.Topic, mirrored map[int32]int64) (map[int32]store.Position, error) {
	if identity.Format != store.Format {
		return nil, &RefusalError{
			fmt.Sprintf("the state has format %d, this program reads format %d", identity.Format, store.Format),
			"use the program that wrote it, or " + rebuildAdvice,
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

// sameTopic refuses a state that counts another topic. An id that one side does
// not know is not compared.
func checkSameTopic(id store.Identity, topic cluster.Topic) error {
	differ := func(a, b string) bool { return a != "" && b != "" && a != b }
	what := ""
	switch {
	case id.Topic != topic.Name:
		what = fmt.Sprintf("topic %s, not %s", id.Topic, topic.Name)
	case differ(id.ClusterID, topic.ClusterID):
		what = fmt.Sprintf("topic %s of cluster %s, not of cluster %s", id.Topic, id.ClusterID, topic.ClusterID)
	case differ(id.TopicID, topic.ID):
		what = fmt.Sprintf("an earlier topic %s (id %s), which was deleted; today's has id %s", id.Topic, id.TopicID, topic.ID)
	default:
		return nil
	}
	return &RefusalError{"the state counts " + what, "use another --state-dir, or " + rebuildAdvice}
}

// covers refuses a topic that lacks partitions the state has counted.
func checkPartitions(positions map[int32]store.Position, topic cluster.Topic) error {
	for _, partition := range slices.Sorted(maps.Keys(positions)) {
		if !slices.Contains(topic.Partitions, partition) {
			return &RefusalError{
				fmt.Sprintf("the state counts partition %d, which topic %s does not have", partition, topic.Name),
				"the topic was replaced: use another --state-dir, or " + rebuildAdvice,
			}
		}
	}
	return nil
}

// firstPositions returns the positions at which a new state begins: the start of each
// partition's log. It fails if the group's offsets show that there was a state before.
func firstPositions(ctx context.Context, topic cluster.Topic, g group, rebuild bool) (map[int32]store.Position, error) {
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
			return nil, fmt.Errorf("topic %s partition %d: ask for the log's start: %w", topic.Name, partition, err)
		}
		positions[partition] = store.Position{First: start, Next: start, Published: start}
	}
	return positions, nil
}

func lostStateError(g group, committed map[int32]int64) error {
	partition := slices.Min(slices.Collect(maps.Keys(committed)))
	return &RefusalError{
		fmt.Sprintf("the state is missing, but group %s has counted topic %s before (partition %d up to offset %d)",
			g.name, g.topic, partition, committed[partition]),
		"find the state directory that was used and name it with --state-dir; " + rebuildAdvice,
	}
}

// logStart asks until the partition has a leader, up to AwaitLimit.
func logStart(ctx context.Context, client sarama.Client, topic string, partition int32) (int64, error) {
	ctx, cancel := context.WithTimeout(ctx, cluster.AwaitLimit)
	defer cancel()
	for attempt := 1; ; attempt++ {
		start, err := client.GetOffset(topic, partition, sarama.OffsetOldest)
		if err == nil {
			return start, nil
		}
		if cluster.Pause(ctx, attempt) != nil {
			return 0, errors.Join(err, ctx.Err())
		}
	}
}
