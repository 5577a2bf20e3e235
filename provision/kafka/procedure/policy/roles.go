package policy

import (
	"cmp"
	"context"
	"slices"

	"github.com/cenkalti/backoff/v5"

	"weir/provision/fleet"
	"weir/provision/fleet/rollout"
	"weir/provision/kafka"
	"weir/provision/kafka/procedure"
	"weir/provision/kafka/procedure/internal/roles"
	"weir/provision/machine"
)

// WithRoles returns a guard that first makes the declared controllers the voters. g is the guard for the declared
// state, and is consulted only once the quorum matches it.
func WithRoles(g fleet.Guard, change roles.Change) fleet.Guard {
	return &reassigning{Guard: g, change: change}
}

// reassigning extends a guard with the steps that change the roles of nodes.
type reassigning struct {
	fleet.Guard
	change roles.Change
	// absent lists the machines that do not exist yet, as in a preview.
	absent []string
	// pending is true if role steps remained when last checked, and begun if they ever did.
	pending, begun bool
}

// roleSteps returns the remaining steps of the role change. It refuses to combine them with other steps.
func (g *reassigning) roleSteps(ctx context.Context) ([]fleet.Step, error) {
	steps, err := g.change.Steps(ctx, g.absent)
	if g.pending = len(steps) > 0; !g.pending || g.begun {
		return steps, err
	}
	others, err := g.Guard.Steps(ctx)
	if len(others) > 0 { // even if they are blocked, because unblocking them would not resolve the conflict
		if g.change.OnlyRepairs(ctx, g.absent) { // the other steps restart every broker with the declared controllers
			g.pending = false
			return nil, nil
		}
		err = backoff.Permanent(cmp.Or(procedure.Check(g.change.Kind(), procedure.TLSSwitch), procedure.Check(g.change.Kind(), procedure.AuthenticationSwitch)))
	}
	g.begun = err == nil
	return steps, err
}

// MayStart refuses an unsupported role change before anything is modified.
func (g *reassigning) MayStart(ctx context.Context, starts []rollout.Start) ([]string, error) {
	for _, s := range starts {
		if s.New && !slices.Contains(g.absent, s.Machine) {
			g.absent = append(g.absent, s.Machine)
		}
	}
	if _, err := g.roleSteps(ctx); err != nil {
		return nil, err
	}
	if !g.pending {
		return g.Guard.MayStart(ctx, starts)
	}
	if len(g.absent) == 0 {
		if err := g.change.CheckReach(ctx); err != nil {
			return nil, err
		}
	}
	return g.change.MayStart(ctx, starts)
}

// Order returns the order for a plan, in which the declared controllers may not run yet.
func (g *reassigning) Order(ctx context.Context, pending []string) ([]rollout.Turn, error) {
	if g.pending {
		return g.change.Order(ctx, pending)
	}
	return g.Guard.Order(ctx, pending)
}

func (g *reassigning) Steps(ctx context.Context) ([]fleet.Step, error) {
	steps, err := g.roleSteps(ctx)
	if err != nil {
		return nil, err
	}
	if g.begun {
		return append(steps, fleet.Step{Text: roles.FinalText, Gates: unbatched{g.Guard}}), nil
	}
	if steps, err = g.Guard.Steps(ctx); len(steps) > 0 || err != nil {
		return steps, err
	}
	return []fleet.Step{{Gates: g.Guard}}, nil
}

// unbatched holds the gates of the last step of a role change, which restarts each broker individually like the other steps.
type unbatched struct{ fleet.Gates }

func (g unbatched) Order(ctx context.Context, pending []string) ([]rollout.Turn, error) {
	return rollout.Unbatched(g.Gates.Order)(ctx, pending)
}

// Without refuses a role change, and a switch of TLS or authentication.
func (g *reassigning) Without(ctx context.Context, unreachable []string, plans map[string]machine.Plan) (fleet.Guard, map[string]error) {
	partial, deferred := g.Guard.Without(ctx, unreachable, plans)
	var why error
	switch c := g.change; {
	case len(plans) > 0 && slices.ContainsFunc(c.Previous, func(was kafka.Spec) bool { return switchesListeners(c.Spec, was) }):
		why = errSwitch
	case len(plans) > 0 && c.Differs(ctx, unreachable):
		why = errRoles
	default:
		return partial, deferred
	}
	for name := range plans {
		deferred[name] = why
	}
	return partial, deferred
}
