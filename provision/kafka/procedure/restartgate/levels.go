package restartgate

import (
	"context"
	"errors"
	"fmt"

	"weir/provision/kafka"
)

// Levels controls whether the cluster's feature levels are raised.
type Levels struct {
	// Upgraded is true if the brokers may have been running a different version before this change.
	Upgraded bool
	// Finalize makes Finish raise the feature levels to the highest that the software supports, unless Upgraded
	// is set. This cannot be undone.
	Finalize bool
	// OnRaised, if set, is called with the levels that were raised.
	OnRaised func([]kafka.Level)
}

// raises reports whether Finish raises the feature levels. It never does in the run that upgrades the software,
// so that users can still downgrade afterward.
func (r Roll) raises() bool { return r.Finalize && !r.Upgraded && r.Admin.Version().UsesKRaft() }

// Raises returns the feature levels that [Roll.Completion] would raise.
func (r Roll) Raises(ctx context.Context) ([]kafka.Level, error) {
	if !r.raises() {
		return nil, nil
	}
	behind, err := r.Admin.UpgradableLevels(ctx)
	if err != nil {
		return behind, err
	}
	v, err := r.Admin.View(ctx)
	if err != nil {
		return behind, err
	}
	if moves, err := r.convertsQuorum(ctx, v); err != nil || moves {
		behind = append(behind, dynamicQuorumLevel)
		return behind, err
	}
	return behind, nil
}

// raise finalizes the highest feature levels that all brokers support. This cannot be undone, because Kafka
// refuses to lower them.
func (r Roll) raise(ctx context.Context) error {
	behind, err := r.Admin.UpgradableLevels(ctx)
	if err != nil || len(behind) == 0 {
		return err
	}
	v, err := r.Admin.View(ctx)
	if err != nil {
		return err
	}
	levels := map[string]int16{}
	for _, l := range behind {
		levels[l.Feature] = l.Can
	}
	if err := errors.Join(r.unregisterFenced(ctx, v), r.updateStaleControllers(ctx, v)); err != nil {
		return err
	}
	const noBroker = -1
	if err := r.Admin.Access().Raise(ctx, v.AnyBroker(noBroker), levels); err != nil {
		return fmt.Errorf("finalizing the feature levels: %w", err)
	}
	if r.OnRaised != nil {
		r.OnRaised(behind)
	}
	if err := r.unregisterControllers(ctx); err != nil { // the new levels may be the first that allow it
		return err
	}
	// Reapply the dynamic settings, because the new levels can make min.insync.replicas a cluster-wide setting
	// (KIP-966).
	return r.applyDynamic(ctx)
}

// mayUpgrade runs [cluster.Admin.CheckUpgrade] if the brokers' version may have changed.
func (r Roll) mayUpgrade(ctx context.Context) error {
	if !r.Upgraded {
		return nil
	}
	return r.Admin.CheckUpgrade(ctx)
}
