package fleet

import (
	"context"
	"maps"
	"slices"

	"weir/provision/fleet/lockset"
	"weir/provision/machine"
	"weir/provision/remote/parallel"
)

// Remove removes a component from all targets concurrently, stopping its services and deleting its files. Data
// is kept unless deleteData is set. An unreachable machine is an error if left is nil; otherwise it is skipped
// and reported to left.
func (f *Fleet) Remove(ctx context.Context, targets map[string]Target, deleteData bool, step func(machine.Event), left func(*LeftBehindError)) error {
	voters := len(serversOf(targets, func(v machine.Service) bool { return v.Votes }))
	if left != nil {
		targets = f.reachableTargets(ctx, targets, left)
	}
	ctx, unlock, err := f.lock(ctx, targets)
	if err != nil {
		return err
	}
	defer unlock()
	leaving := map[string]DepartingMachine{}
	for name, t := range targets {
		leaving[name] = DepartingMachine{Target: t, DeleteData: deleteData}
	}
	observations, plans := f.Observe(ctx, targets), map[string]machine.Plan{}
	if err := removals(leaving, targets, observations, plans); err != nil {
		return err
	}
	change := Change{Step: step}
	if err := f.phase(ctx, targets, plans, machine.Stage, change); err != nil {
		return err
	}
	ours := maps.Clone(targets) // do not stop a component that now belongs to another machine name
	maps.DeleteFunc(ours, func(name string, _ Target) bool { return plans[name].Empty() })
	if err := f.stopQuorumUsers(ctx, ours, observations, voters); err != nil {
		return err
	}
	return f.phase(ctx, targets, plans, machine.Switch, change)
}

// server identifies one service on one machine.
type server struct{ machine, unit string }

func serversOf(targets map[string]Target, which func(machine.Service) bool) (servers []server) {
	for _, name := range slices.Sorted(maps.Keys(targets)) {
		for _, v := range targets[name].State.Services {
			if which(v) {
				servers = append(servers, server{name, v.Unit})
			}
		}
	}
	return servers
}

// stopQuorumUsers stops the servers that need a quorum to shut down cleanly. Servers that are also voters stop
// last. Those that remain after the quorum is lost would hang for minutes until systemd kills them, so they are
// killed immediately.
func (f *Fleet) stopQuorumUsers(ctx context.Context, targets map[string]Target, observations map[string]Observation, voters int) error {
	if voters == 0 {
		return nil
	}
	running := func(which func(machine.Service) bool) []server {
		return slices.DeleteFunc(serversOf(targets, which), func(s server) bool {
			return !observations[s.machine].Observed.Services[s.unit].Up()
		})
	}
	stop := func(servers []server, kill bool) error {
		if err := lockset.Renew(ctx); err != nil {
			return err
		}
		return parallel.Each(servers, func(s server) error {
			return machine.StopUnit(ctx, f.Pool.On(targets[s.machine].Host), s.unit, kill)
		})
	}
	if err := stop(running(func(v machine.Service) bool { return v.NeedsVoters && !v.Votes }), false); err != nil {
		return err
	}
	both := running(func(v machine.Service) bool { return v.NeedsVoters && v.Votes })
	orderly := max(0, len(both)-voters/2) // this many can still shut down while a quorum exists
	if err := stop(both[:orderly], false); err != nil {
		return err
	}
	return stop(both[orderly:], true)
}

// reachableTargets returns the targets that can be reached and reports the others.
func (f *Fleet) reachableTargets(ctx context.Context, targets map[string]Target, report func(*LeftBehindError)) map[string]Target {
	leaving := map[string]DepartingMachine{}
	for name, t := range targets {
		leaving[name] = DepartingMachine{Target: t}
	}
	reachable, unreachable := f.splitByReachability(ctx, leaving)
	for _, name := range slices.Sorted(maps.Keys(unreachable)) {
		report(left(name, targets[name].State, unreachable[name]))
	}
	return reachable
}
