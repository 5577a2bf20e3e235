package migration

import (
	"context"
	"maps"
	"slices"
	"time"

	"weir/provision/fleet"
	"weir/provision/kafka/rolling"
	"weir/provision/rollout"
	"weir/provision/timeout"
)

// startGates holds the health gates for starting the migration controllers.
type startGates struct {
	combinedGates
	// held is when the remaining controllers started waiting for the first group to elect a leader.
	held *time.Time
}

// Guard returns the brokers' guard, because there may be no quorum leader yet, with its own hooks for starting
// the controllers.
func (b startGates) Guard() fleet.Guard {
	g := b.Roll.Guard()
	g.MayStart, g.Order, g.Prepare, g.Healthy = b.MayStart, b.Order, b.Prepare, b.Healthy
	g.Release = func(ctx context.Context, machine string) error {
		if err := b.Roll.Release(ctx, machine); err != nil {
			return err
		}
		return b.Prepare(ctx, []string{machine})
	}
	return g
}

func (m Migration) newStartGates(done func(context.Context) error) startGates {
	return startGates{m.newCombinedGates(nil, done), &time.Time{}}
}

// firstElectionTimeout is how long the first controllers have to elect a leader before the others start anyway.
const firstElectionTimeout = 30 * time.Second

// MayStart starts a majority of the controllers first, and the rest once there is a leader. If all start at
// once, the loser of the first election may win the next, and a broker that has already seen the first leader
// never registers; see [Migration.awaitTakeover]. If the first group elects no leader in time, for example
// because one member cannot start, the rest start anyway.
func (b startGates) MayStart(ctx context.Context, starts []rollout.Start) (later []string, err error) {
	later, err = b.combinedGates.MayStart(ctx, starts)
	if err != nil {
		return nil, err
	}
	_, viewErr := b.controllers.Admin.View(ctx)
	switch {
	case viewErr == nil:
		return later, nil
	case !b.held.IsZero():
		if time.Since(*b.held) < timeout.Of(ctx, firstElectionTimeout) {
			return nil, viewErr
		}
		return later, nil
	}
	*b.held = time.Now()
	for _, s := range starts[b.needed(len(starts)):] {
		if !slices.Contains(later, s.Machine) {
			later = append(later, s.Machine)
		}
	}
	return later, nil
}

// needed returns how many of the stopped controllers must start to form a majority. If a majority is already
// running without a leader, it returns all of them.
func (b startGates) needed(stopped int) int {
	all := len(b.controllers.Brokers)
	if missing := all/2 + 1 - (all - stopped); missing > 0 {
		return missing
	}
	return stopped
}

// Prepare formats the directories of all controllers, because a controller that is formatted after the first
// election would not be a voter.
func (b startGates) Prepare(ctx context.Context, _ []string) error {
	return b.combinedGates.Prepare(ctx, slices.Sorted(maps.Keys(b.controllers.Brokers)))
}

// Order returns the restart order of the brokers. If some controllers are already running, machines without a
// running controller go first.
func (b startGates) Order(ctx context.Context, pending []string) ([]rollout.Turn, error) {
	q, err := b.controllers.Admin.View(ctx)
	if err != nil {
		return b.Roll.Order(ctx, pending)
	}
	v, err := b.Admin.View(ctx)
	if err != nil {
		return nil, err
	}
	return b.OrderBy(v, pending, "its broker is the active controller", b.caughtUp(q))
}

// Healthy returns nil once all controllers are voters and the done check passes.
func (b startGates) Healthy(ctx context.Context) error {
	if err := b.controllers.CheckVoters(ctx); err != nil || b.done == nil {
		return err
	}
	return b.done(ctx)
}

// rollbackGuard returns the guard for the last rollback step, in which the brokers restart as plain ZooKeeper
// brokers. Some may have stalled when the controllers stopped, just as when the controllers take over. It
// finishes by deleting the KRaft metadata from the brokers' disks, because a later migration would otherwise
// make them look for controllers that no longer exist.
func (m Migration) rollbackGuard() fleet.Guard {
	g := toleratingStalled(m.Roll, rolling.Roll.Guard)
	g.Healthy = func(ctx context.Context) error {
		if err := m.Roll.Finish(ctx); err != nil {
			return err
		}
		return m.forget(ctx)
	}
	return g
}
