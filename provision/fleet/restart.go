package fleet

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"
	"time"

	"weir/provision/machine"
	"weir/provision/parallel"
	"weir/provision/process"
	"weir/provision/remote"
	"weir/provision/rollout"
	"weir/provision/timeout"
)

// Restart is a rolling restart of one unit, or of whole machines, in which nothing else is changed.
type Restart struct {
	Unit string
	// Reboots, where it is set, has the machines reboot; Unit is not used then.
	Reboots *Reboots
	// Pending are the machines whose unit is to be restarted, or which are to reboot.
	Pending []string
	Guard   Guard
	// Witness, which may be nil, uses the cluster meanwhile.
	Witness Witness
	// Timeout bounds the wait for each gate; 0 is rollout.DefaultTimeout.
	Timeout time.Duration
	// Step is called for each restart, Gate for the order and the conditions around them;
	// either may be nil.
	Step func(machine.Event)
	Gate func(rollout.Event)
}

// Restart holds the locks of all hosts, by name, while it restarts those that
// are pending, one at a time. The guard's order is asked before each, its gates
// must hold before and after. Where nothing is pending, the gate of the whole
// is still waited for. Its error is a *rollout.Error, or why nothing was begun.
func (f *Fleet) Restart(ctx context.Context, hosts map[string]remote.Host, r Restart) error {
	if r.Reboots != nil {
		if err := f.awaitUnreachable(ctx, hosts, r); err != nil {
			return err
		}
	}
	return f.Locked(ctx, hosts, func() error { return f.restart(ctx, hosts, r) })
}

// Locked holds the locks of all hosts, by name, for as long as do takes.
func (f *Fleet) Locked(ctx context.Context, hosts map[string]remote.Host, do func() error) error {
	targets := make(map[string]Target, len(hosts))
	for name, h := range hosts {
		targets[name] = Target{Host: h}
	}
	unlock, err := f.lock(ctx, targets)
	if err != nil {
		return err
	}
	defer unlock()
	return do()
}

func (f *Fleet) restart(ctx context.Context, hosts map[string]remote.Host, r Restart) error {
	g := r.Guard
	roll := rollout.Rollout{
		Running: slices.Clone(r.Pending), Order: g.Order, Before: g.MayStop, After: g.IsBack, Healthy: g.Healthy,
		Timeout: r.Timeout, Observe: r.Gate,
		Switch: func(ctx context.Context, name string) error {
			step := machine.Step{Phase: machine.Switch, Action: machine.Restart, Kind: "service", Target: r.Unit}
			return f.RunSwitch(ctx, hosts[name], machine.Plan{Machine: name, Steps: []machine.Step{step}}, r.Step)
		},
	}
	if r.Reboots != nil {
		roll.Switch = func(ctx context.Context, name string) error { return f.reboot(ctx, hosts, r, name) }
	}
	attachWitness(ctx, &roll, r.Witness)
	return rollout.Run(ctx, roll)
}

// Carry carries out the switch of a plan on a machine whose lock is held.
func (f *Fleet) RunSwitch(ctx context.Context, h remote.Host, p machine.Plan, step func(machine.Event)) error {
	return f.run(ctx, Target{Host: h}, p, machine.Switch, Change{Step: step})
}

// returned starts the servers again that a change has ended on the machine at which it stopped, if
// the services in their place do not come up. One that only takes long is left alone. It returns err,
// which may be nil, and says what became of the servers.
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
	if failed := machine.Return(ctx, f.Pool.On(targets[stopped.Machine].Host), plan, servers); failed != nil {
		return fmt.Errorf("%w; and the server from before could not be started again: %w", err, failed)
	}
	var names []string
	for _, j := range servers {
		names = append(names, j.Main+" "+j.ConfigFile())
	}
	return fmt.Errorf("%w; the server from before runs again on machine %s: %s", err, stopped.Machine, strings.Join(names, ", "))
}

