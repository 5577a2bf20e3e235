package fleet

import (
	"context"

	"weir/provision/machine"
	"weir/provision/rollout"
)

// Guard keeps a component available while its machines are changed. A component whose servers are independent of
// each other has a nil Guard.
//
// Every method is required, and none is discovered by a type assertion, so a check cannot be lost between a
// component and the fleet. To extend a guard, embed it in a named type and override methods; all others are
// still forwarded. The files in testdata/calls show the order of the calls.
//
// Joined and the methods of [Restarter] are retried until they return nil or stall; see [rollout.Await]. Their error
// describes the unmet condition, and is a *backoff.PermanentError if waiting cannot help. An error from
// any other method aborts the change.
type Guard interface {
	Prechecks
	Planner
	Gates
}

// Prechecks run before anything is changed.
type Prechecks interface {
	// MayLeave checks that the leaving machines can be removed safely. unreachable lists the leaving machines
	// that cannot be reached, and interrupted lists the machines whose services the change will stop or
	// restart.
	MayLeave(ctx context.Context, unreachable, interrupted []string) error
}

// NotDeferrable is a reason from [Planner.Without] that fails the change instead of deferring it.
type NotDeferrable struct{ Reason string }

func (e NotDeferrable) Error() string { return e.Reason }

// Planner decides how a change is carried out.
type Planner interface {
	// Without returns the guard for a change that skips the unreachable machines. plans holds the pending
	// changes of the other machines, and deferred gives the reason for each one that must not change in the
	// meantime. The guard may be nil only if all of them are deferred.
	Without(ctx context.Context, unreachable []string, plans map[string]machine.Plan) (g Guard, deferred map[string]error)
	// Steps is called after the stage phase and splits the change into steps, based on the current state of the
	// cluster. The last step is the declared state, so a simple change has one step or none. Only the first
	// step is applied before Steps is called again, because leadership may have moved.
	Steps(ctx context.Context) ([]Step, error)
	// FinalSteps returns the Finish steps that Healthy would perform, for display in a plan, keyed by machine or
	// by "" for the cluster. It assumes that the plans in restarts have been applied by then, each in the order of its steps.
	FinalSteps(ctx context.Context, restarts []machine.Plan) (map[string][]machine.Step, error)
}

// Gates control one step of a change. Services that are not running, such as on new machines or after a crash,
// are started before any other is stopped. The running ones are then changed in the order of the Restarter.
type Gates interface {
	Preparer
	// Joined checks that the services that were just started have joined the cluster. It is used instead of
	// Healthy while other machines still have to be changed.
	Joined(ctx context.Context) error
	Restarter
}

// Preparer gets the machines and the cluster ready for one step of a change.
type Preparer interface {
	// MayStart checks that services can start, given the current state of their machines. It is called before
	// anything is changed, and again just before stopped services are started. The machines in later must wait
	// until the others are serving.
	MayStart(ctx context.Context, starts []rollout.Start) (later []string, err error)
	// Prepare runs just before stopped services are started.
	Prepare(ctx context.Context, machines []string) error
	// BeforeFirst runs once, before the first running service is interrupted.
	BeforeFirst(ctx context.Context) error
}

// Restarter controls a rolling restart. Call its per-machine methods through [MayStop] and [IsBack].
type Restarter interface {
	// Order sorts the pending machines into a safe order. It is called before each batch, because leadership
	// may have moved. It may put machines into one batch only if stopping one has no effect on the gates of the others;
	// see [rollout.Rollout.Order].
	Order(ctx context.Context, pending []string) ([]rollout.Turn, error)
	// CanStop checks that a machine's service can be stopped safely.
	CanStop(ctx context.Context, machine string) error
	// CheckRejoined checks that the machine's server is back.
	CheckRejoined(ctx context.Context, machine string) error
	// Healthy runs at the end of every change. It performs any remaining work and checks the whole cluster.
	Healthy(ctx context.Context) error
	// Conditions describes what CanStop, CheckRejoined and Healthy wait for.
	Conditions() rollout.Conditions
	Handover
}

// Handover changes the roles of servers around a restart.
type Handover interface {
	// Repair runs before CanStop. It repairs servers that cannot recover on their own and would otherwise block
	// that gate forever.
	Repair(ctx context.Context) error
	// Release runs after CanStop, and prepares the other servers to run without the machine.
	Release(ctx context.Context, machine string) error
	// Admit runs after CheckRejoined, and restores the machine's server to its role in the cluster.
	Admit(ctx context.Context, machine string) error
	// RestoreLeaders moves back the leadership that restarts have moved, except to the machines that stop next. It is called only
	// if Conditions describes it, and its error does not stop the change; see [rollout.Rollout.RestoreLeaders].
	RestoreLeaders(ctx context.Context, stopping []string) error
}

// MayStop runs Repair, CanStop and Release. It returns nil once the machine's service can be stopped safely.
func MayStop(ctx context.Context, g Restarter, machine string) error {
	if err := checkStop(ctx, g, machine); err != nil {
		return err
	}
	return g.Release(ctx, machine)
}

func checkStop(ctx context.Context, g Restarter, machine string) error {
	if err := g.Repair(ctx); err != nil {
		return err
	}
	return g.CanStop(ctx, machine)
}

// IsBack runs CheckRejoined and Admit. It returns nil once the machine's server has rejoined the cluster.
func IsBack(ctx context.Context, g Restarter, machine string) error {
	if err := g.CheckRejoined(ctx, machine); err != nil {
		return err
	}
	return g.Admit(ctx, machine)
}

// attachGates sets the gates of a rollout that surround each machine's switch.
func attachGates(r *rollout.Rollout, g Restarter) {
	r.Check = func(ctx context.Context, machine string) error { return checkStop(ctx, g, machine) }
	r.Before = func(ctx context.Context, machine string) error { return MayStop(ctx, g, machine) }
	r.After = func(ctx context.Context, machine string) error { return IsBack(ctx, g, machine) }
	if g.Conditions().Leaders != "" {
		r.RestoreLeaders = g.RestoreLeaders
	}
}
