package policy

import (
	"context"
	"fmt"
	"slices"

	"weir/provision/fleet/rollout"
	"weir/provision/kafka"
	"weir/provision/kafka/client/adminpool"
	"weir/provision/kafka/cluster"
	"weir/provision/message/hint"
	"weir/provision/message/phrase"
)

// CheckReturned returns an error if a node that was removed while its machine was unreachable has replicas again.
// Kafka cannot ban a node ID, so a broker registers again when its machine boots, and then gets replicas of new partitions.
// If another machine has taken over the ID, the replicas belong to that machine.
func (c Change) CheckReturned(ctx context.Context, id int32) error {
	if c.declaresNode(id) {
		return nil
	}
	roll, choose, err := c.roll()
	if err != nil {
		return err
	}
	ctx, cancel := adminpool.LimitDescribe(ctx)
	defer cancel()
	if choose != nil {
		choose(ctx)
	}
	v, err := roll.Admin.View(ctx)
	if err != nil {
		return &rollout.QueryError{Err: fmt.Errorf("cannot check whether node %d has replicas: %w", id, err)}
	}
	var held []string
	for _, p := range v.With(func(p cluster.Partition) bool { return slices.Contains(p.Replicas, id) && !p.OfReceipt() }) {
		held = append(held, p.String())
	}
	if len(held) == 0 {
		return nil
	}
	return hint.Wrap(fmt.Errorf("broker %d has replicas of %s", id, phrase.JoinTruncated(held, maxListedPartitions)),
		"drain it with `ops drain %d`, or add the machine back to the stack file", id)
}

// UnregisterReturned unregisters such a node after it has been uninstalled. Kafka can assign replicas to a fenced broker.
func (c Change) UnregisterReturned(ctx context.Context, id int32) error {
	if c.declaresNode(id) {
		return nil
	}
	roll, choose, err := c.roll()
	if err != nil {
		return err
	}
	if choose != nil {
		choose(ctx)
	}
	return roll.UnregisterStopped(ctx, id)
}

func (c Change) declaresNode(id int32) bool {
	return slices.ContainsFunc(c.Spec.Nodes(), func(n kafka.Node) bool { return n.ID == id })
}
