package fleet

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"time"

	"weir/provision/machine"
	"weir/provision/remote"
	"weir/provision/rollout"
)

// Step is a part of a change, made with gates of its own before the next.
type Step struct {
	// Text says what it does, to a person.
	Text string
	// States are the declared states of machines after the step; others are left alone.
	States map[string]machine.State
	// Leaving are the machines that the component is taken off.
	Leaving []string
	// Restart is a unit that is restarted on one machine, On, and nothing else is done.
	Restart, On string
	Guard       Guard
	// Do, where it is set, is all that the step does: it asks the cluster itself. Such a
	// step need not be followed by another one: the declared state comes after it.
	Do func(ctx context.Context) error
	// Final says that the step cannot be undone.
	Final bool
}

// mostSteps ends a change whose steps lead nowhere: the largest ensemble grows, or
// shrinks, in fewer.
const maxSteps = 64

// approach takes all steps but the last, and says what that one is to do. All machines are staged
// by then: what a refusal advises may need users and directories that are new.
func (f *Fleet) runIntermediateSteps(ctx context.Context, targets, reachable map[string]Target, plans map[string]machine.Plan, change Change) (map[string]machine.Plan, Step, error) {
	last, next := Step{Guard: change.Guard}, change.Guard.Steps
	if next == nil || !slices.ContainsFunc(slices.Collect(maps.Values(plans)), func(p machine.Plan) bool { return len(p.In(machine.Switch)) > 0 }) {
		return plans, last, nil
	}
	todo, err := next(ctx)
	if err != nil {
		return nil, last, fmt.Errorf("no service was touched: %w", err)
	}
	for taken := 0; len(todo) > 1 || len(todo) == 1 && todo[0].Do != nil; taken++ {
		if taken == maxSteps {
			return nil, last, fmt.Errorf("%d steps were taken, and the next is still: %s", taken, todo[0].Text)
		}
		if err := withEvents(change, todo[0].Text, func() error { return f.advance(ctx, todo[0], targets, reachable, change) }); err != nil {
			return nil, last, fmt.Errorf("%s: %w", todo[0].Text, err)
		}
		if todo, err = next(ctx); err != nil {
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

// told does a step, and reports its events where it has a text.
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
	all := maps.Clone(targets)
	maps.Copy(all, reachable)
	if s.Do != nil {
		return s.Do(ctx)
	}
	if s.Restart != "" {
		return f.restart(ctx, map[string]remote.Host{s.On: all[s.On].Host},
			Restart{Unit: s.Restart, Pending: []string{s.On}, Guard: s.Guard, Witness: change.Witness, Step: change.Step, Gate: change.Gate})
	}
	now := map[string]Target{}
	for name, state := range s.States {
		if t, ok := all[name]; ok { // one that leaves may be out of reach
			now[name] = Target{Host: t.Host, State: state}
		}
	}
	leaves := func(name string) bool { return slices.Contains(s.Leaving, name) }
	parting := maps.Clone(reachable)
	maps.DeleteFunc(parting, func(name string, _ Target) bool { return !leaves(name) })
	change.Guard, change.Leaving = s.Guard, maps.Clone(change.Leaving)
	maps.DeleteFunc(change.Leaving, func(name string, _ Leaver) bool { return !leaves(name) })
	plans, err := f.plans(ctx, now, parting, change.Leaving)
	if err != nil {
		return err
	}
	maps.Copy(now, parting)
	if err := f.phase(ctx, now, plans, machine.Stage, change); err != nil {
		return err
	}
	return f.switchOver(ctx, now, plans, change)
}

// plans looks at all machines and says what is to be done to each.
func (f *Fleet) plans(ctx context.Context, targets, reachable map[string]Target, leaving map[string]Leaver) (map[string]machine.Plan, error) {
	all := maps.Clone(targets)
	maps.Copy(all, reachable)
	observations := f.Observe(ctx, all)
	plans, err := f.compare(ctx, targets, reachable, observations)
	return plans, errors.Join(err, removals(leaving, reachable, observations, plans))
}
