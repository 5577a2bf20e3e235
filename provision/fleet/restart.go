package fleet

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"
	"sync"
	"time"

	"weir/provision/fleet/lockset"
	"weir/provision/fleet/rollout"
	"weir/provision/machine"
	"weir/provision/machine/process"
	"weir/provision/remote"
	"weir/provision/remote/parallel"
	"weir/provision/remote/timeout"
)

// Restart describes a rolling restart of one unit, or a rolling reboot of machines, that changes nothing else.
type Restart struct {
	Unit string
	// Reboots, if set, reboots the machines instead. Unit is then ignored.
	Reboots *Reboots
	// Switch, if set, replaces the restart of Unit.
	Switch func(ctx context.Context, machine string) error
	// Pending are the machines to restart or reboot.
	Pending []string
	Guard   Restarter
	// Diagnose, if not nil, can replace the result of the gate after a machine's restart.
	Diagnose func(ctx context.Context, machine string, gateErr error) error
	// Canary, if not nil, is a canary client that uses the cluster during the restart.
	Canary Canary
	Pacing Pacing
	// OnStart, if not nil, is called once the hosts are locked.
	OnStart func()
	// Timeout is how long a gate waits without progress, and how long a machine may take to boot. The defaults are
	// progress.StallTimeout and rollout.DefaultTimeout.
	Timeout time.Duration
	// Unlocked has the component's other machines, which were unreachable. A gate that waits names them.
	Unlocked map[string]remote.Host
	// OnCrash, if not nil, is called with a warning if one of the units that Watched returns for a host crashes.
	OnCrash func(machine, text string)
	Watched func(machine string) []string
	// Step is called for each restart. Gate is called for ordering and health check events. Either may be nil.
	Step func(machine.Event)
	Gate func(rollout.Event)
}

// Restart locks all hosts and restarts the pending ones. It gets the order and the batches from the guard before
// each restart and waits for the guard's gates before and after it. It waits for the cluster-wide gate even if
// nothing is pending. Once the restart has started, errors are of type *rollout.Error.
func (f *Fleet) Restart(ctx context.Context, hosts map[string]remote.Host, r Restart) error {
	if r.Reboots != nil {
		r.Gate = serialized(r.Gate)
		if err := f.awaitUnreachable(ctx, hosts, r); err != nil {
			return err
		}
	}
	return f.Locked(ctx, hosts, func(ctx context.Context) error {
		if r.OnStart != nil {
			r.OnStart()
		}
		return f.RestartLocked(ctx, hosts, r)
	})
}

// serialized returns an observer that machines which boot at the same time can share, or nil if observe is nil.
func serialized(observe func(rollout.Event)) func(rollout.Event) {
	if observe == nil {
		return nil
	}
	var mu sync.Mutex
	return func(e rollout.Event) {
		mu.Lock()
		defer mu.Unlock()
		observe(e)
	}
}

// RestartLocked is like [Fleet.Restart] for a caller whose context carries the locks of the pending machines.
func (f *Fleet) RestartLocked(ctx context.Context, hosts map[string]remote.Host, r Restart) error {
	g := r.Guard
	all := maps.Clone(hosts)
	maps.Copy(all, r.Unlocked)
	roll := rollout.Rollout{
		Running: slices.Clone(r.Pending), Order: g.Order,
		Timeout: r.Timeout, Observe: r.Gate, Probe: f.reachability(all),
		Switch: func(ctx context.Context, name string) error {
			return f.RunSwitch(ctx, hosts[name], restartPlan(name, r.Unit), r.Step)
		},
	}
	if r.Switch != nil {
		roll.Switch = r.Switch
	}
	if r.Reboots != nil {
		roll.Switch = func(ctx context.Context, name string) error { return f.reboot(ctx, hosts[name], r, name) }
	}
	attachGates(&roll, g)
	if r.Diagnose != nil {
		roll.After = func(ctx context.Context, name string) error { return r.Diagnose(ctx, name, IsBack(ctx, g, name)) }
	}
	if err := f.attachPacing(ctx, &roll, r.Pacing); err != nil {
		return err
	}
	attachWitness(ctx, &roll, r.Canary)
	crashes := crashReporter{machines: f.runners(hosts), units: r.Watched, warn: r.OnCrash}
	return crashes.run(ctx, roll)
}

// restartPlan returns a plan that only restarts a unit.
func restartPlan(name, unit string) machine.Plan {
	return machine.Plan{Machine: name, Steps: []machine.Step{{Phase: machine.Switch, Action: machine.Restart, Kind: "service", Target: unit}}}
}

// RunSwitch runs the switch phase of a plan on one machine. The caller must hold the machine's lock.
func (f *Fleet) RunSwitch(ctx context.Context, h remote.Host, p machine.Plan, step func(machine.Event)) error {
	return f.run(ctx, Target{Host: h}, p, machine.Switch, Change{Step: step})
}

