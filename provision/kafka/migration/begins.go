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

// startGates has the gates while the controllers start.
type startGates struct {
	combinedGates
	// held is when the last of them began to wait for the first.
	held *time.Time
}

// Guard is that of the brokers, as no controller may lead yet, but for the start of the controllers.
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

// leads limits the time in which the first controllers elect a leader before the others start.
const firstElectionTimeout = 30 * time.Second

// MayStart starts a majority of the controllers first, and the others once one leads. Where all
// start at once, one that lost the first election may win the next, and a broker that has heard
// of the first leader by then registers with none: see [Migration.takeOver]. Where the first do
// not elect one in time, as one of them cannot start, the others may.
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

// needed returns how many of the controllers that are away a majority needs; all of them where
// enough run, and yet none leads.
func (b startGates) needed(stopped int) int {
	all := len(b.controllers.Brokers)
	if missing := all/2 + 1 - (all - stopped); missing > 0 {
		return missing
	}
	return stopped
}

// Prepare formats the directories of all controllers: one that is formatted after the first election
// would not be a voter.
func (b startGates) Prepare(ctx context.Context, _ []string) error {
	return b.combinedGates.Prepare(ctx, slices.Sorted(maps.Keys(b.controllers.Brokers)))
}

// Order returns the brokers' order. Where some controllers run already, machines without a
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
	return b.OrderBy(v, pending, "its broker is the controller", b.caughtUp(q))
}

// Healthy holds once all controllers vote, and what else is to be done is.
func (b startGates) Healthy(ctx context.Context) error {
	if err := b.controllers.CheckVoters(ctx); err != nil || b.done == nil {
		return err
	}
	return b.done(ctx)
}

// returned returns the guard while brokers go back to ZooKeeper alone. Some may have stalled when the controllers ended,
// as they do when those take over. It ends with what KRaft left on the brokers' disks: with that, another migration would
// have them look for controllers that are no more.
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
