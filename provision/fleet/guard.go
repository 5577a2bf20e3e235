package fleet

import (
	"context"

	"weir/provision/machine"
	"weir/provision/rollout"
)

// Guard holds the hooks that keep a component available while its machines are changed. They are listed in the
// order in which Apply calls them, and nil hooks are skipped. A component whose servers are independent of each
// other uses the zero Guard.
//
// Joined and all later hooks except BeforeFirst are retried for several minutes until they return nil. Their
// error describes what they are waiting for, and is a *backoff.PermanentError if waiting cannot help. An error
// from any other hook aborts the change.
type Guard struct {
	// Agreed and MayBeNew run before anything is changed. Agreed checks that the operator has confirmed any
	// irreversible action. MayBeNew checks that the component can be created as declared when none of its
	// machines exist yet, and is called only for a plan.
	Agreed   func(ctx context.Context) error
	MayBeNew func() error
	// Without returns the guard for a change that skips the unreachable machines. plans holds the pending
	// changes of the other machines, and deferred gives the reason for each one that must not change in the
	// meantime. If Without is nil, all of them are deferred.
	Without func(ctx context.Context, away []string, plans map[string]machine.Plan) (g Guard, deferred map[string]error)
	// MayLeave checks that the leaving machines can be removed safely. unreachable lists the leaving machines
	// that cannot be reached, and interrupted lists the machines whose services the change will stop or
	// restart.
	MayLeave func(ctx context.Context, unreachable, interrupted []string) error
	// MayStart checks that services can start, given the current state of their machines. It is called again
	// just before stopped services are started. The machines in later must wait until the others are serving.
	MayStart func(ctx context.Context, starts []rollout.Start) (later []string, err error)

	// Steps is called after the stage phase and splits the change into steps, based on the current state of the
	// cluster. The last step is the declared state, so a simple change has one step or none. Only the first
	// step is applied before Steps is called again, because leadership may have moved.
	Steps func(ctx context.Context) ([]Step, error)

	// Prepare and Joined apply to services that are not running, such as on new machines or after a crash.
	// These services are started before any other is stopped. Prepare runs just before they start. Joined
	// checks that they have joined the cluster, and is used instead of Healthy while other machines still have
	// to be changed.
	Prepare func(ctx context.Context, machines []string) error
	Joined  func(ctx context.Context) error

	// BeforeFirst and Order apply to running services, which are changed one machine at a time. BeforeFirst
	// runs once, before the first machine. Order sorts the pending machines into a safe order. It is called
	// before each machine, because leadership may have moved.
	BeforeFirst func(ctx context.Context) error
	Order       func(ctx context.Context, pending []string) ([]rollout.Turn, error)
	// Mend repairs servers that cannot recover on their own and would otherwise block the gate forever. Before
	// checks that a machine's service can be stopped safely. Release then prepares the other servers to run
	// without it.
	Mend    func(ctx context.Context) error
	Before  func(ctx context.Context, machine string) error
	Release func(ctx context.Context, machine string) error
	// After checks that the machine's server is back. Admit then restores it to its role in the cluster.
	After func(ctx context.Context, machine string) error
	Admit func(ctx context.Context, machine string) error

	// Healthy runs at the end of every change. It performs any remaining work and checks the whole cluster.
	// Foretell returns the Finish steps that Healthy would perform, for display in a plan, keyed by machine or
	// by "" for the cluster. It assumes that the machines in restarted have been restarted by then.
	Healthy  func(ctx context.Context) error
	Foretell func(ctx context.Context, restarted []string) (map[string][]machine.Step, error)

	// Conditions describes what Before, After and Healthy wait for.
	Conditions rollout.Conditions
}

// isZero reports whether g is the zero Guard, meaning that the servers are independent.
func (g Guard) isZero() bool { return g.Healthy == nil }

// MayStop runs Mend, Before and Release. It returns nil once the machine's service can be stopped safely.
func (g Guard) MayStop(ctx context.Context, machine string) error {
	if g.Mend != nil {
		if err := g.Mend(ctx); err != nil {
			return err
		}
	}
	return each(ctx, machine, g.Before, g.Release)
}

// IsBack runs After and Admit. It returns nil once the machine's server has rejoined the cluster.
func (g Guard) IsBack(ctx context.Context, machine string) error {
	return each(ctx, machine, g.After, g.Admit)
}

func each(ctx context.Context, machine string, hooks ...func(context.Context, string) error) error {
	for _, hook := range hooks {
		if hook == nil {
			continue
		}
		if err := hook(ctx, machine); err != nil {
			return err
		}
	}
	return nil
}
