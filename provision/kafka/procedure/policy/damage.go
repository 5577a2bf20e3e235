package policy

import (
	"cmp"
	"context"

	"weir/provision/fleet"
	"weir/provision/fleet/rollout"
	"weir/provision/kafka/procedure/restartgate"
)

// decidedAhead asks for the decision on all restarts before anything changes, so that a refusal is part of the plan.
type decidedAhead struct {
	fleet.Guard
	roll restartgate.Roll
}

// MayStart leaves the decision to the gates if the change first starts a stopped broker, which a remedy may require, or if no broker responds.
func (g decidedAhead) MayStart(ctx context.Context, starts []rollout.Start) (later []string, err error) {
	if later, err = g.Guard.MayStart(ctx, starts); err != nil {
		return later, err
	}
	var restarted []string
	for _, s := range starts {
		if s.Runs {
			restarted = append(restarted, s.Machine)
		} else if !s.New && g.roll.Declares(s.Machine) {
			return later, nil
		}
	}
	i := g.roll.Intent(restarted...)
	if i.Ahead = true; len(i.Nodes) == 0 {
		return later, nil
	}
	d, _ := g.roll.Observed().Decide(ctx, i)
	return later, cmp.Or(ctx.Err(), d.Err())
}
