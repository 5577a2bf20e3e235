package recovery

import (
	"context"
	"fmt"
	"slices"

	"weir/provision/kafka/cluster"
	"weir/provision/message/phrase"
	"weir/provision/remote"
)

// OfflineError reports partitions that have no leader although the quorum works, and that the recovery leaves to the
// user.
type OfflineError struct{ Partitions []cluster.Partition }

func (e *OfflineError) Error() string {
	return fmt.Sprintf("the quorum is healthy, but there is no leader for %s, such as %s; start any stopped brokers with "+
		"`ops repair`, or if all are running, preview an election with `ops topic elect --unclean %s --dry-run`",
		phrase.Count(len(e.Partitions), "partition"), e.Partitions[0], remote.Quote(remote.Plain(e.Partitions[0].Topic)))
}

// offline returns the partitions that have no leader, except for leftover canary partitions.
func offline(v cluster.View) []cluster.Partition {
	return v.With(func(p cluster.Partition) bool { return p.Offline() && !p.OfReceipt() })
}

// checkUnfenced returns an error unless every broker that runs at the end of the recovery is unfenced.
func (p *Plan) checkUnfenced(v cluster.View) error {
	for _, n := range filter(p.members(), isBroker) {
		if _, unfenced := v.Brokers[n.ID]; !unfenced {
			return fmt.Errorf("%s is still fenced", n)
		}
	}
	return nil
}

// givenUp returns the offline partitions that have all of their replicas on running brokers of the lost machines. It
// omits a partition with several replicas unless all of them are empty, so that no election can truncate a record.
func (p *Plan) givenUp(ctx context.Context, admin *cluster.Admin, v cluster.View) ([]cluster.Partition, error) {
	rebuilt := idsOf(filter(filter(p.members(), isBroker), p.isNamed))
	candidates := v.With(func(c cluster.Partition) bool {
		return c.Offline() && len(c.Replicas) > 0 && len(intersect(c.Replicas, rebuilt)) == len(c.Replicas)
	})
	replicated := filter(candidates, func(c cluster.Partition) bool { return len(c.Replicas) > 1 })
	if len(replicated) == 0 {
		return candidates, nil
	}
	copies, failed := admin.ReplicaLogs(ctx, replicated)
	for id, err := range failed {
		return nil, fmt.Errorf("reading the log end offsets of broker %d: %w", id, err)
	}
	return filter(candidates, func(c cluster.Partition) bool {
		return !slices.ContainsFunc(c.Replicas, func(id int32) bool { return copies[c.String()][id].Records() > 0 })
	}), nil
}

// planElections chooses the phase for a cluster whose quorum is complete. It is only done if no partition is offline.
func (p *Plan) planElections(ctx context.Context, admin *cluster.Admin) error {
	v, err := admin.View(ctx)
	if err != nil || len(offline(v)) == 0 {
		return err
	}
	if p.checkUnfenced(v) == nil {
		pending, err := p.givenUp(ctx, admin, v)
		if err != nil {
			return err
		}
		if len(pending) > 0 {
			p.Phase, p.degraded = ElectGivenUp, nil // these elections put no further records at risk
			return nil
		}
	}
	return &OfflineError{offline(v)}
}

// electGivenUp elects leaders for the partitions that start empty. Kafka does not always do so when their rebuilt
// broker is unfenced. It also rejects an election until the broker has reported the replica's new log directory, so
// the request is repeated.
func (r *run) electGivenUp(ctx context.Context) error {
	return r.wait(ctx, "the rebuilt brokers to become partition leaders", filter(r.rejoining(), isLost), func(ctx context.Context) error {
		v, err := r.admin.View(ctx)
		if err != nil {
			return err
		}
		if err := r.checkUnfenced(v); err != nil {
			return err
		}
		pending, err := r.givenUp(ctx, r.admin, v)
		if err != nil || len(pending) == 0 {
			return err
		}
		for i, p := range pending {
			pending[i].Leader = p.Replicas[0]
		}
		if err := r.admin.ElectUnclean(ctx, pending); err != nil {
			return err
		}
		return fmt.Errorf("no leader yet for %s", phrase.Count(len(pending), "partition"))
	})
}

// checkLeaders returns an [OfflineError] if a partition has no leader. That is only a warning while brokers are left
// to ops up.
func (r *run) checkLeaders(ctx context.Context) error {
	var v cluster.View
	err := r.wait(ctx, "the partition metadata", nil, func(ctx context.Context) (err error) {
		v, err = r.admin.View(ctx)
		return err
	})
	left := offline(v)
	if err != nil || len(left) == 0 {
		return err
	}
	if !slices.ContainsFunc(r.Remaining(), isBroker) {
		return &OfflineError{left}
	}
	r.Warn(fmt.Sprintf("no leader for %s, such as %s; list them with `ops verify`", phrase.Count(len(left), "partition"), left[0]))
	return nil
}
