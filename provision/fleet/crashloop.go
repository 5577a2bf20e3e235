package fleet

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"time"

	"github.com/cenkalti/backoff/v5"

	"weir/provision/fleet/rollout"
	"weir/provision/machine"
	"weir/provision/machine/unit"
	"weir/provision/message/hint"
	"weir/provision/remote/parallel"
	"weir/provision/remote/timeout"
)

// crashCheckInterval is how long a gate must be blocked before the machines are checked for crash loops, and
// the interval between checks. It matches the systemd restart delay of weir's servers.
const crashCheckInterval = 5 * time.Second

// crashWatcher aborts the wait at a gate if a server is crash-looping. Without it, the gate would keep
// reporting the missing server until the timeout.
type crashWatcher struct {
	fleet   *Fleet
	targets map[string]Target
	next    time.Time
	// baseline holds the restart counts at the start of the wait, keyed by machine and unit.
	baseline map[string]int
	// waiting describes a service that its start check held back at the last inspection.
	waiting error
}

func (f *Fleet) crashWatcher(targets map[string]Target) *crashWatcher {
	return &crashWatcher{fleet: f, targets: targets, next: time.Now().Add(crashCheckInterval), baseline: map[string]int{}}
}

// watchAfter adds crash loop detection to the gate that follows a machine's change.
func (f *Fleet) watchAfter(targets map[string]Target, plans map[string]machine.Plan, gate func(context.Context, string) error) func(context.Context, string) error {
	watch := map[string]*crashWatcher{}
	return func(ctx context.Context, name string) error {
		if watch[name] == nil {
			watch[name] = f.watcherAfter(name, targets[name], plans[name])
		}
		return watch[name].check(ctx, gate(ctx, name))
	}
}

// watcherAfter counts all automatic restarts of the services that a plan has started. The others may have crashed
// earlier, for a reason that is now gone.
func (f *Fleet) watcherAfter(name string, t Target, applied machine.Plan) *crashWatcher {
	w := f.crashWatcher(map[string]Target{name: t})
	for _, v := range t.State.Services {
		if applied.StartsUnit(v.Unit) {
			w.baseline[name+v.Unit] = 0
		}
	}
	return w
}

// watchBefore adds crash loop detection to the gate that precedes a machine's change. That gate may be waiting
// for any of the machines.
func (f *Fleet) watchBefore(targets map[string]Target, gate func(context.Context, string) error) func(context.Context, string) error {
	watch := map[string]*crashWatcher{}
	return func(ctx context.Context, name string) error {
		if watch[name] == nil {
			watch[name] = f.crashWatcher(targets)
		}
		return watch[name].check(ctx, gate(ctx, name))
	}
}

// watchCluster adds crash loop detection to a cluster-wide gate.
func (f *Fleet) watchCluster(targets map[string]Target, gate func(context.Context) error) func(context.Context) error {
	var watch *crashWatcher
	return func(ctx context.Context) error {
		if watch == nil {
			watch = f.crashWatcher(targets)
		}
		return watch.check(ctx, gate(ctx))
	}
}

// crashLoopError reports a service that will not recover without intervention.
type crashLoopError struct{ machine, unit, why string }

func (e *crashLoopError) Error() string {
	return fmt.Sprintf("machine %s: %s failed to start: %s", e.machine, e.unit, e.why)
}

// check returns a permanent error if a service is crash-looping, and gateErr otherwise.
func (w *crashWatcher) check(ctx context.Context, gateErr error) error {
	if gateErr == nil || time.Now().Before(w.next) {
		return w.explain(gateErr)
	}
	w.waiting = nil
	for _, name := range slices.Sorted(maps.Keys(w.targets)) {
		for _, v := range w.targets[name].State.Services {
			is, inspectErr := unit.Inspect(ctx, w.fleet.Pool.On(w.targets[name].Host), v.Unit)
			if inspectErr != nil || v.Stopped || v.AtBoot || v.Auxiliary {
				continue
			}
			if is.Sub == unit.StartCheck {
				w.waiting = fmt.Errorf("%s on %s is %s", v.Unit, name, is.Status)
			}
			if _, known := w.baseline[name+v.Unit]; !known {
				w.baseline[name+v.Unit] = is.Restarts
			}
			is.Restarts -= w.baseline[name+v.Unit]
			if why := is.FailureReason(); why != "" {
				return backoff.Permanent(hint.Wrap(&crashLoopError{machine: name, unit: v.Unit, why: why},
					"if an edit caused this, correct or revert it and run `ops up`; otherwise, run `ops doctor`"))
			}
		}
	}
	w.next = time.Now().Add(crashCheckInterval)
	return w.explain(gateErr)
}

func (w *crashWatcher) explain(gateErr error) error {
	if gateErr == nil || w.waiting == nil {
		return gateErr
	}
	return errors.Join(w.waiting, gateErr)
}

// crashWatchTimeout limits how long to watch a service that systemd has just restarted. It is longer than a
// broker takes to read its configuration and logs and to crash on one of them.
const crashWatchTimeout = 30 * time.Second

// errStillRunning means that a service has not crashed so far.
var errStillRunning = errors.New("service is still running")

// markCrashLoops returns a copy of plans in which crash-looping services are treated as stopped. The change may
// be what fixes them, and no other machine can change until it is applied, so waiting for a healthy cluster
// first would deadlock. A service that has recovered since the plan was made is restarted behind the gates.
func (f *Fleet) markCrashLoops(ctx context.Context, targets map[string]Target, plans map[string]machine.Plan) map[string]machine.Plan {
	now := maps.Clone(plans)
	var down []string
	for name := range targets {
		if now[name] = plans[name].Recovered(); len(now[name].CrashLooping()) > 0 {
			down = append(down, name)
		}
	}
	// While one service is watched, another that was down can recover, so repeat until all remaining ones are down.
	for {
		watched := down
		down = nil
		for i, crashed := range parallel.Map(watched, func(name string) bool { return f.awaitCrash(ctx, targets[name], now[name].CrashLooping()) }) {
			if crashed {
				down = append(down, watched[i])
			}
		}
		if len(down) == len(watched) {
			break
		}
	}
	for _, name := range down {
		now[name] = plans[name].Down()
	}
	return now
}

// awaitCrash reports whether each unit is down, or crashes within crashWatchTimeout.
func (f *Fleet) awaitCrash(ctx context.Context, t Target, units []string) bool {
	for _, u := range units {
		crashed := func(ctx context.Context) error {
			if is, err := unit.Inspect(ctx, f.Pool.On(t.Host), u); err != nil || is.Runs() {
				return errStillRunning
			}
			return nil
		}
		if rollout.Wait(ctx, timeout.Scaled(ctx, crashWatchTimeout), crashed, nil) != nil {
			return false
		}
	}
	return true
}
