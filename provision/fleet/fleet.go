// Package fleet inspects and changes a group of machines together. Non-disruptive work runs in parallel, and
// work that interrupts a running service runs on one machine, or one batch of machines, at a time.
//
// This package is not part of weir's public API.
package fleet

import (
	"context"
	"maps"
	"slices"
	"sync"

	"weir/provision/machine"
	"weir/provision/remote"
	"weir/provision/remote/parallel"
)

// Fleet holds the state shared by operations on machines: the SSH connections, and the locks that let only one
// operation change a machine at a time.
type Fleet struct {
	// Pool provides one connection per machine.
	Pool remote.Machines
	// Holder is the description of this run that others see while it holds a machine's lock.
	Holder string
	// SkipTrials starts services without testing their files first.
	SkipTrials bool

	mu   sync.Mutex
	busy map[string]*sync.Mutex
	// runID is [machine.Claim.Run].
	runID string

	observeQueue observeQueue
}

// Target is a machine and the desired state of one component on it.
type Target struct {
	Host  remote.Host
	State machine.State
}

// Observation holds the observed state of a machine, or the error that prevented observing it.
type Observation struct {
	Observed machine.Observed
	Err      error
}

// Observe inspects all targets concurrently without changing them. The result has an entry for every target, so
// one unreachable machine does not hide the others.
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

// each calls do concurrently for every target and joins the errors in name order.
func (f *Fleet) each(targets map[string]Target, do func(name string, t Target) error) error {
	return parallel.Each(slices.Sorted(maps.Keys(targets)), func(name string) error { return do(name, targets[name]) })
}

// observeQueue batches concurrent observations of one machine into a single script. A machine with four
// components then runs one or two scripts instead of four, and machine-wide facts are collected only once.
type observeQueue struct {
	mu      sync.Mutex
	waiting map[remote.HostDigest][]request
}

// request is a queued observation of one component.
type request struct {
	state  machine.State
	result chan<- Observation
}

// observe queues t and waits for the next batch. A batch includes all requests that arrived while the machine
// was being dialed or was running the previous batch.
func (f *Fleet) observe(ctx context.Context, t Target) (machine.Observed, error) {
	host, err := t.Host.Digest()
	if err != nil || t.State.Validate() != nil {
		return machine.Observe(ctx, f.Pool.On(t.Host), t.State) // Observe reports the validation error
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
		// Detach from ctx so that one component's timeout does not cancel the batch for the others. An
		// abandoned script stops when its connection closes.
		go f.serve(context.WithoutCancel(ctx), host, t.Host)
	}
	select {
	case s := <-result:
		return s.Observed, s.Err
	case <-ctx.Done():
		return machine.Observed{}, context.Cause(ctx)
	}
}

// serve runs batches for a machine until its queue is empty.
func (f *Fleet) serve(ctx context.Context, digest remote.HostDigest, host remote.Host) {
	for more := true; more; more = f.more(digest) {
		err := f.Pool.Connect(ctx, host)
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

// more reports whether requests are still queued. If not, it marks the machine as idle.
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
