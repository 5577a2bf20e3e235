package departure

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"sync"
	"time"

	"weir/provision/fleet"
	"weir/provision/fleet/rollout"
	"weir/provision/machine"
	"weir/provision/remote"
	"weir/provision/remote/parallel"
	"weir/provision/remote/timeout"
)

// Lost is a machine that was removed from the cluster while it was unreachable.
type Lost struct {
	Machine string
	Host    remote.Host
	// Cluster and Component identify what is still installed on the machine.
	Cluster, Component string
	// Services lists the systemd units that will start again when the machine boots.
	Services []string
}

// WithLost returns lost with the machine that a change has left behind. t is that machine's former target.
func WithLost(lost []Lost, e *fleet.LeftBehindError, t fleet.Target) []Lost {
	return append(without(lost, e.Machine), Lost{e.Machine, t.Host, t.State.Cluster, t.State.Component, e.Services})
}

// target returns the minimal state needed to remove the component. The rest is read from the manifest on the
// machine.
func (m Lost) target() fleet.Target {
	state := machine.State{Cluster: m.Cluster, Component: m.Component, Machine: m.Machine}
	for _, unit := range m.Services {
		state.Services = append(state.Services, machine.Service{Unit: unit})
	}
	return fleet.Target{Host: m.Host, State: state}
}

// lostDialTimeout limits the wait for machines that may never come back.
const lostDialTimeout = 2 * time.Second

// ReachableAgain returns the lost machines that are reachable again, or whose address now belongs to a
// different host.
func (u Uninstaller) ReachableAgain(ctx context.Context, lost []Lost) (reachable []Lost) {
	ctx, cancel := timeout.Within(ctx, lostDialTimeout)
	defer cancel()
	var mu sync.Mutex
	_ = parallel.Each(lost, func(m Lost) error {
		if err := u.Fleet.Pool.Connect(ctx, m.Host); err == nil || isDifferentHost(err) {
			mu.Lock()
			defer mu.Unlock()
			reachable = append(reachable, m)
		}
		return nil
	})
	return reachable
}

// removable returns the lost machines that are reachable again, or an error if the cluster depends on one. If the cluster
// cannot be queried, it omits the machine with a warning, because the change may be the one that starts the cluster.
func (u Uninstaller) removable(ctx context.Context, lost []Lost) (all []Lost, err error) {
	for _, m := range u.ReachableAgain(ctx, lost) {
		var err error
		if u.CheckReturned != nil && !isDifferentHost(u.Fleet.Pool.Connect(ctx, m.Host)) {
			err = u.CheckReturned(ctx, m.Machine)
		}
		switch _, unknown := errors.AsType[*rollout.QueryError](err); {
		case unknown:
			u.Warn(fmt.Sprintf("removed machine %s is back online, and a later `ops up` will uninstall it: %v", m.Machine, err))
		case err != nil:
			return nil, fmt.Errorf("removed machine %s is back online, and cannot be uninstalled: %w", m.Machine, err)
		default:
			all = append(all, m)
		}
	}
	return all, nil
}

// RemoveLost uninstalls the component from lost machines that are reachable again, because a stale broker could
// accept records meant for its replacement. Their data is kept, because no plan has announced its deletion.
// Machines that have been declared again, or that now belong to another cluster, are not touched. It returns
// the machines that still need cleanup.
func (u Uninstaller) RemoveLost(ctx context.Context, declared map[string]fleet.Target, lost []Lost) (pending []Lost, err error) {
	pending = undeclared(declared, lost)
	returned, err := u.removable(ctx, pending)
	if err != nil {
		return pending, err
	}
	for _, m := range returned {
		err := u.Fleet.Remove(ctx, map[string]fleet.Target{m.Machine: m.target()}, false, u.OnStep, nil)
		if err == nil && u.UnregisterReturned != nil {
			if err = u.UnregisterReturned(ctx, m.Machine); err != nil && ctx.Err() == nil {
				u.Warn(fmt.Sprintf("removed machine %s has been uninstalled, and a later `ops up` will unregister it: %v", m.Machine, err))
				continue
			}
		}
		if ctx.Err() != nil {
			return pending, err
		}
		_, foreign := errors.AsType[*machine.Refusal](err)
		if err == nil || foreign || isDifferentHost(err) {
			pending = without(pending, m.Machine)
			continue
		}
		u.Warn(fmt.Sprintf("cannot clean up machine %s, which was removed while unreachable: %v%s", m.Machine, err, m.manualStopHint()))
	}
	return pending, nil
}

// Abandon is like RemoveLost, for a component that is being deleted. It warns about the machines that remain.
func (u Uninstaller) Abandon(ctx context.Context, declared map[string]fleet.Target, lost []Lost) error {
	pending, err := u.RemoveLost(ctx, declared, lost)
	if err != nil {
		return err
	}
	for _, m := range pending {
		if len(m.Services) > 0 {
			u.Warn(fmt.Sprintf("machine %s was removed while unreachable and is still unreachable, so weir will no longer track it%s", m.Machine, m.manualStopHint()))
		}
	}
	return nil
}

// manualStopHint returns a message suffix with the command that stops and disables the machine's leftover
// services.
func (m Lost) manualStopHint() string {
	if len(m.Services) == 0 {
		return ""
	}
	return "; to stop its services, run this on the machine as root: systemctl disable --now " + strings.Join(m.Services, " ")
}

// undeclared returns the lost machines that have not been declared again.
func undeclared(declared map[string]fleet.Target, lost []Lost) []Lost {
	return slices.DeleteFunc(slices.Clone(lost), func(m Lost) bool { return ContainsHost(declared, m.Host) })
}

// PlanLost returns the plans that RemoveLost would execute, or its refusal.
func (u Uninstaller) PlanLost(ctx context.Context, declared map[string]fleet.Target, lost []Lost) ([]fleet.MachinePlan, error) {
	returned, err := u.removable(ctx, undeclared(declared, lost))
	if err != nil {
		return nil, err
	}
	reachable := map[string]fleet.Target{}
	for _, m := range returned {
		reachable[m.Machine] = m.target()
	}
	all := fleet.PlanRemoval(reachable, u.Fleet.Observe(ctx, reachable), false).Machines
	return slices.DeleteFunc(all, func(m fleet.MachinePlan) bool { return m.Refused+m.Unreachable != "" }), nil
}

func without(lost []Lost, name string) []Lost {
	return slices.DeleteFunc(slices.Clone(lost), func(m Lost) bool { return m.Machine == name })
}
