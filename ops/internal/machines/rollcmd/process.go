// Package rollcmd performs rolling restarts of a cluster's servers. Each restart must pass the same gates, before
// and after, as any other change.
//
// An interrupted rolling restart can be resumed. A unit counts as restarted if its systemd invocation ID has
// changed since the rolling restart began. systemd assigns a new ID on every start, so no clocks are compared
// across machines, and a manual restart in the meantime also counts.
package rollcmd

import (
	"context"
	"maps"
	"slices"
	"sync"

	"weir/ops/internal/opsconn"
	"weir/provision/machine/unit"
	"weir/provision/remote"
)

// Process is the runtime state of a unit on a machine.
type Process = unit.Process

// Inspect returns the state of the named unit on a machine.
func Inspect(ctx context.Context, s *opsconn.Session, machine, name string) (Process, error) {
	return unit.Inspect(ctx, runner{s, machine}, name)
}

// runner is a remote.Runner that connects to its machine on first use.
type runner struct {
	session *opsconn.Session
	machine string
}

// Machine implements remote.Runner.
func (r runner) Machine() string { return r.machine }

// Run implements remote.Runner.
func (r runner) Run(ctx context.Context, script remote.Script) (remote.Result, error) {
	return r.session.Run(ctx, r.machine, script)
}

// observation is the observed state of one machine.
type observation struct {
	Process
	// required is [machine.Boot]'s Required field. It is set only for rolling reboots.
	required string
	err      error
}

// inspectAll inspects a unit on several machines concurrently.
func inspectAll(ctx context.Context, s *opsconn.Session, unit string, machines []string) map[string]observation {
	var mu sync.Mutex
	var wg sync.WaitGroup
	seen := map[string]observation{}
	for _, m := range machines {
		wg.Go(func() {
			p, err := Inspect(ctx, s, m, unit)
			mu.Lock()
			defer mu.Unlock()
			seen[m] = observation{Process: p, err: err}
		})
	}
	wg.Wait()
	return seen
}

// split partitions the machines into pending and done, both sorted. A machine is done if its unit is running
// under a different invocation ID than when the rolling restart began. A server that was restarted but did not
// come back is still pending.
func split(began map[string]string, now map[string]observation) (pending, done []string) {
	for _, m := range slices.Sorted(maps.Keys(now)) {
		if was, known := began[m]; known && now[m].Runs() && now[m].Invocation != was {
			done = append(done, m)
		} else {
			pending = append(pending, m)
		}
	}
	return pending, done
}
