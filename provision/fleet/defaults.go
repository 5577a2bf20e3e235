package fleet

import (
	"context"
	"errors"

	"weir/provision/fleet/rollout"
	"weir/provision/machine"
)

// Defaults implements the parts of a [Guard] that a simple component does not need. Such a component accepts every change,
// applies it in one step while all machines are reachable, and has no actions. Its own methods take precedence. A type that
// extends another guard must not embed Defaults, because that could hide the other guard's methods.
type Defaults struct{}

// MayLeave returns nil.
func (Defaults) MayLeave(context.Context, []string, []string) error { return nil }

// errInterdependent is the reason why servers that depend on each other are not changed while one of them is
// down.
var errInterdependent = errors.New("the servers depend on each other")

// Without defers all changes.
func (Defaults) Without(_ context.Context, _ []string, plans map[string]machine.Plan) (Guard, map[string]error) {
	deferred := map[string]error{}
	for name := range plans {
		deferred[name] = errInterdependent
	}
	return nil, deferred
}

// Steps returns no steps.
func (Defaults) Steps(context.Context) ([]Step, error) { return nil, nil }

// FinalSteps returns no steps.
func (Defaults) FinalSteps(context.Context, []machine.Plan) (map[string][]machine.Step, error) {
	return nil, nil
}

// MayStart lets all services start concurrently.
func (Defaults) MayStart(context.Context, []rollout.Start) ([]string, error) { return nil, nil }

// CheckData returns nil.
func (Defaults) CheckData(context.Context, []string) error { return nil }

// Actions returns no actions.
func (Defaults) Actions() Actions { return Actions{} }
