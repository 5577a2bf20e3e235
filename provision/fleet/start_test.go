package fleet

import (
	"context"
	"errors"
	"slices"
	"strings"
	"sync"
	"testing"

	"github.com/cenkalti/backoff/v5"

	"weir/provision/fleet/rollout"
	"weir/provision/machine"
)

// startGuard is a guard that records the calls to MayStart and delegates them to decide.
type startGuard struct {
	permissive
	mu     sync.Mutex
	calls  [][]rollout.Start
	decide func(starts []rollout.Start) ([]string, error)
}

func (o *startGuard) MayStart(_ context.Context, starts []rollout.Start) ([]string, error) {
	o.mu.Lock()
	defer o.mu.Unlock()
	o.calls = append(o.calls, starts)
	return o.decide(starts)
}

// starting returns a Fleet and targets that each have a service that is not running yet.
func starting(t *testing.T, machines ...*fakeMachine) (*Fleet, map[string]Target) {
	t.Helper()
	f, targets := fleetOf(t, machines...)
	for name, target := range targets {
		target.State, _ = serving()
		targets[name] = target
	}
	return f, targets
}

func TestMayStart_RefusalPreventsChange(t *testing.T) {
	a, b := startFake(t, "a"), startFake(t, "b")
	f, targets := starting(t, a, b)
	guard := &startGuard{decide: func([]rollout.Start) ([]string, error) { return nil, errors.New("it is empty") }}
	_, planned := f.Plan(t.Context(), targets, nil, Change{Guard: guard})
	for name, err := range map[string]error{"plan": planned, "apply": f.Apply(t.Context(), targets, Change{Guard: guard})} {
		if err == nil || !strings.Contains(err.Error(), "no changes were made: it is empty") {
			t.Errorf("%s: got %v, want the guard's refusal", name, err)
		}
	}
	if want := []rollout.Start{{Machine: "a"}, {Machine: "b"}}; len(guard.calls) != 2 || !slices.Equal(guard.calls[0], want) || !slices.Equal(guard.calls[1], want) {
		t.Errorf("asked about %+v, want both machines each time", guard.calls)
	}
	if got := a.requests() + b.requests(); strings.Contains(got, "stage") {
		t.Errorf("a machine was changed: %s", got)
	}
}

// On existing machines, the first plan queries an ensemble that has not been installed yet.
func TestMayStart_UnreachableClusterFailsOnlyApply(t *testing.T) {
	f, targets := starting(t, startFake(t, "a"))
	guard := &startGuard{decide: func([]rollout.Start) ([]string, error) {
		return nil, &rollout.QueryError{Err: errors.New("nobody is there")}
	}}
	if _, err := f.Plan(t.Context(), targets, nil, Change{Guard: guard}); err != nil {
		t.Errorf("the plan: %v", err)
	}
	if err := f.Apply(t.Context(), targets, Change{Guard: guard}); err == nil || !strings.Contains(err.Error(), "nobody is there") {
		t.Errorf("the change: got %v, want the guard's refusal", err)
	}
}

func TestPlan_CallsMayStartForNewMachines(t *testing.T) {
	f, targets := starting(t, startFake(t, "there"))
	want, _ := serving()
	targets["new"] = Target{State: want}
	guard := &startGuard{decide: func([]rollout.Start) ([]string, error) { return nil, nil }}
	absent := map[string]Absent{"new": {Reason: "is yet to be made", Assumed: &machine.Observed{Facts: machine.Facts{Systemd: true}}}}
	if _, err := f.Plan(t.Context(), targets, absent, Change{Guard: guard}); err != nil {
		t.Fatal(err)
	}
	if want := []rollout.Start{{Machine: "new", New: true}, {Machine: "there"}}; len(guard.calls) != 1 || !slices.Equal(guard.calls[0], want) {
		t.Errorf("asked about %+v, want %+v", guard.calls, want)
	}
}

func TestApply_StartsDependentServiceLast(t *testing.T) {
	var mu sync.Mutex
	var order []string
	var all []*fakeMachine
	for _, name := range []string{"a", "b", "c"} {
		m := startFake(t, name)
		m.set(func(m *fakeMachine) {
			m.log = func(what string) {
				if what == "switch" {
					mu.Lock()
					defer mu.Unlock()
					order = append(order, name)
				}
			}
		})
		all = append(all, m)
	}
	f, targets := starting(t, all...)
	alone := 0
	guard := &startGuard{decide: func(starts []rollout.Start) ([]string, error) {
		if len(starts) == 1 {
			alone++
		}
		if alone > 1 { // the other machines are now serving
			return nil, nil
		}
		return []string{"a"}, nil
	}}
	if err := f.Apply(t.Context(), targets, Change{Guard: guard}); err != nil {
		t.Fatal(err)
	}
	if len(order) != 3 || order[2] != "a" || alone != 2 {
		t.Errorf("started in the order %v after %d looks, want a last, after 2", order, alone)
	}
}

