package fleet

import (
	"context"
	"crypto/rand"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"
	"sync"

	"weir/provision/fleet/lockset"
	"weir/provision/machine"
	"weir/provision/remote"
)

// Locked calls do while holding the locks of all hosts, which its context carries; see package lockset.
func (f *Fleet) Locked(ctx context.Context, hosts map[string]remote.Host, do func(context.Context) error) error {
	targets := make(map[string]Target, len(hosts))
	for name, h := range hosts {
		targets[name] = Target{Host: h}
	}
	ctx, unlock, err := f.lock(ctx, targets)
	if err != nil {
		return err
	}
	defer unlock()
	return do(ctx)
}

// lock locks all targets, first against other operations in this process and then on the machines. The
// in-process locks are taken in name order to avoid deadlocks. The returned context carries the locks.
func (f *Fleet) lock(ctx context.Context, targets map[string]Target) (_ context.Context, unlock func(), err error) {
	names := slices.Sorted(maps.Keys(targets))
	for _, name := range names {
		f.mutex(name).Lock()
	}
	var mu sync.Mutex
	locks := map[string]*machine.Lock{}
	err = f.each(targets, func(name string, t Target) error {
		l, err := machine.Acquire(ctx, f.Pool.On(t.Host), f.claim(name))
		if errors.Is(err, machine.ErrAlias) {
			return &machine.Refusal{Machine: name, Reasons: []machine.Reason{{
				Check: machine.CheckName, Found: machine.ErrAlias.Error(),
				Expected: "each host to be declared only once",
				Next:     "check the addresses of " + strings.Join(names, ", "),
			}}}
		}
		if err != nil {
			return err
		}
		mu.Lock()
		defer mu.Unlock()
		locks[name] = l
		return nil
	})
	ctx, release := lockset.With(ctx, locks)
	unlock = func() {
		release()
		for _, name := range names {
			f.mutex(name).Unlock()
		}
	}
	if err != nil {
		unlock()
		return nil, nil, fmt.Errorf("no changes were made: %w", err)
	}
	return ctx, unlock, nil
}

// claim has the same run for all operations, so that each can take over a lock that an earlier one could not release.
func (f *Fleet) claim(name string) machine.Claim {
	f.mu.Lock()
	defer f.mu.Unlock()
	if f.runID == "" {
		f.runID = rand.Text()
	}
	return machine.Claim{Holder: f.Holder, Run: f.runID, Name: name}
}

func (f *Fleet) mutex(name string) *sync.Mutex {
	f.mu.Lock()
	defer f.mu.Unlock()
	if f.busy == nil {
		f.busy = map[string]*sync.Mutex{}
	}
	if f.busy[name] == nil {
		f.busy[name] = &sync.Mutex{}
	}
	return f.busy[name]
}
