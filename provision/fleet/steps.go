package fleet

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"time"

	"weir/provision/fleet/lockset"
	"weir/provision/fleet/rollout"
	"weir/provision/machine"
	"weir/provision/remote"
)

// Step is one part of a multi-step change. It must pass its own gates before the next step starts.
type Step struct {
	// Text is a human-readable description of the step.
	Text string
	// States holds the desired state of each machine after the step. Machines that are not listed are
	// unchanged.
	States map[string]machine.State
	// Leaving are the machines that the step removes the component from.
	Leaving []string
	// Restart, if set, makes the step do nothing but restart this unit on the machines in On, in the order of Gates.
	Restart string
	On      []string
	// Gates is required unless Do is set.
	Gates Gates
	// Do, if set, makes the step a single operation on the cluster. Such a step can be the last in the list,
	// because the declared state is always applied after it.
	Do func(ctx context.Context) error
	// Final is true if the step cannot be undone.
	Final bool
}

// maxSteps aborts a change whose steps do not converge. Growing or shrinking the largest ensemble takes fewer
// steps.
const maxSteps = 64

// runIntermediateSteps applies all steps except the last, and returns the last step with updated plans. All
// machines must already be staged, because the fix that a refusal suggests may need newly created users and
// directories.
func (f *Fleet) runIntermediateSteps(ctx context.Context, targets, reachable map[string]Target, plans map[string]machine.Plan, change Change) (map[string]machine.Plan, Step, error) {
	last := Step{Gates: change.Guard}
	if change.Guard == nil || !slices.ContainsFunc(slices.Collect(maps.Values(plans)), func(p machine.Plan) bool { return len(p.In(machine.Switch)) > 0 }) {
		return plans, last, nil
	}
	todo, err := nextSteps(ctx, change.Guard)
	if err != nil {
		return nil, last, fmt.Errorf("no services were changed: %w", err)
	}
	for taken := 0; len(todo) > 1 || len(todo) == 1 && todo[0].Do != nil; taken++ {
		if taken == maxSteps {
			return nil, last, fmt.Errorf("change did not converge after %d steps; next step: %s", taken, todo[0].Text)
		}
		if err := withEvents(change, todo[0].Text, func() error { return f.advance(ctx, todo[0], targets, reachable, change) }); err != nil {
			return nil, last, fmt.Errorf("%s: %w", todo[0].Text, err)
		}
		if todo, err = nextSteps(ctx, change.Guard); err != nil {
			return nil, last, err
		}
		if plans, err = f.plans(ctx, targets, reachable, change.Leaving); err != nil {
			return nil, last, err
		}
	}
	if len(todo) == 1 {
		last = todo[0]
	}
	return plans, last, nil
}

// nextSteps returns the remaining steps. It rejects a next step that would change machines without any gates.
func nextSteps(ctx context.Context, g Guard) ([]Step, error) {
	todo, err := g.Steps(ctx)
	if err == nil && len(todo) > 0 && todo[0].Do == nil && todo[0].Gates == nil {
		return nil, fmt.Errorf("step %q has no gates", todo[0].Text)
	}
	return todo, err
}

// withEvents runs do and, if text is not empty, reports its start and completion to change.Gate.
func withEvents(change Change, text string, do func() error) error {
	began := time.Now()
	emit := func(phase rollout.Phase) {
		if change.Gate != nil && text != "" {
			change.Gate(rollout.Event{Step: rollout.Step(text), Phase: phase, Took: time.Since(began)})
		}
	}
	emit(rollout.Started)
	if err := do(); err != nil {
		return err
	}
	emit(rollout.Finished)
	return nil
}

func (f *Fleet) advance(ctx context.Context, s Step, targets, reachable map[string]Target, change Change) error {
	if err := lockset.Check(ctx); err != nil { // not Renew, because the step follows from an earlier observation
		return err
	}
	all := maps.Clone(targets)
	maps.Copy(all, reachable)
	if s.Do != nil {
		return s.Do(ctx)
	}
	if s.Restart != "" {
		if err := beforeFirst(ctx, s.Gates, len(s.On) > 0); err != nil {
			return err
		}
		hosts := map[string]remote.Host{}
		for _, name := range s.On {
			hosts[name] = all[name].Host
		}
		return f.RestartLocked(ctx, hosts, Restart{Unit: s.Restart, Pending: s.On, Guard: s.Gates, Canary: change.Canary, Pacing: change.Pacing, Step: change.Step, Gate: change.Gate})
	}
	if err := f.uninstallReplaced(ctx, s, reachable, change); err != nil {
		return err
	}
	now := map[string]Target{}
	for name, state := range s.States {
		if t, ok := all[name]; ok { // a leaving machine may be unreachable
			now[name] = Target{Host: t.Host, State: state}
		}
	}
	leaves := func(name string) bool { return slices.Contains(s.Leaving, name) }
	parting := maps.Clone(reachable)
	maps.DeleteFunc(parting, func(name string, _ Target) bool { return !leaves(name) })
	change.Leaving = maps.Clone(change.Leaving)
	maps.DeleteFunc(change.Leaving, func(name string, _ DepartingMachine) bool { return !leaves(name) })
	plans, err := f.plans(ctx, now, parting, change.Leaving)
	if err != nil {
		return err
	}
	maps.Copy(now, parting)
	if err := f.phase(ctx, now, plans, machine.Stage, change); err != nil {
		return err
	}
	return f.switchOver(ctx, now, plans, s.Gates, change)
}

// plans observes all machines and returns the plan for each.
func (f *Fleet) plans(ctx context.Context, targets, reachable map[string]Target, leaving map[string]DepartingMachine) (map[string]machine.Plan, error) {
	all := maps.Clone(targets)
	maps.Copy(all, reachable)
	observations := f.Observe(ctx, all)
	plans, err := f.compare(ctx, targets, reachable, observations)
	return plans, errors.Join(err, removals(leaving, reachable, observations, plans))
}
