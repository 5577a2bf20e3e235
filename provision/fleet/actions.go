package fleet

import (
	"context"
	"errors"
	"slices"
	"strings"

	"weir/provision/fleet/lockset"
	"weir/provision/fleet/rollout"
)

// Action is a change to the cluster that accompanies a restart. It is repeated at each poll of its gate, so it must be
// idempotent.
type Action struct {
	// Text describes the action's changes in a plan, separated by "; ". It is empty if the declaration calls for none, or if
	// the action only guards or confirms another.
	Text string
	// Do returns nil once the action has taken effect. machines is empty for a cluster-wide gate.
	Do func(ctx context.Context, machines []string) error
}

// OnCluster returns an action that does not depend on the machines.
func OnCluster(text string, do func(context.Context) error) Action {
	return Action{text, func(ctx context.Context, _ []string) error { return do(ctx) }}
}

// OnMachine returns an action that handles one machine at a time.
func OnMachine(text string, do func(ctx context.Context, machine string) error) Action {
	return Action{text, func(ctx context.Context, machines []string) error {
		for _, machine := range machines {
			if err := do(ctx, machine); err != nil {
				return err
			}
		}
		return nil
	}}
}

// Only restricts actions to the machines for which applies returns true.
func Only(applies func(machine string) bool, actions ...Action) (all []Action) {
	for _, a := range actions {
		all = append(all, Action{a.Text, func(ctx context.Context, machines []string) error {
			machines = slices.DeleteFunc(slices.Clone(machines), func(machine string) bool { return !applies(machine) })
			if len(machines) == 0 {
				return nil
			}
			return a.Do(ctx, machines)
		}})
	}
	return all
}

func perform(ctx context.Context, actions []Action, machines ...string) error {
	for _, a := range actions {
		if err := lockset.Check(ctx); err != nil { // not Renew, because the action may rely on an earlier check
			return err
		}
		if err := a.Do(ctx, machines); err != nil {
			return err
		}
	}
	return nil
}

// Actions lists everything that a [Guard] changes. The zero value changes nothing.
type Actions struct {
	// BeforeStart runs just before stopped services are started, and BeforeFirst before the first running service is
	// interrupted. Neither is retried.
	BeforeStart, BeforeFirst []Action
	// These surround the checks CanStop, CheckRejoined, Joined and Healthy.
	CanStop, Rejoined, Joined, Healthy Around
	// RestoreLeaders, if not nil, moves back the leadership that restarts have moved, except to the machines that stop next.
	// [rollout.Conditions.Leaders] describes it, and its error does not stop the change; see [rollout.Rollout.RestoreLeaders].
	RestoreLeaders func(ctx context.Context, stopping []string) error
}

// Around holds the actions of one gate. Before helps the gate's check to pass, and After runs once it has passed.
type Around struct{ Before, After []Action }

// Run polls the gate once. It stops at the first error.
func (a Around) Run(ctx context.Context, check func(context.Context) error, machines ...string) error {
	if err := perform(ctx, a.Before, machines...); err != nil {
		return err
	}
	err := check(ctx)
	if blocked, ok := errors.AsType[*blockedError](err); ok {
		if failed := perform(ctx, []Action{OnCluster("", blocked.unblock)}); failed != nil {
			return errors.Join(failed, err)
		}
	}
	if err != nil {
		return err
	}
	return perform(ctx, a.After, machines...)
}

// Only restricts both lists to the machines for which applies returns true.
func (a Around) Only(applies func(machine string) bool) Around {
	return Around{Only(applies, a.Before...), Only(applies, a.After...)}
}

// Then appends the actions of next to both lists.
func (a Around) Then(next Around) Around {
	return Around{slices.Concat(a.Before, next.Before), slices.Concat(a.After, next.After)}
}

// Needs adds to a check's error the action without which the check will not pass, for [Around.Run] to perform. It is for
// rare actions, which would otherwise need their own observation of the cluster at every poll.
func Needs(err error, action func(context.Context) error) error { return &blockedError{err, action} }

type blockedError struct {
	error
	unblock func(context.Context) error
}

func (e *blockedError) Unwrap() error { return e.error }

// WithActions returns gates that have the checks of g, but other actions.
func WithActions(g Gates, a Actions) Gates { return withActions{g, a} }

type withActions struct {
	Gates
	actions Actions
}

func (g withActions) Actions() Actions { return g.actions }

// Describe returns the guard's conditions and actions, for display in a plan. starts is true if the change also starts
// stopped services. A change that several gates share is listed once.
func Describe(g Restarter, starts bool) rollout.Conditions {
	c, a, listed := g.Conditions(), g.Actions(), map[string]bool{"": true}
	list := func(actions ...[]Action) string {
		var texts []string
		for _, action := range slices.Concat(actions...) {
			for text := range strings.SplitSeq(action.Text, "; ") {
				if !listed[text] {
					texts, listed[text] = append(texts, text), true
				}
			}
		}
		return strings.Join(texts, "; ")
	}
	if !starts {
		a.BeforeStart, a.Joined = nil, Around{}
	}
	c.BeforeActions = list(a.CanStop.Before, a.CanStop.After)
	c.AfterActions = list(a.Rejoined.Before, a.Rejoined.After)
	c.FinalActions = list(a.Healthy.Before, a.Healthy.After)
	c.FirstActions = list(a.BeforeFirst, a.BeforeStart, a.Joined.Before, a.Joined.After)
	return c
}
