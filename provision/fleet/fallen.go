package fleet

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"sync"
	"time"

	"github.com/cenkalti/backoff/v5"

	"weir/provision/machine"
	"weir/provision/rollout"
	"weir/provision/timeout"
	"weir/provision/unit"
)

// fallenPause is the time that a gate is shut before the machines are asked whether its
// condition can still come true, and the time until they are asked again. systemd starts
// our servers again after as long.
const crashCheckInterval = 5 * time.Second

// fallen ends the wait of a gate for servers that only fall: the gate itself would
// say what the cluster misses until the timeout.
type crashWatcher struct {
	fleet   *Fleet
	targets map[string]Target
	next    time.Time
	// before are systemd's own restarts when the wait began, by machine and unit.
	baseline map[string]int
}

func (f *Fleet) crashWatcher(targets map[string]Target) *crashWatcher {
	return &crashWatcher{fleet: f, targets: targets, next: time.Now().Add(crashCheckInterval), baseline: map[string]int{}}
}

// after watches the gate that follows the change of one machine. The machine has just been
// restarted: all of its falls count.
func (f *Fleet) watchAfter(targets map[string]Target, gate func(context.Context, string) error) func(context.Context, string) error {
	watch := map[string]*crashWatcher{}
	return func(ctx context.Context, name string) error {
		if watch[name] == nil {
			watch[name] = f.crashWatcher(map[string]Target{name: targets[name]})
			for _, v := range targets[name].State.Services {
				watch[name].baseline[name+v.Unit] = 0
			}
		}
		return watch[name].check(ctx, gate(ctx, name))
	}
}

// before watches the gate before the change of one machine, which may wait for another one.
func (f *Fleet) watchBefore(targets map[string]Target, gate func(context.Context, string) error) func(context.Context, string) error {
	watch := map[string]*crashWatcher{}
	return func(ctx context.Context, name string) error {
		if watch[name] == nil {
			watch[name] = f.crashWatcher(targets)
		}
		return watch[name].check(ctx, gate(ctx, name))
	}
}

// whole watches a gate of the whole cluster.
func (f *Fleet) watchCluster(targets map[string]Target, gate func(context.Context) error) func(context.Context) error {
	var watch *crashWatcher
	return func(ctx context.Context) error {
		if watch == nil {
			watch = f.crashWatcher(targets)
		}
		return watch.check(ctx, gate(ctx))
	}
}

// fallenError says why a service will not come up by itself.
type crashLoopError struct{ machine, unit, why string }

func (e *crashLoopError) Error() string {
	return fmt.Sprintf("machine %s: %s does not come back: %s", e.machine, e.unit, e.why)
}

// or is the gate's own error, or why it will never open.
func (w *crashWatcher) check(ctx context.Context, gateErr error) error {
	if gateErr == nil || time.Now().Before(w.next) {
		return gateErr
	}
	for _, name := range slices.Sorted(maps.Keys(w.targets)) {
		for _, v := range w.targets[name].State.Services {
			is, inspectErr := unit.Inspect(ctx, w.fleet.Pool.On(w.targets[name].Host), v.Unit)
			if inspectErr != nil || v.Stopped || v.AtBoot || v.Auxiliary {
				continue
			}
			if _, known := w.baseline[name+v.Unit]; !known {
				w.baseline[name+v.Unit] = is.Restarts
			}
			is.Restarts -= w.baseline[name+v.Unit]
			if why := is.FailureReason(); why != "" {
				return backoff.Permanent(&crashLoopError{machine: name, unit: v.Unit, why: why})
			}
		}
	}
	w.next = time.Now().Add(crashCheckInterval)
	return gateErr
}

// fallWatch limits how long a service is watched that systemd has just started again: above what a
// broker takes to read its files and its logs, and to fall over one of them.
const crashWatchTimeout = 30 * time.Second

// errStays says that a service works on.
var errStillRunning = errors.New("it has not fallen")

// down returns the plans with those as for services that do not run whose services only fall. What
// is changed there may be the cure, and no other machine may change before it: a gate that waited
// for a healthy cluster would wait for this very change.
func (f *Fleet) markCrashLoops(ctx context.Context, targets map[string]Target, plans map[string]machine.Plan) map[string]machine.Plan {
	now := maps.Clone(plans)
	var mu sync.Mutex
	_ = f.each(targets, func(name string, t Target) error {
		units := plans[name].Falling()
		if len(units) == 0 {
			return nil
		}
		for _, u := range units {
			crashed := func(ctx context.Context) error {
				if is, err := unit.Inspect(ctx, f.Pool.On(t.Host), u); err != nil || is.Runs() {
					return errStillRunning
				}
				return nil
			}
			if err := rollout.Wait(ctx, timeout.Of(ctx, crashWatchTimeout), crashed, nil); err != nil {
				return err
			}
		}
		mu.Lock()
		defer mu.Unlock()
		now[name] = plans[name].Down()
		return nil
	})
	return now
}
