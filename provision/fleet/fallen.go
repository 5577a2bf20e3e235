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
const fallenPause = 5 * time.Second

// fallen ends the wait of a gate for servers that only fall: the gate itself would
// say what the cluster misses until the timeout.
type fallen struct {
	fleet   *Fleet
	targets map[string]Target
	next    time.Time
	// before are systemd's own restarts when the wait began, by machine and unit.
	before map[string]int
}

func (f *Fleet) fallen(targets map[string]Target) *fallen {
	return &fallen{fleet: f, targets: targets, next: time.Now().Add(fallenPause), before: map[string]int{}}
}

// after watches the gate that follows the change of one machine. The machine has just been
// restarted: all of its falls count.
func (f *Fleet) after(targets map[string]Target, gate func(context.Context, string) error) func(context.Context, string) error {
	watch := map[string]*fallen{}
	return func(ctx context.Context, name string) error {
		if watch[name] == nil {
			watch[name] = f.fallen(map[string]Target{name: targets[name]})
			for _, v := range targets[name].State.Services {
				watch[name].before[name+v.Unit] = 0
			}
		}
		return watch[name].or(ctx, gate(ctx, name))
	}
}

// before watches the gate before the change of one machine, which may wait for another one.
func (f *Fleet) before(targets map[string]Target, gate func(context.Context, string) error) func(context.Context, string) error {
	watch := map[string]*fallen{}
	return func(ctx context.Context, name string) error {
		if watch[name] == nil {
			watch[name] = f.fallen(targets)
		}
		return watch[name].or(ctx, gate(ctx, name))
	}
}

// whole watches a gate of the whole cluster.
func (f *Fleet) whole(targets map[string]Target, gate func(context.Context) error) func(context.Context) error {
	var watch *fallen
	return func(ctx context.Context) error {
		if watch == nil {
			watch = f.fallen(targets)
		}
		return watch.or(ctx, gate(ctx))
	}
}

// fallenError says why a service will not come up by itself.
type fallenError struct{ machine, unit, why string }

func (e *fallenError) Error() string {
	return fmt.Sprintf("machine %s: %s does not come back: %s", e.machine, e.unit, e.why)
}

// or is the gate's own error, or why it will never open.
func (w *fallen) or(ctx context.Context, shut error) error {
	if shut == nil || time.Now().Before(w.next) {
		return shut
	}
	for _, name := range slices.Sorted(maps.Keys(w.targets)) {
		for _, v := range w.targets[name].State.Services {
			is, unseen := unit.Look(ctx, w.fleet.Pool.On(w.targets[name].Host), v.Unit)
			if unseen != nil || v.Stopped || v.AtBoot || v.Auxiliary {
				continue
			}
			if _, known := w.before[name+v.Unit]; !known {
				w.before[name+v.Unit] = is.Restarts
			}
			is.Restarts -= w.before[name+v.Unit]
			if why := is.Fallen(); why != "" {
				return backoff.Permanent(&fallenError{machine: name, unit: v.Unit, why: why})
			}
		}
	}
	w.next = time.Now().Add(fallenPause)
	return shut
}

// fallWatch limits how long a service is watched that systemd has just started again: above what a
// broker takes to read its files and its logs, and to fall over one of them.
const fallWatch = 30 * time.Second

// errStays says that a service works on.
var errStays = errors.New("it has not fallen")

// down returns the plans with those as for services that do not run whose services only fall. What
// is changed there may be the cure, and no other machine may change before it: a gate that waited
// for a healthy cluster would wait for this very change.
func (f *Fleet) down(ctx context.Context, targets map[string]Target, plans map[string]machine.Plan) map[string]machine.Plan {
	now := maps.Clone(plans)
	var mu sync.Mutex
	_ = f.each(targets, func(name string, t Target) error {
		units := plans[name].Falling()
		if len(units) == 0 {
			return nil
		}
		for _, u := range units {
			fell := func(ctx context.Context) error {
				if is, err := unit.Look(ctx, f.Pool.On(t.Host), u); err != nil || is.Runs() {
					return errStays
				}
				return nil
			}
			if err := rollout.Wait(ctx, timeout.Of(ctx, fallWatch), fell, nil); err != nil {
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
