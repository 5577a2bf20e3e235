package departure

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	"weir/provision/fleet"
	"weir/provision/fleet/progress"
	"weir/provision/fleet/rollout"
	"weir/provision/machine"
	"weir/provision/remote"
	"weir/provision/remote/timeout"
)

// Uninstaller removes a component from the machines that [fleet.Fleet.Apply] does not reach. It keeps their data. All
// fields but CheckReturned and UnregisterReturned are required.
type Uninstaller struct {
	Fleet *fleet.Fleet
	// Warn and Info are called with messages, and Status with the reason for a wait.
	Warn, Info, Status func(string)
	// OnStep is called for each completed step, and OnReplacedStep instead on a machine that is replaced in place.
	OnStep, OnReplacedStep func(machine.Event)
	// CheckReturned returns an error if the cluster depends on a lost machine that has come back, or a
	// *rollout.QueryError if that is unknown.
	CheckReturned func(ctx context.Context, machine string) error
	// UnregisterReturned removes such a machine from the cluster after it has been uninstalled.
	UnregisterReturned func(ctx context.Context, machine string) error
}

// SpareGate returns a gate that passes once the cluster can lose a machine's server together with its data.
type SpareGate func(context.Context, Departure) (func(context.Context) error, error)

// previewGateTimeout limits a preview's wait for a cluster that cannot spare a machine. It allows for a replica that
// has dropped out of the ISR briefly, and for a scan of the brokers' files.
const previewGateTimeout = 30 * time.Second

// CheckInPlace returns an error if the cluster cannot spare a machine that will be replaced in place, even if that
// machine is down. It is the only check before a Pulumi provider deletes a machine in order to replace it. gate is nil
// if the component has no health checks.
func (u Uninstaller) CheckInPlace(ctx context.Context, l List, gate SpareGate) error {
	err := l.CheckOneAtATime()
	for _, d := range l.reachableInPlace() {
		if err == nil && d.Declared == 0 {
			err = u.awaitSpare(ctx, d, gate, rollout.Wait, previewGateTimeout)
		}
	}
	return err
}

// StopInPlace repeats the checks of CheckInPlace, and removes the component from the old machines that still exist,
// because Pulumi deletes them only at the end of the update. current holds the declared machines, on which the component
// is then installed as on a wiped machine. begun reports whether it started to modify a machine.
func (u Uninstaller) StopInPlace(ctx context.Context, l List, gate SpareGate, current map[string]fleet.Target) (begun bool, err error) {
	replaced := l.reachableInPlace()
	if err := l.CheckOneAtATime(); err != nil || len(replaced) == 0 {
		return false, err
	}
	if _, err := u.Fleet.Plan(ctx, current, nil, fleet.Change{}); err != nil { // the new machine may not meet the requirements
		return false, err
	}
	for _, d := range replaced {
		installed := false
		if !ContainsHost(current, d.Host) {
			installed, err = u.hasComponent(ctx, d)
		}
		if err == nil && (installed || d.Declared == 0) {
			err = u.awaitSpare(ctx, d, gate, rollout.Await, progress.StallTimeout)
		}
		if err == nil && installed {
			begun = true
			u.Info(fmt.Sprintf("%s: removing %s from the replaced machine at %s; its data is kept", d.Machine, d.State.Component, d.Host.Address))
			err = u.Fleet.Remove(ctx, map[string]fleet.Target{d.Machine: d.Target}, false, u.OnReplacedStep, nil)
		}
		if err != nil {
			return begun, err
		}
	}
	return begun, nil
}

// reachableInPlace returns the machines that are replaced in place, unless a later machine has taken their address.
func (l List) reachableInPlace() List {
	return slices.DeleteFunc(slices.Clone(l), func(d Departure) bool { return !d.InPlace || d.overwritten })
}

// hasComponent reports whether a replaced machine still has the component: its manifest, or a running
// service. A machine that is unreachable or has another host key has usually been deleted already.
func (u Uninstaller) hasComponent(ctx context.Context, d Departure) (bool, error) {
	name, t := d.Machine, d.Target
	seen := u.Fleet.Observe(ctx, map[string]fleet.Target{name: t})[name]
	if seen.Err != nil {
		if ctx.Err() != nil || !errors.As(seen.Err, new(*remote.UnreachableError)) && !isDifferentHost(seen.Err) && !d.Confirmed {
			return false, fmt.Errorf("cannot inspect the replaced machine: %w", seen.Err)
		}
		u.Warn(fmt.Sprintf("%s: assuming that the replaced machine at %s is gone: %s", name, t.Host.Address, remote.Reason(seen.Err)))
		return false, nil
	}
	if manifest, installed := seen.Observed.Manifests[t.State.Component]; installed {
		return manifest.Cluster == t.State.Cluster, nil
	}
	return slices.ContainsFunc(t.State.Services, func(s machine.Service) bool { return seen.Observed.Services[s.Unit].Up() }), nil
}

// waitFunc is [rollout.Wait] or [rollout.Await].
type waitFunc func(context.Context, time.Duration, func(context.Context) error, func(error)) error

// awaitSpare waits until the cluster can lose a machine's server together with its data.
func (u Uninstaller) awaitSpare(ctx context.Context, d Departure, gate SpareGate, wait waitFunc, limit time.Duration) error {
	if gate == nil || d.Confirmed {
		return nil
	}
	check, err := gate(ctx, d)
	if err != nil {
		return err
	}
	err = wait(ctx, timeout.Scaled(ctx, limit), check, func(err error) { u.Status(fmt.Sprintf("%s: waiting to replace the machine: %v", d.Machine, err)) })
	if err != nil {
		return Refusal(fmt.Errorf("cannot replace machine %s: %w", d.Machine, err), "keep the machine until the other machines have its data")
	}
	return nil
}
