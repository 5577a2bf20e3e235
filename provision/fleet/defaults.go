package fleet

import (
	"context"
	"errors"

	"weir/provision/machine"
	"weir/provision/rollout"
)

// A component embeds the types in this file to declare which parts of a [Guard] it does not need. Its own methods
// take precedence. A type that extends another guard must not embed them, because they could hide that guard's
// methods.

// NoPrechecks implements [Prechecks] for a component that accepts every change.
type NoPrechecks struct{}

// MayLeave returns nil.
func (NoPrechecks) MayLeave(context.Context, []string, []string) error { return nil }

// DefaultPlanner implements [Planner] for a component that changes in one step, and only while all of its
// machines are reachable.
type DefaultPlanner struct{}

// errInterdependent is the reason why servers that depend on each other are not changed while one of them is
// down.
var errInterdependent = errors.New("the servers depend on each other")

// Without defers all changes.
func (DefaultPlanner) Without(_ context.Context, _ []string, plans map[string]machine.Plan) (Guard, map[string]error) {
	deferred := map[string]error{}
	for name := range plans {
		deferred[name] = errInterdependent
	}
	return nil, deferred
}

// Steps returns no steps.
func (DefaultPlanner) Steps(context.Context) ([]Step, error) { return nil, nil }

// FinalSteps returns no steps.
func (DefaultPlanner) FinalSteps(context.Context, []machine.Plan) (map[string][]machine.Step, error) {
	return nil, nil
}

// NoPreparation implements [Preparer] for a component whose services can start at any time.
type NoPreparation struct{}

// MayStart lets all services start concurrently.
func (NoPreparation) MayStart(context.Context, []rollout.Start) ([]string, error) { return nil, nil }

// Prepare does nothing.
func (NoPreparation) Prepare(context.Context, []string) error { return nil }

// BeforeFirst does nothing.
func (NoPreparation) BeforeFirst(context.Context) error { return nil }

// NoHandover implements [Handover] for a component whose servers leave and resume their roles on their own.
type NoHandover struct{}

// Repair does nothing.
func (NoHandover) Repair(context.Context) error { return nil }

// Release does nothing.
func (NoHandover) Release(context.Context, string) error { return nil }

// Admit does nothing.
func (NoHandover) Admit(context.Context, string) error { return nil }

// RestoreLeaders does nothing.
func (NoHandover) RestoreLeaders(context.Context, []string) error { return nil }