// endedFor returns the servers that have ended for nothing.
func serversToRestore(plan machine.Plan, stopped *rollout.Error) []process.Java {
	if failed, ok := errors.AsType[*machine.StepError](stopped.Err); ok && stopped.Step == rollout.Switch {
		return machine.StoppedServers(failed.Done)
	}
	if _, crashLoop := errors.AsType[*crashLoopError](stopped.Err); crashLoop && stopped.Step == rollout.After {
		return machine.StoppedServers(plan.Steps)
	}
	return nil
}

// relockTimeout is longer than a machine keeps the lock of a connection that it believes to be
// open: of one that went through the machine that rebooted.
const relockTimeout = time.Minute

// Reboots has a rolling restart reboot whole machines.
type Reboots struct {
	// Since has the boot of each machine when the roll began, as [machine.Boot] has it. One that has
	// another by now is not rebooted again.
	Since map[string]string
	// Away are the machines that did not answer just before: an interrupted roll may have left them
	// booting. They are waited for first.
	Away []string
	// Start starts a machine that its reboot has stopped and that does not start by itself, as no
	// container does. It fails while that still stops, and does nothing for other machines.
	Start func(ctx context.Context, machine string) error
}

var errShuttingDown = errors.New("it is shutting down")

// away waits for the machines that did not answer.
func (f *Fleet) awaitUnreachable(ctx context.Context, hosts map[string]remote.Host, r Restart) error {
	return parallel.Each(r.Reboots.Away, func(name string) error {
		return r.untilBooted(ctx, name, func(ctx context.Context) error {
			_, err := machine.ReadBoot(ctx, f.Pool.On(hosts[name]))
			if err != nil {
				err = errors.Join(err, r.Reboots.Start(ctx, name))
			}
			return err
		})
	})
}

// reboot reboots a machine, unless it did since the roll began, and returns once it answers again
// and is locked again.
func (f *Fleet) reboot(ctx context.Context, hosts map[string]remote.Host, r Restart, name string) error {
	if err := f.checkLock(name); err != nil {
		return err
	}
	began, on, since := time.Now(), f.Pool.On(hosts[name]), r.Reboots.Since[name]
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
	return f.relock(ctx, hosts, name)
}

// untilBooted waits for a machine's boot, which condition asks for.
func (r Restart) untilBooted(ctx context.Context, name string, condition func(context.Context) error) error {
	began := time.Now()
	err := rollout.Wait(ctx, cmp.Or(r.Timeout, timeout.Of(ctx, rollout.DefaultTimeout)), condition, func(err error) {
		if r.Gate != nil {
			r.Gate(rollout.Event{Machine: name, Step: rollout.Reboot, Phase: rollout.Waiting, Took: time.Since(began), Err: err})
		}
	})
	late, is := errors.AsType[*rollout.WaitError](err)
	switch {
	case !is:
		return err
	case errors.Is(err, errShuttingDown):
		return fmt.Errorf("machine %s has not rebooted: %w; to see what it waits for, run there: systemctl list-jobs", name, late)
	}
	return fmt.Errorf("machine %s did not come back from its reboot: %w; look at its console: its BIOS, or an encrypted disk, may wait for somebody", name, late)
}

// relock takes the locks again that were lost with a connection: that of the machine that
// rebooted, and those of machines that are reached through it.
func (f *Fleet) relock(ctx context.Context, hosts map[string]remote.Host, rebooted string) error {
	return parallel.Each(slices.Sorted(maps.Keys(hosts)), func(name string) error {
		if name != rebooted && f.checkLock(name) == nil {
			return nil
		}
		return rollout.Wait(ctx, timeout.Of(ctx, relockTimeout), func(context.Context) error {
			// Not with the context of the wait: the lock would end with it.
			l, err := machine.Acquire(ctx, f.Pool.On(hosts[name]), f.Holder)
			if err != nil {
				return err
			}
			f.release(name)
			f.mu.Lock()
			defer f.mu.Unlock()
			f.held[name] = l
			return nil
		}, nil)
	})
}
