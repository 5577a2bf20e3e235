package roles

import (
	"context"
	"fmt"
	"slices"

	"weir/provision/kafka/cluster"
	"weir/provision/progress"
	"weir/provision/rollout"
	"weir/provision/timeout"
)

// retire removes all former controllers from the quorum. Lagging ones go first, and the leader goes last.
func (c Change) retire(ctx context.Context) error {
	return rollout.Await(ctx, timeout.Scaled(ctx, progress.StallTimeout), func(ctx context.Context) error {
		c.Roll.TrackCatchUp(ctx)
		for {
			v, err := c.Roll.Admin.View(ctx)
			if err != nil {
				return err
			}
			former := c.former(v)
			if len(former) == 0 {
				return nil
			}
			for _, declared := range c.Spec.ExpectedVoters() {
				if !v.Follows(declared.ID) {
					return fmt.Errorf("controller %d on %s is not a caught-up voter", declared.ID, declared.Machine)
				}
			}
			if err := c.remove(ctx, v, nextToRetire(former, v.Controller)); err != nil {
				return err
			}
		}
	}, nil)
}

func nextToRetire(former []voter, leader int32) voter {
	if i := slices.IndexFunc(former, func(v voter) bool { return !cluster.CaughtUp(v.QuorumReplica) }); i >= 0 {
		return former[i]
	}
	return former[max(0, slices.IndexFunc(former, func(v voter) bool { return v.ID != leader }))]
}

// remove removes a voter, provided that the others can commit the removal. Kafka does not check that, and the new
// voter set takes effect immediately.
func (c Change) remove(ctx context.Context, v cluster.View, leaving voter) error {
	remaining, caughtUp := len(v.Quorum.Voters)-1, 0
	for _, r := range v.Quorum.Voters {
		if r.ID != leaving.ID && cluster.CaughtUp(r) {
			caughtUp++
		}
	}
	if caughtUp <= remaining/2 {
		return fmt.Errorf("cannot remove controller %d from the quorum: only %d of the %d other voters are caught up", leaving.ID, caughtUp, remaining)
	}
	return c.Roll.RemoveReplica(ctx, v, leaving.QuorumReplica)
}
