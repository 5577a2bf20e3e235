package verify

import (
	"context"
	"errors"
	"maps"
	"slices"
	"time"

	"weir/provision/fleet/rollout"
	"weir/provision/kafka/client/adminapi"
	"weir/provision/kafka/cluster"
)

// moveTimeout bounds the wait for moved replicas of the probe topic, which hold a few kilobytes. Until they are in sync,
// a rolling restart cannot begin.
const moveTimeout = 15 * time.Second

// assignment returns the preferred replicas of a probe partition for each declared broker that v does not exclude. If it
// excludes all, Kafka reports the reason.
func (c *checker) assignment(sharing cluster.Sharing, v cluster.View) [][]int32 {
	brokers := slices.Sorted(maps.Values(c.cluster.Kafka.Brokers))
	if rest := slices.DeleteFunc(slices.Clone(brokers), v.Excluded); len(rest) > 0 {
		brokers = rest
	}
	return sharing.Assign(brokers, probeReplicas)
}

// sharing returns which brokers share partitions of other topics. It is empty if the metadata is incomplete, because a
// broker that is down reports no rack.
func (c *checker) sharing(v cluster.View) cluster.Sharing {
	if v.Err() != nil || len(v.Brokers) != len(c.cluster.Kafka.Brokers) {
		return cluster.Sharing{}
	}
	v.Partitions = v.With(func(p cluster.Partition) bool { return p.Topic != ProbeTopic && !p.OfReceipt() })
	return v.Sharing()
}

// misplaced returns new replicas for the probe partitions that restrict restarts in batches more than necessary.
func (c *checker) misplaced(metadata cluster.View) (moves []adminapi.Assignment) {
	sharing := c.sharing(metadata)
	wanted := c.assignment(sharing, metadata)
	for _, p := range metadata.Of(ProbeTopic) {
		i := slices.IndexFunc(wanted, func(replicas []int32) bool { return len(replicas) == len(p.Replicas) && replicas[0] == p.Replicas[0] })
		if i >= 0 && sharing.Cost(wanted[i]) < sharing.Cost(p.Replicas) {
			moves = append(moves, adminapi.Assignment{Topic: ProbeTopic, Partition: p.ID, Replicas: wanted[i]})
		}
	}
	return moves
}

// placeProbeTopic moves misplaced followers of the probe topic if the stack file allows batches. It runs after the checks,
// which would report the moves, and only on a healthy cluster. A failure is left to the next run, because it only makes
// batches smaller, and the plan of a rolling restart names the partition.
func (c *checker) placeProbeTopic(ctx context.Context) {
	if c.cluster.Kafka == nil || c.cluster.Kafka.MaxConcurrentRestarts < 2 || c.Registry() != nil || !c.probe.begun() {
		return
	}
	ctx, cancel := context.WithTimeout(ctx, c.scaled(moveTimeout))
	defer cancel()
	metadata, err := c.AnyMetadata(ctx)
	if err != nil {
		return
	}
	moves := c.misplaced(metadata)
	if len(moves) == 0 {
		return
	}
	if demoted, err := c.Demotions(ctx, metadata.Brokers); err != nil || len(demoted) > 0 { // the moves could undo a demotion
		return
	}
	if rejected, err := c.ForMoves("").Reassign(ctx, moves); err != nil || rejected.Err() != nil {
		return
	}
	_ = rollout.Wait(ctx, c.scaled(moveTimeout), func(ctx context.Context) error {
		metadata, err := c.AnyMetadata(ctx)
		if err != nil {
			return err
		}
		return checkMoved(probeTopicOf(metadata.Of(ProbeTopic)).replicas, moves)
	}, nil)
}

var errStillMoving = errors.New("replicas of the probe topic are still moving")

func checkMoved(replicas map[int32][]int32, moves []adminapi.Assignment) error {
	if slices.ContainsFunc(moves, func(m adminapi.Assignment) bool { return !slices.Equal(replicas[m.Partition], m.Replicas) }) {
		return errStillMoving
	}
	return nil
}
