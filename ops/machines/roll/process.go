// Package roll restarts the servers of a cluster one after the other. The same gates as for
// other changes must open before and after each restart.
//
// A roll that was stopped can be resumed. A unit counts as restarted if it runs under another
// invocation than when the roll began. systemd gives each start an id of its own: no clocks of
// different machines are compared, and a restart by hand in between counts too.
package roll

import (
	"context"
	"maps"
	"slices"
	"sync"

	"weir/ops/connect"
	"weir/provision/remote"
	"weir/provision/unit"
)

// Process is a unit as it runs on a machine.
type Process = unit.Process

// Look asks one machine for its unit.
func Inspect(ctx context.Context, s *connect.Session, machine, name string) (Process, error) {
	return unit.Inspect(ctx, runner{s, machine}, name)
}

// runner is a machine that is connected when it is asked.
type runner struct {
	session *connect.Session
	machine string
}

// Machine implements remote.Runner.
func (r runner) Machine() string { return r.machine }

// Run implements remote.Runner.
func (r runner) Run(ctx context.Context, script remote.Script) (remote.Result, error) {
	return r.session.Run(ctx, r.machine, script)
}

// sight holds what was seen of one machine.
type observation struct {
	Process
	// required is [machine.Boot]'s; only a roll that reboots asks.
	required string
	err      error
}

// lookAll asks several machines at once.
func inspectAll(ctx context.Context, s *connect.Session, unit string, machines []string) map[string]observation {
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

// split tells the machines that are still to be restarted from those that were,
// both sorted: under another invocation than at the roll's beginning, and up. A
// server that was restarted and did not come back is still to be.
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
