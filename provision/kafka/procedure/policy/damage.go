package policy

import (
	"cmp"
	"context"
	"slices"

	"weir/provision/fleet"
	"weir/provision/fleet/rollout"
	"weir/provision/kafka/procedure/restartgate"
	"weir/provision/kafka/procedure/safety"
	"weir/provision/remote/parallel"
)

// decidedAhead asks for the decision on all restarts before anything changes, so that a refusal is part of the plan.
type decidedAhead struct {
	fleet.Guard
	roll restartgate.Roll
}

// MayStart leaves the decision to the gates if the change first starts a stopped broker, which a remedy may require, or if no broker responds.
func (g decidedAhead) MayStart(ctx context.Context, starts []rollout.Start) (later []string, err error) {
	deciding, cancel := context.WithCancel(ctx)
	defer cancel()
	mayStart := func() (err error) {
		if later, err = g.Guard.MayStart(ctx, starts); err != nil {
			cancel()
		}
		return err
	}
	err = parallel.Do(mayStart, func() error { return g.decide(deciding, starts) })
	return later, err
}

func (g decidedAhead) decide(ctx context.Context, starts []rollout.Start) error {
	var restarted []string
	observed := g.roll.Observed()
	for _, s := range starts {
		if s.New { // it has no files yet, although the machine that it replaces may be serving under its ID
			observed.Nodes = slices.DeleteFunc(observed.Nodes, func(n safety.Node) bool { return n.Machine == s.Machine })
		} else if s.Runs {
			restarted = append(restarted, s.Machine)
		} else if g.roll.Declares(s.Machine) {
			return nil
		}
	}
	i := g.roll.Intent(restarted...)
	if i.Ahead = true; len(i.Nodes) == 0 {
		return nil
	}
	d, _ := observed.Decide(ctx, i)
	return cmp.Or(ctx.Err(), d.Err())
}
