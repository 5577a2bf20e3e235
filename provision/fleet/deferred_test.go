package fleet

import (
	"context"
	"errors"
	"maps"
	"slices"
	"strings"
	"testing"
	"testing/synctest"

	"weir/provision/machine"
)

func TestApply_DefersUnreachableMachine(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		here := startFake(t, "here")
		f, targets := fleetOf(t, here)
		off := lost(t, here)
		off.State = wanted()
		targets["off"] = off
		deferred := map[string]error{}
		change := Change{OnDeferred: func(name string, why error) { deferred[name] = why }}
		if err := f.Apply(t.Context(), targets, change); err == nil || len(deferred) > 0 || strings.Contains(here.requests(), "stage") {
			t.Errorf("a new machine is off: got %v, told %v, asked %s; want an error, and nothing changed", err, deferred, here.requests())
		}
		change.Installed = map[string]bool{"here": true, "off": true}
		if err := f.Apply(t.Context(), targets, change); err != nil {
			t.Fatal(err)
		}
		if len(deferred) != 1 || deferred["off"] == nil || !strings.HasSuffix(here.requests(), "stage switch") {
			t.Errorf("told %v, asked %s; want the other one changed, and that off has to wait", deferred, here.requests())
		}
		deferred = map[string]error{}
		if err := f.Apply(t.Context(), map[string]Target{"off": off}, change); err != nil || deferred["off"] == nil {
			t.Errorf("nothing else is to change: got %v, told %v; want that off has to wait", err, deferred)
		}
	})
}

// deferring is a guard that defers one machine while others are down.
type deferring struct {
	permissive
	waits string
}

func (g deferring) Without(_ context.Context, _ []string, plans map[string]machine.Plan) (Guard, map[string]error) {
	if _, changes := plans["same"]; changes {
		return nil, map[string]error{"same": errors.New("it does not change")}
	}
	return g, map[string]error{g.waits: errors.New("replicas are missing")}
}

func TestDeferDependents_FollowsGuard(t *testing.T) {
	starts := machine.Plan{Machine: "stopped", Steps: []machine.Step{{Phase: machine.Switch, Action: machine.Start, Kind: "service", Target: "weir-test.service"}}}
	plans := func() map[string]machine.Plan {
		return map[string]machine.Plan{"a": restarting("a", false), "b": restarting("b", false), "same": {Machine: "same"}, "stopped": starts}
	}
	for _, c := range []struct {
		name  string
		guard Guard
		want  string // machines that are expected to be deferred
	}{
		{"independent machines", nil, "off"},
		{"guard without support for deferral", new(needsAll), "a b off stopped"},
		{"guard allows a to change", deferring{waits: "b"}, "b off"},
	} {
		later := map[string]error{"off": errors.New("it is off")}
		deferDependents(t.Context(), c.guard, plans(), later)
		if got := strings.Join(slices.Sorted(maps.Keys(later)), " "); got != c.want {
			t.Errorf("%s: got %s, want %s", c.name, got, c.want)
		}
		if why := later["b"]; why != nil && !strings.Contains(why.Error(), "deferred until off can be reached") {
			t.Errorf("%s: got %v, want that it says what is waited for", c.name, why)
		}
	}
}

// Another component's change on the same machine would otherwise wait forever.
func TestApply_UnlocksDeferredMachines(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		here := startFake(t, "here")
		f, targets := fleetOf(t, here)
		off := lost(t, here)
		off.State = wanted()
		targets["off"] = off
		deferred := map[string]error{}
		change := Change{
			Guard: deferring{waits: "here"}, Installed: map[string]bool{"here": true, "off": true},
			OnDeferred: func(name string, why error) { deferred[name] = why },
		}
		if err := f.Apply(t.Context(), targets, change); err != nil {
			t.Fatal(err)
		}
		if deferred["here"] == nil || here.requests() != "lock observe" {
			t.Fatalf("deferred %v after the scripts %q, want that here was locked and then deferred without a change", deferred, here.requests())
		}
		if !f.mutex("here").TryLock() || here.isLocked() {
			t.Error("the deferred machine is still locked")
		}
	})
}
