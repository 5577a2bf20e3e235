package migration

import (
	"context"

	"weir/provision/fleet"
	"weir/provision/fleet/rollout"
	"weir/provision/kafka/procedure/restartgate"
)

// toleratingStalled restarts stalled leaders first, even though their partitions are under-replicated, and does
// not wait for replicas that a stalled leader keeps out of the ISR.
type toleratingStalled struct {
	fleet.Gates
	roll restartgate.Roll
	// gatesFor builds the underlying gates for a Roll that ignores those replicas.
	gatesFor func(restartgate.Roll) fleet.Gates
}

func tolerateStalled(r restartgate.Roll, gatesFor func(restartgate.Roll) fleet.Gates) fleet.Gates {
	return toleratingStalled{gatesFor(r), r, gatesFor}
}

func (t toleratingStalled) Order(ctx context.Context, pending []string) ([]rollout.Turn, error) {
	r, err := t.roll.IgnoreStalled(ctx)
	if err != nil {
		return nil, err
	}
	turns, err := t.gatesFor(r).Order(ctx, pending)
	return r.StalledFirst(turns), err
}

func (t toleratingStalled) CanStop(ctx context.Context, machine string) error {
	r, err := t.roll.IgnoreStalled(ctx)
	if err != nil {
		return err
	}
	return t.gatesFor(r).CanStop(ctx, machine)
}

func (t toleratingStalled) CheckRejoined(ctx context.Context, machine string) error {
	r, err := t.roll.IgnoreStalled(ctx)
	if err != nil {
		return err
	}
	return t.gatesFor(r).CheckRejoined(ctx, machine)
}

func (t toleratingStalled) Actions() fleet.Actions {
	a := t.Gates.Actions()
	a.RestoreLeaders = func(ctx context.Context, stopping []string) error {
		r, err := t.roll.IgnoreStalled(ctx)
		if err != nil {
			return err
		}
		return r.RestoreLeaders(ctx, stopping)
	}
	return a
}
