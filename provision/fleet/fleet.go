// Package fleet looks at and changes several machines as one: in parallel where
// nothing is disturbed, one after the other where something that runs is.
package fleet

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"
	"sync"

	"weir/provision/machine"
	"weir/provision/parallel"
	"weir/provision/remote"
)

// Fleet reaches machines and keeps what its operations share: connections, and
// locks that let only one of them change a machine at a time.
type Fleet struct {
	// Pool gives one connection per machine.
	Pool *remote.Pool
	// Holder identifies this run to others while it holds a machine's lock.
	Holder string

	mu   sync.Mutex
	busy map[string]*sync.Mutex
	held map[string]*machine.Lock

	observeQueue observeQueue
}

// Target is a machine and what a component wants of it.
type Target struct {
	Host  remote.Host
	State machine.State
}

// Sight holds the observation of a machine, or the reason why there is none.
type Observation struct {
	Observed machine.Observed
	Err      error
}

// Look observes all targets at once and changes nothing. Every target has an
// entry: one machine that cannot be reached does not hide the others.
func (f *Fleet) Observe(ctx context.Context, targets map[string]Target) map[string]Observation {
	observations := make(map[string]Observation, len(targets))
	var mu sync.Mutex
	_ = f.each(targets, func(name string, t Target) error {
		var s Observation
		s.Observed, s.Err = f.observe(ctx, t)
		mu.Lock()
		defer mu.Unlock()
		observations[name] = s
		return nil
	})
	return observations
}

// each runs do for every target at once and joins the errors in the order of names.
func (f *Fleet) each(targets map[string]Target, do func(name string, t Target) error) error {
	return parallel.Each(slices.Sorted(maps.Keys(targets)), func(name string) error { return do(name, targets[name]) })
}

// lock takes the locks of all targets, first among this process's operations,
// then on the machines. Names are taken in one order, so that no two wait for
// each other.
func (f *Fleet) lock(ctx context.Context, targets map[string]Target) (unlock func(), err error) {
	names := slices.Sorted(maps.Keys(targets))
	for _, name := range names {
		f.mutex(name).Lock()
	}
	unlock = func() {
		_ = f.each(targets, func(name string, _ Target) error {
			f.release(name)
			f.mutex(name).Unlock()
			return nil
		})
	}
	err = f.each(targets, func(name string, t Target) error {
		l, err := machine.Acquire(ctx, f.Pool.On(t.Host), f.Holder)
		if locked, ok := errors.AsType[*machine.LockedError](err); ok && locked.Holder == f.Holder {
			return &machine.Refusal{Machine: name, Reasons: []machine.Reason{{
				Check: machine.CheckName, Found: "this run has already locked it under another name", Expected: "that each machine is declared once",
				Next: "correct the addresses of " + strings.Join(names, ", "),
			}}}
		}
		if err != nil {
			return err
		}
		f.mu.Lock()
		defer f.mu.Unlock()
		if f.held == nil {
			f.held = map[string]*machine.Lock{}
		}
		f.held[name] = l
		return nil
	})
	if err != nil {
		unlock()
		return nil, fmt.Errorf("nothing was changed: %w", err)
	}
	return unlock, nil
}

func (f *Fleet) release(name string) {
	f.mu.Lock()
	l := f.held[name]
	delete(f.held, name)
	f.mu.Unlock()
	if l != nil {
		l.Release()
	}
}

// locked says that a machine's lock is still held: a connection that broke is
// dialled again, and the lock is not taken again with it.
func (f *Fleet) checkLock(name string) error {
	f.mu.Lock()
	defer f.mu.Unlock()
	return f.held[name].Lost()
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

// lookouts let components that are looked at at the same time share a script: a
// machine with four of them answers once or twice, not four times, and what
// does not depend on the component is asked once.
type observeQueue struct {
	mu      sync.Mutex
	waiting map[remote.HostDigest][]request
}

// request is a component whose turn has not come.
type request struct {
	state  machine.State
	result chan<- Observation
}

// observe waits for the machine's next answer, which is about all components
// that asked while it was dialled, or busy with the answer before.
func (f *Fleet) observe(ctx context.Context, t Target) (machine.Observed, error) {
	host, err := t.Host.Digest()
	if err != nil || t.State.Validate() != nil {
		return machine.Observe(ctx, f.Pool.On(t.Host), t.State) // which says what is wrong
	}
	result := make(chan Observation, 1)
	f.observeQueue.mu.Lock()
	if f.observeQueue.waiting == nil {
		f.observeQueue.waiting = map[remote.HostDigest][]request{}
	}
	queue, busy := f.observeQueue.waiting[host]
	f.observeQueue.waiting[host] = append(queue, request{t.State, result})
	f.observeQueue.mu.Unlock()
	if !busy {
		// One component's timeout must not end the others' look; what is left
		// behind ends with its connection.
		go f.serve(context.WithoutCancel(ctx), host, t.Host)
	}
	select {
	case s := <-result:
		return s.Observed, s.Err
	case <-ctx.Done():
		return machine.Observed{}, context.Cause(ctx)
	}
}

// serve asks the machine until no request is left.
func (f *Fleet) serve(ctx context.Context, digest remote.HostDigest, host remote.Host) {
	for more := true; more; more = f.more(digest) {
		_, err := f.Pool.Get(ctx, host)
		requests := f.take(digest)
		var seen []machine.Observed
		if err == nil {
			seen, err = machine.ObserveTogether(ctx, f.Pool.On(host), states(requests)...)
		}
		for i, r := range requests {
			if err != nil {
				r.result <- Observation{Err: err}
			} else {
				r.result <- Observation{Observed: seen[i]}
			}
		}
	}
}

func (f *Fleet) take(digest remote.HostDigest) []request {
	f.observeQueue.mu.Lock()
	defer f.observeQueue.mu.Unlock()
	requests := f.observeQueue.waiting[digest]
	f.observeQueue.waiting[digest] = nil
	return requests
}

// more says whether further requests are waiting; else the machine is not busy any more.
func (f *Fleet) more(digest remote.HostDigest) bool {
	f.observeQueue.mu.Lock()
	defer f.observeQueue.mu.Unlock()
	if len(f.observeQueue.waiting[digest]) > 0 {
		return true
	}
	delete(f.observeQueue.waiting, digest)
	return false
}

func states(requests []request) []machine.State {
	all := make([]machine.State, len(requests))
	for i, r := range requests {
		all[i] = r.state
	}
	return all
}
