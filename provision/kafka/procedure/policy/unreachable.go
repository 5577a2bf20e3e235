package policy

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"

	"weir/provision/fleet"
	"weir/provision/kafka/procedure/restartgate"
	"weir/provision/machine"
	"weir/provision/remote"
)

// errMultiStep prevents changes to the listeners, CA or metadata mode while a machine is down.
var errMultiStep = errors.New("the change has several steps and requires all machines to be reachable")

// errSwitch refuses a switch instead of deferring it, because the state would then describe listeners that do not exist.
// Reverting a deferred removal of kafka.security would also open the plaintext ports.
var errSwitch = fleet.NotDeferrable{Reason: "TLS and authentication can only be enabled or disabled while all machines are reachable"}

// errRoles refuses a role change for the same reason. A quorum recovery would look for the controllers that the state describes.
var errRoles = fleet.NotDeferrable{Reason: "the controllers can only be changed while all machines are reachable"}

// deferUnsafe returns the reason for each planned machine that must not change while another is unreachable. If
// the change takes several steps, that is all of them. Otherwise check decides for each machine that would
// start or stop a service.
func deferUnsafe(ctx context.Context, g fleet.Guard, plans map[string]machine.Plan, check func(string, machine.Plan) error) map[string]error {
	deferred := map[string]error{}
	if len(plans) == 0 {
		return deferred
	}
	steps, err := g.Steps(ctx)
	if err == nil && len(steps) > 0 {
		err = errMultiStep
	} else if errors.As(err, new(*remote.UnreachableError)) {
		err = fmt.Errorf("cannot rule out an unfinished procedure, such as a KRaft migration: %w", err)
	}
	for name, p := range plans {
		why := err
		if why == nil && (p.Interrupts() || p.Starts()) {
			why = check(name, p)
		}
		if why != nil {
			deferred[name] = why
		}
	}
	return deferred
}

// skip returns the guard for a change that skips unreachable machines and the machines deferred because of them.
func skip(roll restartgate.Roll, unreachable []string, deferred map[string]error) fleet.Guard {
	return skipping{roll.Excluding(append(slices.Collect(maps.Keys(deferred)), unreachable...))}
}

// skipping is the guard for the machines that remain after [deferUnsafe].
type skipping struct{ restartgate.Partial }

// Steps returns no steps, because a change with several steps defers every machine.
func (skipping) Steps(context.Context) ([]fleet.Step, error) { return nil, nil }

// Without defers all changes if further machines are unreachable.
func (skipping) Without(ctx context.Context, unreachable []string, plans map[string]machine.Plan) (fleet.Guard, map[string]error) {
	return fleet.Defaults{}.Without(ctx, unreachable, plans)
}