// rollBackTakeover restarts the original servers on the machine where a change failed, if they were stopped for
// adoption and their replacements did not come up. A replacement that is merely slow is left running. It
// returns err, which may be nil, annotated with the outcome.
func (f *Fleet) rollBackTakeover(ctx context.Context, targets map[string]Target, plans map[string]machine.Plan, err error) error {
	stopped, ok := errors.AsType[*rollout.Error](err)
	if !ok || stopped.Machine == "" || ctx.Err() != nil {
		return err
	}
	plan := plans[stopped.Machine]
	servers := serversToRestore(plan, stopped)
	if len(servers) == 0 {
		return err
	}
	if failed := machine.RollBackAdoption(ctx, f.Pool.On(targets[stopped.Machine].Host), plan, servers); failed != nil {
		return fmt.Errorf("%w; restarting the original server also failed: %w", err, failed)
	}
	var names []string
	for _, j := range servers {
		names = append(names, j.Main+" "+j.ConfigFile())
	}
	return fmt.Errorf("%w; the original server was restarted on machine %s: %s", err, stopped.Machine, strings.Join(names, ", "))
}

// serversToRestore returns the servers that were stopped for a replacement that then failed.
func serversToRestore(plan machine.Plan, stopped *rollout.Error) []process.Java {
	if failed, ok := errors.AsType[*machine.StepError](stopped.Err); ok && stopped.Step == rollout.Switch {
		return machine.StoppedServers(failed.Done)
	}
	if _, crashLoop := errors.AsType[*crashLoopError](stopped.Err); crashLoop && stopped.Step == rollout.After {
		return machine.StoppedServers(plan.Steps)
	}
	return nil
}

// Reboots configures a rolling restart to reboot whole machines.
type Reboots struct {
	// Since holds each machine's [machine.Boot] ID from the start of the rolling restart. A machine whose ID
	// has changed since then is not rebooted again.
	Since map[string]string
	// Unreachable lists the machines that were unreachable just before. They may still be booting after an interrupted
	// rolling restart, so they are waited for first.
	Unreachable []string
	// Start starts a machine that stays off after a reboot, as containers do. It fails while the machine is
	// still shutting down, and is a no-op for other machines.
	Start func(ctx context.Context, machine string) error
}

var errShuttingDown = errors.New("still shutting down")

// awaitUnreachable waits for the machines in r.Reboots.Away to come back.
func (f *Fleet) awaitUnreachable(ctx context.Context, hosts map[string]remote.Host, r Restart) error {
	return parallel.Each(r.Reboots.Unreachable, func(name string) error {
		return r.untilBooted(ctx, name, func(ctx context.Context) error {
			_, err := machine.ReadBoot(ctx, f.Pool.On(hosts[name]))
			if err != nil {
				err = errors.Join(err, r.Reboots.Start(ctx, name))
			}
			return err
		})
	})
}

// reboot reboots a machine, unless it has already rebooted since the rolling restart began. It returns once the
// machine is reachable, and leaves a machine that it has rebooted unlocked until the next gate.
func (f *Fleet) reboot(ctx context.Context, host remote.Host, r Restart, name string) error {
	if err := lockset.CheckMachine(ctx, name); err != nil {
		return err
	}
	began, on, since := time.Now(), f.Pool.On(host), r.Reboots.Since[name]
	requested, err := machine.Reboot(ctx, on, since)
	if err != nil {
		return err
	}
	started := !requested
	err = r.untilBooted(ctx, name, func(ctx context.Context) error {
		if !started {
			if err := r.Reboots.Start(ctx, name); err != nil {
				return err
			}
			started = true
		}
		is, err := machine.ReadBoot(ctx, on)
		if err == nil && is.ID == since {
			return errShuttingDown
		}
		return err
	})
	if err != nil || !requested {
		return err
	}
	if r.Step != nil {
		step := machine.Step{Phase: machine.Switch, Action: machine.Restart, Kind: "machine", Target: name}
		r.Step(machine.Event{Machine: name, Step: step, Took: time.Since(began)})
	}
	lockset.Drop(ctx, name) // its connection may not have noticed the reboot yet
	return nil
}

// untilBooted polls condition until the machine has booted.
func (r Restart) untilBooted(ctx context.Context, name string, condition func(context.Context) error) error {
	began := time.Now()
	err := rollout.Wait(ctx, cmp.Or(r.Timeout, timeout.Scaled(ctx, rollout.DefaultTimeout)), condition, func(err error) {
		if r.Gate != nil {
			r.Gate(rollout.Event{Machine: name, Step: rollout.Reboot, Phase: rollout.Waiting, Took: time.Since(began), Err: err})
		}
	})
	late, is := errors.AsType[*rollout.WaitError](err)
	switch {
	case !is:
		return err
	case errors.Is(err, errShuttingDown):
		return fmt.Errorf("machine %s has not rebooted: %w; to see what is blocking the shutdown, run systemctl list-jobs on it", name, late)
	}
	return ExplainUnreachable(fmt.Errorf("machine %s did not come back after the reboot: %w; check its console for a BIOS or disk encryption prompt", name, late))
}
