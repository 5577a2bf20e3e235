package fleet

import (
	"context"

	"weir/provision/fleet/rollout"
	"weir/provision/machine"
)

// Guard keeps a component available while its machines are changed. A component whose servers are independent of
// each other has a nil Guard.
//
// Its methods only read. Anything that changes the cluster is an [Action] or a [Step], which the fleet performs.
//
// Every method is required, and none is discovered by a type assertion, so a check cannot be lost between a
// component and the fleet. To extend a guard, embed it in a named type and override methods; all others are
// still forwarded. The files in testdata/calls show the order of the calls.
//
// Joined and the methods of [Restarter] are retried until they return nil or stall; see [rollout.Await]. Their error
// describes the unmet condition, and is a *backoff.PermanentError if waiting cannot help. An error from
// any other method aborts the change.
type Guard interface {
	// MayLeave checks, before anything is changed, that the leaving machines can be removed safely. unreachable lists
	// the leaving machines that cannot be reached, and interrupted lists the machines whose services the change will
	// stop or restart.
	MayLeave(ctx context.Context, unreachable, interrupted []string) error
	// Without returns the guard for a change that skips the unreachable machines. plans holds the pending
	// changes of the other machines, and deferred gives the reason for each one that must not change in the
	// meantime. The guard may be nil only if all of them are deferred.
	Without(ctx context.Context, unreachable []string, plans map[string]machine.Plan) (g Guard, deferred map[string]error)
	// Steps is called after the stage phase and splits the change into steps, based on the current state of the
	// cluster. The last step is the declared state, so a simple change has one step or none. Only the first
	// step is applied before Steps is called again, because leadership may have moved.
	Steps(ctx context.Context) ([]Step, error)
	// FinalSteps predicts the changes of the actions around Healthy, for display in a plan, keyed by machine or
	// by "" for the cluster. It assumes that the plans in restarts have been applied by then, each in the order of its steps.
	// A step of the stage phase belongs to [Actions.BeforeFirst] if there are restarts.
	FinalSteps(ctx context.Context, restarts []machine.Plan) (map[string][]machine.Step, error)
	Gates
}

// NotDeferrable is a reason from [Guard.Without] that fails the change instead of deferring it.
type NotDeferrable struct{ Reason string }

func (e NotDeferrable) Error() string { return e.Reason }

// Gates control one step of a change. Services that are not running, such as on new machines or after a crash,
// are started before any other is stopped. The running ones are then changed in the order of the Restarter.
type Gates interface {
	// MayStart checks that services can start, given the current state of their machines. It is called before
	// anything is changed, and again just before stopped services are started. The machines in later must wait
	// until the others are serving.
	MayStart(ctx context.Context, starts []rollout.Start) (later []string, err error)
	// Joined checks that the services that were just started have joined the cluster. It is used instead of
	// Healthy while other machines still have to be changed.
	Joined(ctx context.Context) error
	Restarter
}

// Restarter controls a rolling restart. [MayStop], [IsBack] and [Complete] combine its checks with its actions.
type Restarter interface {
	// Order sorts the pending machines into a safe order. It is called before each batch, because leadership
	// may have moved. It may put machines into one batch only if stopping one has no effect on the gates of the others;
	// see [rollout.Rollout.Order].
	Order(ctx context.Context, pending []string) ([]rollout.Turn, error)
	// CanStop checks that a machine's service can be stopped safely.
	CanStop(ctx context.Context, machine string) error
	// CheckData is the expensive part of the gate before a batch stops, such as a scan of all servers' files. It is called once
	// CanStop has passed and the hooks have run, and CanStop is checked again afterwards.
	CheckData(ctx context.Context, machines []string) error
	// CheckRejoined checks that the machine's server is back.
	CheckRejoined(ctx context.Context, machine string) error
	// Healthy checks the whole cluster at the end of every change.
	Healthy(ctx context.Context) error
	// Conditions describes what CanStop, CheckRejoined and Healthy wait for.
	Conditions() rollout.Conditions
	// Actions lists the changes that the fleet makes around the checks. It performs no I/O.
	Actions() Actions
}

// CheckStop runs both checks before a stop, without any action.
func CheckStop(ctx context.Context, g Restarter, machine string) error {
	if err := g.CanStop(ctx, machine); err != nil {
		return err
	}
	return g.CheckData(ctx, []string{machine})
}

// MayStop runs CanStop with its actions. It returns nil once the machine's service can be stopped safely.
func MayStop(ctx context.Context, g Restarter, machine string) error {
	return g.Actions().CanStop.runOn(ctx, g.CanStop, machine)
}

// IsBack runs CheckRejoined with its actions. It returns nil once the machine's server has rejoined the cluster.
func IsBack(ctx context.Context, g Restarter, machine string) error {
	return g.Actions().Rejoined.runOn(ctx, g.CheckRejoined, machine)
}

// Complete runs Healthy with its actions. It returns nil once the change is complete.
func Complete(ctx context.Context, g Restarter) error { return g.Actions().Healthy.Run(ctx, g.Healthy) }

func (a Around) runOn(ctx context.Context, check func(context.Context, string) error, machine string) error {
	return a.Run(ctx, func(ctx context.Context) error { return check(ctx, machine) }, machine)
}

// attachGates sets the gates of a rollout that surround each machine's switch, and the last one.
func attachGates(r *rollout.Rollout, g Restarter) {
	a := g.Actions()
	r.Check = func(ctx context.Context, machine string) error {
		return Around{Before: a.CanStop.Before}.runOn(ctx, g.CanStop, machine)
	}
	r.Before = func(ctx context.Context, machine string) error { return MayStop(ctx, g, machine) }
	r.After = func(ctx context.Context, machine string) error { return IsBack(ctx, g, machine) }
	r.Healthy = func(ctx context.Context) error { return Complete(ctx, g) }
	r.CheckData, r.RestoreLeaders = g.CheckData, a.RestoreLeaders
}
