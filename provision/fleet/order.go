package fleet

import (
	"context"
	"fmt"
	"maps"
	"slices"
	"strings"
	"sync"
	"time"

	"weir/provision/fleet/rollout"
	"weir/provision/machine"
	"weir/provision/machine/unit"
)

// orderFor returns the guard's order for a change. An adoption has no batches, because [Fleet.rollBackTakeover] restores
// the original servers of only one machine.
func orderFor(g Restarter, plans []MachinePlan) rollout.OrderFunc {
	if slices.ContainsFunc(plans, func(p MachinePlan) bool { return len(machine.StoppedServers(p.Steps)) > 0 }) {
		return rollout.Unbatched(g.Order)
	}
	return g.Order
}

// crashBypass lets a crash-looping machine skip the gates while the cluster is unresponsive. The change may be
// what repairs it, and its services are not serving clients anyway. It covers services that run for a long time
// before they crash, which [Fleet.markCrashLoops] misses.
type crashBypass struct {
	fleet   *Fleet
	targets map[string]Target

	mu       sync.Mutex
	next     time.Time
	crashing map[string]bool
	// restarts holds the restart counts from the first check, keyed by machine and unit.
	restarts map[string]int
}

func (f *Fleet) crashBypass(targets map[string]Target) *crashBypass {
	return &crashBypass{fleet: f, targets: targets, next: time.Now().Add(crashCheckInterval), crashing: map[string]bool{}, restarts: map[string]int{}}
}

// order wraps the guard's Order method. If it fails and a pending machine is crash-looping, that machine
// goes first.
func (c *crashBypass) order(next rollout.OrderFunc) rollout.OrderFunc {
	return func(ctx context.Context, pending []string) ([]rollout.Turn, error) {
		turns, orderErr := next(ctx, pending)
		if orderErr == nil {
			return turns, nil
		}
		for _, name := range pending {
			if c.isCrashing(ctx, name) {
				return []rollout.Turn{{Machine: name, Why: "service is crash-looping", First: true, Down: true}}, nil
			}
		}
		c.mu.Lock()
		defer c.mu.Unlock()
		if time.Now().After(c.next) {
			c.next = time.Now().Add(crashCheckInterval)
		}
		return nil, orderErr
	}
}

// before wraps the gate that precedes a change so that crash-looping machines skip it.
func (c *crashBypass) before(gate func(context.Context, string) error) func(context.Context, string) error {
	return func(ctx context.Context, name string) error {
		c.mu.Lock()
		crashing := c.crashing[name]
		c.mu.Unlock()
		if crashing {
			return nil
		}
		return gate(ctx, name)
	}
}

// isCrashing reports whether a machine's services are crash-looping. It checks the machine at most once per
// crashCheckInterval.
func (c *crashBypass) isCrashing(ctx context.Context, name string) bool {
	c.mu.Lock()
	defer c.mu.Unlock()
	if time.Now().Before(c.next) {
		return c.crashing[name]
	}
	for _, v := range c.targets[name].State.Services {
		is, err := unit.Inspect(ctx, c.fleet.Pool.On(c.targets[name].Host), v.Unit)
		if err != nil || v.Stopped || v.AtBoot || v.Auxiliary {
			continue
		}
		before, known := c.restarts[name+v.Unit]
		if !known {
			c.restarts[name+v.Unit] = is.Restarts
		}
		c.crashing[name] = c.crashing[name] || is.Restarts > 0 && !is.Runs() || known && is.Restarts > before
	}
	return c.crashing[name]
}

// checkFixed rejects changes to fixed settings, such as the ports that servers use to find each other or the
// location of their data. If most servers already have the declared value, changing the rest is a repair and is
// allowed.
func checkFixed(targets map[string]Target, observations map[string]Observation) error {
	at := map[string][]string{}
	moves := map[string]machine.Move{}
	for _, name := range slices.Sorted(maps.Keys(targets)) {
		state, is := targets[name].State, observations[name].Observed
		for _, m := range machine.Moves(state, is) {
			at[m.Key] = append(at[m.Key], name)
			if _, known := moves[m.Key]; !known {
				moves[m.Key] = m
			}
		}
	}
	refusal := &machine.Refusal{}
	for _, key := range slices.Sorted(maps.Keys(moves)) {
		stay := 0
		for name, t := range targets {
			if observations[name].Observed.Fixes(t.State, key) && !slices.Contains(at[key], name) {
				stay++
			}
		}
		if moves[key].Never {
			refusal = &machine.Refusal{}
			refuse(refusal, moves[key], at[key])
			return refusal
		}
		if stay <= len(at[key]) {
			refuse(refusal, moves[key], at[key])
		}
	}
	if len(refusal.Reasons) == 0 {
		return nil
	}
	return refusal
}

// refuse adds a reason to r, merging it into an existing reason that has the same next step.
func refuse(r *machine.Refusal, m machine.Move, at []string) {
	if r.Machine == "" {
		r.Machine = at[0]
	}
	found := fmt.Sprintf("%s is currently %s on %s", m.Key, displayValue(m.From), strings.Join(at, ", "))
	for i, reason := range r.Reasons {
		if reason.Next == m.Next {
			r.Reasons[i].Found += "; " + found
			r.Reasons[i].Expected += ", " + displayValue(m.To)
			return
		}
	}
	r.Reasons = append(r.Reasons, machine.Reason{Check: machine.CheckFixed, Found: found, Expected: displayValue(m.To), Next: m.Next})
}

func displayValue(value string) string {
	if value == "" {
		return "unset"
	}
	return machine.Printable(value)
}
