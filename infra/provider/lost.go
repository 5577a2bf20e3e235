package provider

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"sync"
	"time"

	"weir/provision/fleet"
	"weir/provision/machine"
	"weir/provision/parallel"
	"weir/provision/remote"
)

// LostMachine is a machine that was removed from the cluster while it was unreachable.
type LostMachine struct {
	// The name that the machine had.
	Machine string `pulumi:"machine"`
	// The SSH connection settings for the machine.
	Connection Connection `pulumi:"connection"`
	// The name of the cluster that the machine belonged to.
	Cluster string `pulumi:"cluster"`
	// The component that is still installed on the machine: kafka, zookeeper or monitoring.
	Component string `pulumi:"component"`
	// The systemd units that will start again when the machine boots.
	Services []string `pulumi:"services,optional"`
}

func lostMachine(e *fleet.LeftBehindError, t fleet.Target) LostMachine {
	return LostMachine{e.Machine, connectionOf(t.Host), t.State.Cluster, t.State.Component, e.Services}
}

// target returns the minimal state needed to remove the component. The rest is read from the manifest on the
// machine.
func (m LostMachine) target() fleet.Target {
	state := machine.State{Cluster: m.Cluster, Component: m.Component, Machine: m.Machine}
	for _, unit := range m.Services {
		state.Services = append(state.Services, machine.Service{Unit: unit})
	}
	return fleet.Target{Host: m.Connection.host(m.Machine), State: state}
}

// lostDialTimeout limits the wait for machines that may never come back.
const lostDialTimeout = 2 * time.Second

// reachableAgain returns the lost machines that are reachable again, or whose address now belongs to a
// different host.
func (e *Env) reachableAgain(ctx context.Context, lost []LostMachine) (reachable []LostMachine) {
	ctx, cancel := context.WithTimeout(ctx, lostDialTimeout)
	defer cancel()
	var mu sync.Mutex
	_ = parallel.Each(lost, func(m LostMachine) error {
		if err := e.Fleet.Pool.Connect(ctx, m.target().Host); err == nil || isDifferentHost(err) {
			mu.Lock()
			defer mu.Unlock()
			reachable = append(reachable, m)
		}
		return nil
	})
	return reachable
}

// isDifferentHost reports whether err is a host key mismatch, which means that the machine was replaced or
// reinstalled.
func isDifferentHost(err error) bool {
	_, other := errors.AsType[*remote.HostKeyError](err)
	return other
}

// removeLost uninstalls the component from lost machines that are reachable again, because a stale broker could
// accept records meant for its replacement. Their data is kept, because no plan has announced its deletion.
// Machines that have been declared again, or that now belong to another cluster, are not touched. It returns
// the machines that still need cleanup.
func (e *Env) removeLost(ctx context.Context, c component, lost []LostMachine) (pending []LostMachine, err error) {
	declared, err := c.targets()
	if err != nil || len(lost) == 0 {
		return lost, err
	}
	pending = undeclared(declared, lost)
	for _, m := range e.reachableAgain(ctx, pending) {
		err := e.Fleet.Remove(ctx, targets{m.Machine: m.target()}, false, stepReporter(ctx), nil)
		if ctx.Err() != nil {
			return pending, err
		}
		_, foreign := errors.AsType[*machine.Refusal](err)
		if err == nil || foreign || isDifferentHost(err) {
			pending = without(pending, m.Machine)
			continue
		}
		warn(ctx, fmt.Sprintf("cannot clean up machine %s, which was removed while unreachable: %v%s", m.Machine, err, m.manualStopHint()))
	}
	return pending, nil
}

// manualStopHint returns a message suffix with the command that stops and disables the machine's leftover
// services.
func (m LostMachine) manualStopHint() string {
	if len(m.Services) == 0 {
		return ""
	}
	return "; to stop its services, run this on the machine as root: systemctl disable --now " + strings.Join(m.Services, " ")
}

// undeclared returns the lost machines that have not been declared again.
func undeclared(declared targets, lost []LostMachine) []LostMachine {
	return slices.DeleteFunc(slices.Clone(lost), func(m LostMachine) bool { return containsHost(declared, m.target().Host) })
}

// planLost returns the plans that removeLost would execute.
func (e *Env) planLost(ctx context.Context, declared targets, lost []LostMachine) []fleet.MachinePlan {
	reachable := targets{}
	for _, m := range e.reachableAgain(ctx, undeclared(declared, lost)) {
		reachable[m.Machine] = m.target()
	}
	all := fleet.PlanRemoval(reachable, e.Fleet.Observe(ctx, reachable), false).Machines
	return slices.DeleteFunc(all, func(m fleet.MachinePlan) bool { return m.Refused+m.Unreachable != "" })
}

func without(lost []LostMachine, name string) []LostMachine {
	return slices.DeleteFunc(slices.Clone(lost), func(m LostMachine) bool { return m.Machine == name })
}
