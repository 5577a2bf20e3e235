package fleet

import (
	"context"

	"weir/provision/machine"
	"weir/provision/rollout"
)

// Guard has what the servers of a component need of each other while their machines change. Its functions are in
// the order in which Apply calls them; one that is nil has nothing to say. Machines whose servers do not need each
// other have the zero Guard.
//
// From Joined on, all but BeforeFirst are called again until they return nil, for minutes: an error says what is waited for.
// Where waiting cannot help, it is a *backoff.PermanentError. The error of any other function ends the change.
type Guard struct {
	// Before anything is changed. Agreed looks whether somebody agreed to what cannot be undone, and MayBeNew
	// whether a component can be as declared if none of its machines is there yet: only a plan asks that.
	Agreed   func(ctx context.Context) error
	MayBeNew func() error
	// Without returns the guard of a change without the machines away, which do not answer. Waits says of others why
	// they must not change meanwhile; plans has what would be done to each. If it is nil, all others wait.
	Without func(ctx context.Context, away []string, plans map[string]machine.Plan) (g Guard, deferred map[string]error)
	// MayLeave looks whether machines can be spared. Silent are those that leave and cannot be reached, interrupted
	// the machines whose services the change will stop or restart.
	MayLeave func(ctx context.Context, unreachable, interrupted []string) error
	// MayStart looks whether services may start as their machines are; it is asked again right before what does not
	// run is started. Those in later have to wait until the others serve.
	MayStart func(ctx context.Context, starts []rollout.Start) (later []string, err error)

	// Once files are in place. Steps returns the parts of the change, as the cluster is now. The last part is the
	// declared state; a change that needs no others has one part alone, or none. Only the first is made, and Steps is
	// called again after it, since leaders move.
	Steps func(ctx context.Context) ([]Step, error)

	// For services that do not run, as on new machines or where a server is down: they start before any other stops. Prepare
	// acts on their machines right before that. Joined looks whether they have joined while others are still to change; it
	// stands in for Healthy then.
	Prepare func(ctx context.Context, machines []string) error
	Joined  func(ctx context.Context) error

	// For services that run, one machine after the other. BeforeFirst acts once, before the first of them. Order puts
	// the pending machines into a safe order; it is asked before each, since a leader may have moved.
	BeforeFirst func(ctx context.Context) error
	Order       func(ctx context.Context, pending []string) ([]rollout.Turn, error)
	// Mend acts for servers that come back by no other way, for which a machine would wait for ever. Before looks
	// whether the service of a machine may stop, and Release has the others do without it.
	Mend    func(ctx context.Context) error
	Before  func(ctx context.Context, machine string) error
	Release func(ctx context.Context, machine string) error
	// After looks whether the machine's server is back, and Admit has the others count on it again.
	After func(ctx context.Context, machine string) error
	Admit func(ctx context.Context, machine string) error

	// At the end of every change. Healthy does what is left to do, and looks at the whole. Foretell tells a plan what
	// Healthy will do, by machine, and by "" for the cluster: steps of the phase Finish. The machines restarted will
	// have been restarted by then.
	Healthy  func(ctx context.Context) error
	Foretell func(ctx context.Context, restarted []string) (map[string][]machine.Step, error)

	// Conditions say in words what Before, After and Healthy wait for.
	Conditions rollout.Conditions
}

// none says that machines do not need each other.
func (g Guard) isZero() bool { return g.Healthy == nil }

// MayStop returns nil once the service of a machine may stop, and the others do without it.
func (g Guard) MayStop(ctx context.Context, machine string) error {
	if g.Mend != nil {
		if err := g.Mend(ctx); err != nil {
			return err
		}
	}
	return each(ctx, machine, g.Before, g.Release)
}

// IsBack returns nil once the server of a machine is back, and the others count on it again.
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
