package fleet

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"
	"sync"

	"weir/provision/fleet/health"
	"weir/provision/fleet/rollout"
	"weir/provision/machine"
	"weir/provision/remote"
)

// Canary is a canary that uses a cluster like a client while the cluster is being changed.
type Canary interface {
	// Begin is called before each disruptive change until it returns true to indicate that the canary has
	// started. It returns false for a machine whose service is not part of the cluster, for example because it
	// is crashing.
	Begin(ctx context.Context, machine string) bool
	// Mark is called for each rollout event.
	Mark(rollout.Event)
	// Holds is a gate that fails while clients are affected. It is checked after each batch of machines, and
	// once more at the end after the guard's cluster-wide gate has passed.
	Holds(ctx context.Context) error
}

// attachWitness adds w to the gates and events of a rollout that interrupts running services.
func attachWitness(ctx context.Context, r *rollout.Rollout, w Canary) {
	if w == nil || len(r.Running) == 0 {
		return
	}
	before, observe := r.Before, r.Observe
	if before == nil {
		before = func(context.Context, string) error { return nil }
	}
	begun := false
	if checkData := r.CheckData; checkData != nil { // only afterwards, because a new topic can crash a damaged server
		r.CheckData = func(ctx context.Context, batch []string) error {
			err := checkData(ctx, batch)
			if err == nil && !begun {
				begun = w.Begin(ctx, batch[0])
			}
			return err
		}
	}
	r.Before = func(ctx context.Context, name string) error {
		if err := before(ctx, name); err != nil || begun {
			return err
		}
		if begun = w.Begin(ctx, name); !begun {
			return nil
		}
		return before(ctx, name) // check again, because starting the canary takes a few seconds
	}
	holds := func(ctx context.Context) error {
		rollout.Announce(ctx, "the canary is writing and reading back its records")
		return w.Holds(ctx)
	}
	r.AfterBatch = holds
	if healthy := r.Healthy; healthy != nil {
		r.Healthy = func(ctx context.Context) error { // check once more, because leadership has moved back in the meantime
			if err := healthy(ctx); err != nil {
				return err
			}
			return holds(ctx)
		}
	}
	r.Observe = func(e rollout.Event) {
		w.Mark(e)
		if observe != nil {
			observe(e)
		}
	}
}

// deferUnreachable splits targets into those to change now and those to defer, which are the unreachable
// machines in change.Had. Nothing is deferred if the change also removes machines, or if the servers depend on
// each other and none of them is reachable.
func (f *Fleet) deferUnreachable(ctx context.Context, targets map[string]Target, change Change) (reachable map[string]Target, later map[string]error) {
	reachable, later = maps.Clone(targets), map[string]error{}
	if change.OnDeferred == nil || len(change.Leaving) > 0 {
		return reachable, later
	}
	had := maps.Clone(targets)
	maps.DeleteFunc(had, func(name string, _ Target) bool { return !change.Installed[name] })
	var mu sync.Mutex
	_ = f.each(had, func(name string, t Target) error {
		err := f.Pool.Connect(ctx, t.Host)
		if _, unreachable := errors.AsType[*remote.UnreachableError](err); unreachable && ctx.Err() == nil {
			mu.Lock()
			defer mu.Unlock()
			delete(reachable, name)
			later[name] = err
		}
		return nil
	})
	if len(reachable) == 0 && change.Guard != nil {
		return maps.Clone(targets), map[string]error{}
	}
	return reachable, later
}

// deferDependents adds to later the machines that must not change while those already in later are unreachable.
// It returns the guard for the remaining machines.
func deferDependents(ctx context.Context, g Guard, plans map[string]machine.Plan, later map[string]error) Guard {
	if g == nil || len(later) == 0 {
		return g
	}
	down := slices.Sorted(maps.Keys(later))
	changing := maps.Clone(plans)
	maps.DeleteFunc(changing, func(_ string, p machine.Plan) bool { return p.Empty() })
	g, waits := g.Without(ctx, down, changing)
	for name, why := range waits {
		if _, refused := errors.AsType[NotDeferrable](why); refused {
			later[name] = fmt.Errorf("%w: %w", why, later[down[0]])
			continue
		}
		reason := why.Error()
		if all, ok := errors.AsType[*health.Error](why); ok && len(all.Findings) > 1 { // abbreviate, because every machine has the same findings
			reason = fmt.Sprintf("%v (and %d more)", all.Findings[0], len(all.Findings)-1)
		}
		later[name] = fmt.Errorf("changes are deferred until %s can be reached: %s", strings.Join(down, ", "), reason)
	}
	return g
}
