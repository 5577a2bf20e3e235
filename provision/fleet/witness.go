package fleet

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"
	"sync"

	"weir/provision/health"
	"weir/provision/machine"
	"weir/provision/remote"
	"weir/provision/rollout"
)

// Witness uses a cluster while it is changed, as its clients do.
type Witness interface {
	// Begin is called before a running service is disturbed, until it says that it has begun:
	// not before a machine whose service is no part of the cluster, as while it fails.
	Begin(ctx context.Context, machine string) bool
	// Mark is called with each event of the rollout.
	Mark(rollout.Event)
	// Holds is a gate after each machine that was disturbed, and once more after the last
	// of them, when the guard's gate for the whole holds: it fails while clients miss
	// something.
	Holds(ctx context.Context) error
}

// witnessed has a witness see a rollout that disturbs what runs.
func attachWitness(ctx context.Context, r *rollout.Rollout, w Witness) {
	if w == nil || len(r.Running) == 0 {
		return
	}
	before, after, observe := r.Before, r.After, r.Observe
	if before == nil {
		before = func(context.Context, string) error { return nil }
	}
	begun := false
	r.Before = func(ctx context.Context, name string) error {
		if err := before(ctx, name); err != nil || begun {
			return err
		}
		if begun = w.Begin(ctx, name); !begun {
			return nil
		}
		return before(ctx, name) // seconds have passed
	}
	r.After = func(ctx context.Context, name string) error {
		if after != nil {
			if err := after(ctx, name); err != nil {
				return err
			}
		}
		return w.Holds(ctx)
	}
	if healthy := r.Healthy; healthy != nil {
		r.Healthy = func(ctx context.Context) error { // leaders have moved back meanwhile
			if err := healthy(ctx); err != nil {
				return err
			}
			return w.Holds(ctx)
		}
	}
	r.Observe = func(e rollout.Event) {
		w.Mark(e)
		if observe != nil {
			observe(e)
		}
	}
}

// present separates the targets that answer from those whose part of the change has to wait: machines of
// change.Had that do not. Where machines leave at the same time, the change needs all; and where servers need
// each other, one of them at least.
func (f *Fleet) deferUnreachable(ctx context.Context, targets map[string]Target, change Change) (reachable map[string]Target, later map[string]error) {
	reachable, later = maps.Clone(targets), map[string]error{}
	if change.Later == nil || len(change.Leaving) > 0 {
		return reachable, later
	}
	had := maps.Clone(targets)
	maps.DeleteFunc(had, func(name string, _ Target) bool { return !change.Had[name] })
	var mu sync.Mutex
	_ = f.each(had, func(name string, t Target) error {
		_, err := f.Pool.Get(ctx, t.Host)
		if _, unreachable := errors.AsType[*remote.UnreachableError](err); unreachable && ctx.Err() == nil {
			mu.Lock()
			defer mu.Unlock()
			delete(reachable, name)
			later[name] = err
		}
		return nil
	})
	if len(reachable) == 0 && !change.Guard.isZero() {
		return maps.Clone(targets), map[string]error{}
	}
	return reachable, later
}

// errTogether is the reason for which servers that need each other do not change while one is off.
var errInterdependent = errors.New("they need each other")

// putOff adds the machines to later that must not change while those in later do not answer, and returns the
// guard for the others.
func deferDependents(ctx context.Context, g Guard, plans map[string]machine.Plan, later map[string]error) Guard {
	if g.isZero() || len(later) == 0 {
		return g
	}
	down := slices.Sorted(maps.Keys(later))
	changing := maps.Clone(plans)
	maps.DeleteFunc(changing, func(_ string, p machine.Plan) bool { return p.Empty() })
	waits := map[string]error{}
	if g.Without != nil {
		g, waits = g.Without(ctx, down, changing)
	} else {
		g = Guard{}
		for name := range changing {
			waits[name] = errInterdependent
		}
	}
	for name, why := range waits {
		reason := why.Error()
		if all, ok := errors.AsType[*health.Error](why); ok && len(all.Findings) > 1 { // each machine has the same ones
			reason = fmt.Sprintf("%v, and %d more", all.Findings[0], len(all.Findings)-1)
		}
		later[name] = fmt.Errorf("its servers change once %s can be reached again: %s", strings.Join(down, ", "), reason)
	}
	return g
}
