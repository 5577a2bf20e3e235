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

// LostMachine is a machine that left while it could not be reached.
type LostMachine struct {
	// What it was called.
	Machine string `pulumi:"machine"`
	// How to log in to it.
	Connection Connection `pulumi:"connection"`
	// The cluster that it has a part of.
	Cluster string `pulumi:"cluster"`
	// What is left there: kafka, zookeeper, monitoring.
	Component string `pulumi:"component"`
	// The units that start there again.
	Services []string `pulumi:"services,optional"`
}

func lostMachine(e *fleet.LeftError, t fleet.Target) LostMachine {
	return LostMachine{e.Machine, connectionOf(t.Host), t.State.Cluster, t.State.Component, e.Services}
}

// target has as much of the machine's state as a removal needs: the rest is in the manifest there.
func (m LostMachine) target() fleet.Target {
	state := machine.State{Cluster: m.Cluster, Component: m.Component, Machine: m.Machine}
	for _, unit := range m.Services {
		state.Services = append(state.Services, machine.Service{Unit: unit})
	}
	return fleet.Target{Host: m.Connection.host(m.Machine), State: state}
}

// lostLook limits the wait for machines that may never answer again.
const lostDialTimeout = 2 * time.Second

// answering returns the machines that can be reached again, and those in whose place another one answers.
func (e *Env) reachableAgain(ctx context.Context, lost []LostMachine) (reachable []LostMachine) {
	ctx, cancel := context.WithTimeout(ctx, lostDialTimeout)
	defer cancel()
	var mu sync.Mutex
	_ = parallel.Each(lost, func(m LostMachine) error {
		if _, err := e.Fleet.Pool.Get(ctx, m.target().Host); err == nil || isDifferentHost(err) {
			mu.Lock()
			defer mu.Unlock()
			reachable = append(reachable, m)
		}
		return nil
	})
	return reachable
}

// anotherMachine says by the host key that the machine at an address is not the one that was there, or was installed anew.
func isDifferentHost(err error) bool {
	_, other := errors.AsType[*remote.HostKeyError](err)
	return other
}

// removeLost removes the component from machines that left while they were off and answer again: a broker
// there would take records of its successor's place. Data stays there, as no plan has named it. It returns those that are
// still to be tidied. Machines that are declared again, or that another cluster has now, are left alone.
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
		warn(ctx, fmt.Sprintf("machine %s left while it could not be reached, and what is left there cannot be removed: %v%s", m.Machine, err, m.manualStopHint()))
	}
	return pending, nil
}

// byHand continues a message with the command that stops what starts on the machine when it boots.
func (m LostMachine) manualStopHint() string {
	if len(m.Services) == 0 {
		return ""
	}
	return "; to stop what runs there, as root: systemctl disable --now " + strings.Join(m.Services, " ")
}

// undeclared returns those that are not declared again.
func undeclared(declared targets, lost []LostMachine) []LostMachine {
	return slices.DeleteFunc(slices.Clone(lost), func(m LostMachine) bool { return containsHost(declared, m.target().Host) })
}

// planLost returns what removeLost would do.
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