// preparer is a startGuard that also records the machines of its BeforeStart action.
type preparer struct {
	*startGuard
	prepared [][]string
	refuses  error
}

func (p *preparer) Actions() Actions {
	return Actions{BeforeStart: []Action{{Do: func(_ context.Context, names []string) error {
		p.prepared = append(p.prepared, names)
		return p.refuses
	}}}}
}

func TestApply_PreparesMachinesJustBeforeStart(t *testing.T) {
	f, targets := starting(t, startFake(t, "a"), startFake(t, "b"))
	first := true
	guard := &preparer{startGuard: &startGuard{decide: func(starts []rollout.Start) ([]string, error) {
		later := first || len(starts) == 2
		first = false
		if later {
			return []string{"b"}, nil
		}
		return nil, nil
	}}}
	if err := f.Apply(t.Context(), targets, Change{Guard: guard}); err != nil {
		t.Fatal(err)
	}
	if want := [][]string{{"a"}, {"b"}}; !slices.EqualFunc(guard.prepared, want, slices.Equal) {
		t.Errorf("prepared %v, want %v: b waits for a", guard.prepared, want)
	}
}

func TestApply_PrepareFailurePreventsStart(t *testing.T) {
	a := startFake(t, "a")
	f, targets := starting(t, a)
	guard := &preparer{startGuard: &startGuard{decide: func([]rollout.Start) ([]string, error) { return nil, nil }}, refuses: errors.New("it holds another cluster's data")}
	if err := f.Apply(t.Context(), targets, Change{Guard: guard}); !errors.Is(err, guard.refuses) {
		t.Errorf("got %v, want %v", err, guard.refuses)
	}
	if got := a.requests(); strings.Contains(got, "switch") {
		t.Errorf("its service was started: %s", got)
	}
}

// neverJoined is a guard for a cluster that is missing a server until that server is changed.
type neverJoined struct{ backwards }

func (neverJoined) Joined(context.Context) error {
	return backoff.Permanent(errors.New("a is missing"))
}

// preceding is a guard that also records its BeforeFirst action.
type preceding struct{ backwards }

func (g preceding) Actions() Actions {
	return Actions{BeforeFirst: []Action{OnCluster("", func(context.Context) error {
		g.note("before the first")
		return nil
	})}}
}

// Machine a is crash-looping but happens to be running when it is observed. Machine b only has a file to
// remove.
func TestSwitchOver_SkipsJoinedIfNothingStarts(t *testing.T) {
	f, targets := fleetOf(t, startFake(t, "a"), startFake(t, "b"))
	ctx, unlock, err := f.lock(t.Context(), targets)
	if err != nil {
		t.Fatal(err)
	}
	defer unlock()
	want, is := serving()
	plans := map[string]machine.Plan{"a": machine.Diff("a", want, is)}
	is.Files = map[string]machine.ObservedFile{}
	for _, file := range want.Files {
		is.Files[file.Path] = machine.ObservedFile{
			Entry:   machine.Entry{Kind: "regular file", Owner: file.Owner, Group: file.Group, Mode: file.Mode},
			Content: file.Content, SHA256: machine.Digest(file.Content), Known: true,
		}
	}
	older := want.Manifest()
	older.Files = append(slices.Clone(older.Files), "/etc/weir/old.conf")
	is.Manifests = map[string]machine.Manifest{"test": older}
	plans["b"] = machine.Diff("b", want, is)
	if !plans["a"].Interrupts() || plans["b"].Interrupts() || len(plans["b"].In(machine.Switch)) == 0 {
		t.Fatalf("a is to restart, and b to lose a file: got %v and %v", plans["a"].Steps, plans["b"].Steps)
	}
	var calls []string
	if err := f.switchOver(ctx, targets, plans, neverJoined{backwards{calls: &calls}}, Change{}); err != nil {
		t.Error(err)
	}
	if want := []string{"before a", "before a", "after a", "healthy"}; !slices.Equal(calls, want) {
		t.Errorf("asked %q, want %q", calls, want)
	}
	calls = nil
	gates := preceding{backwards{calls: &calls}}
	if err := f.switchOver(ctx, targets, plans, gates, Change{}); err != nil || len(calls) == 0 || calls[0] != "before the first" {
		t.Errorf("asked %q (error %v); want what comes before the first restart to be first", calls, err)
	}
	calls, plans["a"] = nil, machine.Plan{Machine: "a"}
	if err := f.switchOver(ctx, targets, plans, gates, Change{}); err != nil || slices.Contains(calls, "before the first") {
		t.Errorf("asked %q (error %v), and nothing restarts", calls, err)
	}
}
