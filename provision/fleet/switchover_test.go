package fleet

import (
	"context"
	"errors"
	"slices"
	"strings"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"weir/provision/fleet/rollout"
	"weir/provision/machine"
)

// restarting returns the plan for a machine on which a file watched by a running service has changed.
func restarting(name string, crashing bool) machine.Plan {
	want, is := serving()
	want.Files[0].Content = "c\n"
	v := is.Services["weir-test.service"]
	v.CrashLooping = crashing
	is.Services["weir-test.service"] = v
	return machine.Diff(name, want, is)
}

// needsAll is a guard that blocks all changes while a machine is missing.
type needsAll struct {
	permissive
	mu      sync.Mutex
	missing string
	asked   []string
}

func (g *needsAll) Order(_ context.Context, pending []string) (turns []rollout.Turn, err error) {
	for _, name := range slices.Backward(pending) {
		turns = append(turns, rollout.Turn{Machine: name})
	}
	return turns, nil
}
func (g *needsAll) CanStop(_ context.Context, name string) error {
	g.mu.Lock()
	defer g.mu.Unlock()
	g.asked = append(g.asked, name)
	return g.whole()
}
func (g *needsAll) Healthy(context.Context) error {
	g.mu.Lock()
	defer g.mu.Unlock()
	return g.whole()
}

func (g *needsAll) whole() error {
	if g.missing != "" {
		return errors.New(g.missing + " is missing")
	}
	return nil
}

// The guard waits for m1, which only recovers once its change is applied.
func TestSwitchOver_FixesCrashLoopBeforeGates(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		m1, m2 := startFake(t, "m1"), startFake(t, "m2")
		m1.unit = "ActiveState=activating\nSubState=auto-restart\nNRestarts=7\n\n"
		f, targets := fleetOf(t, m1, m2)
		g := &needsAll{missing: "m1"}
		change := Change{Step: func(e machine.Event) {
			g.mu.Lock()
			defer g.mu.Unlock()
			if e.Machine == g.missing {
				g.missing = ""
			}
		}}
		ctx, cancel := context.WithTimeout(t.Context(), 10*time.Second)
		defer cancel()
		ctx, unlock, err := f.lock(ctx, targets)
		if err != nil {
			t.Fatal(err)
		}
		defer unlock()
		if err := f.switchOver(ctx, targets, map[string]machine.Plan{"m1": restarting("m1", true), "m2": restarting("m2", false)}, g, change); err != nil {
			t.Fatal(err)
		}
		if !slices.Equal(g.asked, []string{"m2", "m2"}) || !strings.Contains(m1.requests(), "switch") {
			t.Errorf("the gate was asked for %q, want m2 alone; m1 was asked to %s", g.asked, m1.requests())
		}
	})
}

func TestMarkCrashLoops_IgnoresStableService(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		m := startFake(t, "m")
		m.unit = "ActiveState=active\nSubState=running\nNRestarts=7\n\n"
		f, targets := fleetOf(t, m)
		ctx, cancel := context.WithTimeout(t.Context(), time.Second)
		defer cancel()
		if p := f.markCrashLoops(ctx, targets, map[string]machine.Plan{"m": restarting("m", true)})["m"]; !p.Interrupts() {
			t.Errorf("it would be changed like one that does not run: %v", p.Steps)
		}
	})
}

func TestSwitchOver_FixesLateCrashInUnresponsiveCluster(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		m := startFake(t, "m")
		m.unit = "ActiveState=activating\nSubState=auto-restart\nNRestarts=2\n\n"
		f, targets := fleetOf(t, m)
		serving, _ := serving()
		targets["m"] = Target{Host: targets["m"].Host, State: serving}
		g := &needsAll{missing: "m"}
		mute := ordering{Guard: g, err: errors.New("no broker answers")} // the cluster is unresponsive until its only machine is changed
		change := Change{Step: func(machine.Event) {
			g.mu.Lock()
			defer g.mu.Unlock()
			g.missing = ""
		}}
		ctx, cancel := context.WithTimeout(t.Context(), 4*crashCheckInterval)
		defer cancel()
		ctx, unlock, err := f.lock(ctx, targets)
		if err != nil {
			t.Fatal(err)
		}
		defer unlock()
		if err := f.switchOver(ctx, targets, map[string]machine.Plan{"m": restarting("m", false)}, mute, change); err != nil || !strings.Contains(m.requests(), "switch") {
			t.Errorf("got %v; the machine was asked to %s", err, m.requests())
		}
	})
}

func TestMarkCrashLoops_GatesServiceThatHasRecovered(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		want, is := serving()
		want.Files[0].Content = "c\n"
		v := is.Services["weir-test.service"]
		v.Active, v.Sub = "activating", "auto-restart"
		is.Services["weir-test.service"] = v
		for state, interrupts := range map[string]bool{"ActiveState=active\nSubState=running": true, "ActiveState=activating\nSubState=auto-restart": false} {
			m := startFake(t, "m")
			m.unit = state + "\nNRestarts=1\n\n"
			f, targets := fleetOf(t, m)
			ctx, cancel := context.WithTimeout(t.Context(), 3*time.Second)
			defer cancel()
			if p := f.markCrashLoops(ctx, targets, map[string]machine.Plan{"m": machine.Diff("m", want, is)})["m"]; p.Interrupts() != interrupts {
				t.Errorf("with %q, Interrupts() = %t, want %t: %v", state, p.Interrupts(), interrupts, p.Steps)
			}
		}
	})
}

func TestWatchAfter_IgnoresEarlierCrashesOfUntouchedService(t *testing.T) {
	want, _ := serving()
	for name, c := range map[string]struct {
		plan    machine.Plan
		aborted bool
	}{"restarted": {restarting("m", false), true}, "untouched": {machine.Plan{}, false}} {
		m := startFake(t, "m")
		m.unit = "ActiveState=active\nSubState=running\nNRestarts=25\n\n"
		f, targets := fleetOf(t, m)
		targets["m"] = Target{Host: targets["m"].Host, State: want}
		w := f.watcherAfter("m", targets["m"], c.plan)
		w.next = time.Time{}
		_, aborted := errors.AsType[*crashLoopError](w.check(t.Context(), errors.New("not registered yet")))
		if aborted != c.aborted {
			t.Errorf("%s service: aborted = %t, want %t", name, aborted, c.aborted)
		}
	}
}
