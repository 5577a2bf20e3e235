package fleet

import (
	"context"
	"errors"
	"slices"
	"strings"
	"sync"
	"testing"
	"testing/synctest"

	"weir/provision/machine"
	"weir/provision/remote"
)

// lost returns a target that has a service but refuses connections.
func lost(t *testing.T, like *fakeMachine) Target {
	t.Helper()
	h := like.server.Host()
	h.Name, h.Address = "lost", "lost.invalid"
	want, _ := serving()
	return Target{Host: h, State: want}
}

// leaveGuard is a guard whose MayLeave method returns err.
type leaveGuard struct {
	permissive
	err         error
	unreachable []string
}

func (k *leaveGuard) MayLeave(_ context.Context, unreachable, _ []string) error {
	k.unreachable = unreachable
	return k.err
}

func TestMayLeave_RefusalPreventsChange(t *testing.T) {
	stays, leaves := startFake(t, "stays"), startFake(t, "leaves")
	f, all := fleetOf(t, stays, leaves)
	change := Change{Guard: &leaveGuard{err: errors.New("it holds replicas")}, Leaving: map[string]DepartingMachine{"leaves": {Target: all["leaves"]}}}
	delete(all, "leaves")
	for name, do := range map[string]func() error{
		"plan":  func() error { _, err := f.Plan(t.Context(), all, nil, change); return err },
		"apply": func() error { return f.Apply(t.Context(), all, change) },
	} {
		if err := do(); err == nil || !strings.Contains(err.Error(), "no changes were made: it holds replicas") {
			t.Errorf("%s: got %v, want the guard's refusal", name, err)
		}
	}
	for _, m := range []*fakeMachine{stays, leaves} {
		if got := m.requests(); strings.Contains(got, "stage") || strings.Contains(got, "switch") {
			t.Errorf("a machine was changed: %s", got)
		}
	}
}

// renamed returns the plan for a machine that was previously named old.
func renamed(name, old string) machine.Plan {
	want, is := serving()
	want.Machine = old
	is.Manifests = map[string]machine.Manifest{"test": want.Manifest()}
	want.Machine = name
	return machine.Diff(name, want, is)
}

// Changing a machine's name and address together makes it leave under the old address and join under the new
// one, so the removal would delete what the new name needs.
func TestCheckIdentity_RejectsOneMachineUnderTwoNames(t *testing.T) {
	there := map[string]Target{"old": {}}
	for _, c := range []struct {
		name             string
		targets, leaving map[string]Target
		refused          bool
	}{
		{"old name is removed under a different address", map[string]Target{"new": {}}, there, true},
		{"old name is reused by another machine", map[string]Target{"new": {}, "old": {}}, nil, true},
		{"old name is no longer declared", map[string]Target{"new": {}}, nil, false},
	} {
		err := checkIdentity(renamed("new", "old"), c.targets, c.leaving)
		if refusal, ok := errors.AsType[*machine.Refusal](err); ok != c.refused || ok && !strings.Contains(refusal.Error(), "machine new: no changes were made: its manifests identify it as machine old") {
			t.Errorf("%s: got %v, want it refused: %t", c.name, err, c.refused)
		}
	}
	if err := checkIdentity(renamed("new", "new"), map[string]Target{"new": {}}, there); err != nil {
		t.Errorf("a machine with the name that it had: got %v", err)
	}

	m := startFake(t, "m1")
	f, targets := fleetOf(t, m)
	m.set(func(m *fakeMachine) { m.alias = true })
	err := f.Apply(t.Context(), targets, Change{})
	if _, ok := errors.AsType[*machine.Refusal](err); !ok || !strings.Contains(err.Error(), "check the addresses of m1") {
		t.Errorf("where this run has the lock already: got %v, want the addresses refused", err)
	}
}

func TestApply_ReportsAndSkipsUnreachableLeaver(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		stays := startFake(t, "stays")
		f, targets := fleetOf(t, stays)
		k := &leaveGuard{}
		var reported []*LeftBehindError
		change := Change{
			Guard: k, Leaving: map[string]DepartingMachine{"lost": {Target: lost(t, stays)}}, OnLeftBehind: func(l *LeftBehindError) { reported = append(reported, l) },
		}
		p, err := f.Plan(t.Context(), targets, nil, change)
		if err != nil || len(p.Machines) != 2 || !strings.Contains(p.Machines[0].Unreachable, "left on the machine: weir-test.service, /etc/weir") {
			t.Errorf("plan: got %+v, %v; want lost, and what stays there", p.Machines, err)
		}
		if err := f.Apply(t.Context(), targets, change); err != nil {
			t.Fatal(err)
		}
		if len(reported) != 1 || !strings.Contains(reported[0].Error(), "systemctl disable --now weir-test.service") || !slices.Equal(k.unreachable, []string{"lost"}) {
			t.Errorf("told %v, the guard of %q; want both told of lost", reported, k.unreachable)
		}
		if _, ok := errors.AsType[*remote.ConnectError](reported[0]); !ok {
			t.Errorf("got %v, want the reason kept", reported[0])
		}
		if got := stays.requests(); !strings.HasSuffix(got, "stage switch") {
			t.Errorf("the machine that stays was asked to %s, want it changed", got)
		}
	})
}

func TestRemove_UnreachableMachineRequiresCallback(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		there := startFake(t, "there")
		f, targets := fleetOf(t, there)
		targets["lost"] = lost(t, there)
		if err := f.Remove(t.Context(), targets, false, nil, nil); err == nil {
			t.Error("a machine that was not reached counts as removed")
		}
		var mu sync.Mutex
		var reported []string
		err := f.Remove(t.Context(), targets, false, func(machine.Event) {}, func(l *LeftBehindError) {
			mu.Lock()
			defer mu.Unlock()
			reported = append(reported, l.Machine)
		})
		if err != nil || !slices.Equal(reported, []string{"lost"}) {
			t.Errorf("got %v, told of %q; want lost told of", err, reported)
		}
	})
}
