package fleet

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"
	"testing"
	"testing/synctest"

	"weir/provision/machine"
	"weir/testenv/golden"
)

// stage is a fleet of fake machines, and a guard that records how it is called.
type stage struct {
	*Fleet
	*recorder
	targets  map[string]Target
	machines map[string]*fakeMachine
}

// newStage returns machines a, b and c. The service is running, with an outdated file, on those in running.
func newStage(t *testing.T, running ...string) stage {
	s := stage{recorder: &recorder{log: new(callLog)}, machines: map[string]*fakeMachine{}}
	for _, name := range []string{"a", "b", "c"} {
		s.machines[name] = startFake(t, name)
		s.machines[name].set(func(m *fakeMachine) {
			if m.boot = firstBoot; slices.Contains(running, name) {
				m.up = "weir-test.service"
			}
		})
	}
	s.Fleet, s.targets = starting(t, slices.Collect(maps.Values(s.machines))...)
	return s
}

func (s stage) change() Change {
	return Change{
		Guard: s.recorder, Step: s.step, Canary: s.recorder, Installed: map[string]bool{"a": true, "b": true, "c": true},
		Confirmed: func(context.Context) error { return s.note("CheckConfirmed") },
		OnStart:   func() { s.note("begun") }, OnDeferred: func(name string, _ error) { s.note("deferred", name) },
	}
}

func (s stage) restart() Restart {
	return Restart{Unit: "weir-test.service", Pending: []string{"a", "b"}, Guard: s.recorder, Canary: s.recorder, Step: s.step}
}

// step records what happens to services and machines.
func (s stage) step(e machine.Event) {
	if e.Step.Kind == "machine" || e.Step.Kind == "service" && e.Step.Action != machine.Enable {
		s.log.add(fmt.Sprint(switchPrefix, e.Step.Action, " ", e.Step.Kind, " ", e.Machine))
	}
}

// remove makes a machine leave in change.
func (s stage) remove(change Change, name string, replaced bool) Change {
	change.Leaving = map[string]DepartingMachine{name: {Target: s.targets[name], Replaced: replaced}}
	delete(s.targets, name)
	return change
}

func (s stage) preview(ctx context.Context, absent map[string]Absent, change Change) error {
	p, err := s.Plan(ctx, s.targets, absent, change)
	if err != nil || !p.AnyInspected() {
		return err
	}
	return p.Arrange(ctx, change.Guard)
}

// The golden files show the order in which a guard is called, relative to the services that stop and start.
func TestGuard_CallOrder(t *testing.T) {
	all := []string{"a", "b", "c"}
	apply := func(t *testing.T, s stage) error { return s.Apply(t.Context(), s.targets, s.change()) }
	for _, c := range []struct {
		name    string
		running []string
		run     func(*testing.T, stage) error
	}{
		{"first-install", nil, apply},
		{"rolling-restart", all, apply},
		{"add-machine", all[:2], apply},
		{"start-in-waves", nil, func(t *testing.T, s stage) error {
			s.later = "c"
			return apply(t, s)
		}},
		{"remove-machine", all, func(t *testing.T, s stage) error {
			return s.Apply(t.Context(), s.targets, s.remove(s.change(), "c", false))
		}},
		{"replace-machine", all[1:], func(t *testing.T, s stage) error {
			return s.Apply(t.Context(), s.targets, s.remove(s.change(), "b", true))
		}},
		{"machine-down", all, func(t *testing.T, s stage) error {
			s.targets["c"] = lost(t, s.machines["c"])
			return apply(t, s)
		}},
		{"several-steps", all, func(t *testing.T, s stage) error {
			s.steps = []Step{
				{States: map[string]machine.State{"a": s.targets["a"].State}, Gates: s.named("step 1")},
				{Restart: "weir-test.service", On: []string{"b"}, Gates: s.named("step 2")},
				{Do: func(context.Context) error { return s.note("step 3") }},
				{Gates: s.named("step 4")},
			}
			return apply(t, s)
		}},
		{"unguarded", all, func(t *testing.T, s stage) error { return s.Apply(t.Context(), s.targets, Change{Step: s.step}) }},
		{"preview", all, func(t *testing.T, s stage) error { return s.preview(t.Context(), nil, s.change()) }},
		{"preview-remove-machine", all, func(t *testing.T, s stage) error {
			return s.preview(t.Context(), nil, s.remove(s.change(), "c", false))
		}},
		{"preview-machine-down", all, func(t *testing.T, s stage) error {
			return s.preview(t.Context(), map[string]Absent{"c": {Reason: "unreachable"}}, s.change())
		}},
		{"preview-first-install", nil, func(t *testing.T, s stage) error {
			fresh := Absent{Reason: "not created yet", Assumed: &machine.Observed{Facts: machine.Facts{Systemd: true}}}
			return s.preview(t.Context(), map[string]Absent{"a": fresh, "b": fresh, "c": fresh}, s.change())
		}},
		{"roll", all, func(t *testing.T, s stage) error { return s.Restart(t.Context(), hostsOf(s.targets), s.restart()) }},
		{"reboot", all, func(t *testing.T, s stage) error {
			r := s.restart()
			r.Reboots = &Reboots{Since: map[string]string{"a": firstBoot, "b": firstBoot}, Start: func(context.Context, string) error { return nil }}
			return s.Restart(t.Context(), hostsOf(s.targets), r)
		}},
	} {
		t.Run(c.name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				s := newStage(t, c.running...)
				if err := c.run(t, s); err != nil {
					t.Fatal(err)
				}
				golden.Compare(t, "calls/"+c.name, strings.Join(s.log.lines, "\n")+"\n")
			})
		})
	}
}

func TestPlan_IfNewRefusesOnlyNewMachines(t *testing.T) {
	s := newStage(t)
	change, fresh := s.change(), Absent{Reason: "not created yet", Assumed: &machine.Observed{Facts: machine.Facts{Systemd: true}}}
	change.IfNew = errors.New("nothing to migrate")
	if _, err := s.Plan(t.Context(), s.targets, map[string]Absent{"a": fresh, "b": fresh, "c": fresh}, change); !errors.Is(err, change.IfNew) {
		t.Errorf("got %v for new machines, want %v", err, change.IfNew)
	}
	if _, err := s.Plan(t.Context(), s.targets, map[string]Absent{"a": fresh}, change); err != nil {
		t.Errorf("got %v although two machines exist", err)
	}
}

func TestSwitchOver_GatesDataDeletionOnUninstalledMachine(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s := newStage(t)
		targets := maps.Clone(s.targets)
		ctx, unlock, err := s.lock(t.Context(), targets)
		if err != nil {
			t.Fatal(err)
		}
		defer unlock()
		change := s.remove(s.change(), "b", true)
		change.Step = func(machine.Event) { s.note("deleted") }
		plan := machine.Plan{Machine: "b", Steps: []machine.Step{{Phase: machine.Switch, Action: machine.Remove, Kind: "data", Target: "/var/lib/test"}}}
		if err := s.switchOver(ctx, targets, map[string]machine.Plan{"b": plan}, s.recorder, change); err != nil {
			t.Fatal(err)
		}
		before, _, deleted := strings.Cut(strings.Join(s.log.lines, "\n"), "deleted")
		if !deleted || !strings.Contains(before, "CanStop b") || !strings.Contains(before, "CheckData [b]") {
			t.Errorf("got calls %q, want CanStop and CheckData before the deletion", s.log.lines)
		}
	})
}
