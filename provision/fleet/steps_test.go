package fleet

import (
	"context"
	"errors"
	"slices"
	"strings"
	"sync"
	"testing"

	"github.com/cenkalti/backoff/v5"

	"weir/provision/machine"
)

// pacer is a guard that returns the next scripted list of steps on each call.
type pacer struct {
	backwards
	steps [][]Step
	err   error
}

func (p *pacer) Steps(context.Context) ([]Step, error) {
	p.note("steps")
	if p.err != nil {
		return nil, p.err
	}
	next := p.steps[0]
	p.steps = p.steps[min(1, len(p.steps)-1):]
	return next, nil
}

func TestApply_FollowsGuardSteps(t *testing.T) {
	var mu sync.Mutex
	var calls []string
	a, b, c := startFake(t, "a"), startFake(t, "b"), startFake(t, "c")
	for name, m := range map[string]*fakeMachine{"a": a, "b": b, "c": c} {
		m.log = func(what string) {
			mu.Lock()
			defer mu.Unlock()
			if what == "switch" {
				calls = append(calls, what+" "+name)
			}
		}
	}
	f, all := fleetOf(t, a, b, c)
	own := backwards{calls: new([]string)}
	only := func(names ...string) Step {
		s := Step{Text: strings.Join(names, " "), States: map[string]machine.State{}, Gates: own}
		for _, name := range names {
			s.States[name] = wanted()
		}
		return s
	}
	last := Step{Text: "the rest", Gates: own}
	g := &pacer{backwards: backwards{calls: &calls}, steps: [][]Step{{only("b"), only("c"), last}, {only("c"), last}, {last}}}
	if err := f.Apply(t.Context(), all, Change{Guard: g, Canary: &client{calls: &calls}}); err != nil { // the witness must stay idle, because no service is interrupted
		t.Fatal(err)
	}
	slices.Sort(calls[len(calls)-3:]) // the last three switches run concurrently
	if got, want := strings.Join(calls, ", "), "steps, switch b, steps, switch c, steps, switch a, switch b, switch c"; got != want {
		t.Errorf("got  %s\nwant %s", got, want)
	}
}

func TestApply_StepsErrorLeavesServicesUntouched(t *testing.T) {
	m := startFake(t, "m")
	f, targets := fleetOf(t, m)
	var calls []string
	err := f.Apply(t.Context(), targets, Change{Guard: &pacer{backwards: backwards{calls: &calls}, err: errors.New("one has data")}})
	if err == nil || err.Error() != "no services were changed: one has data" || m.requests() != "lock observe stage" {
		t.Errorf("got %v, and the machine was asked to %s", err, m.requests())
	}
}

// Otherwise ops preview would accept a change that ops up rejects.
func TestArrange_ReturnsPermanentStepsError(t *testing.T) {
	p := planned("a")
	refused := backoff.Permanent(errors.New("one after the other"))
	if err := p.Arrange(t.Context(), &pacer{backwards: backwards{calls: new([]string)}, err: refused}); !errors.Is(err, refused) {
		t.Errorf("got %v, want the refusal", err)
	}
}

func TestApply_AbortsNonConvergingSteps(t *testing.T) {
	m := startFake(t, "m")
	f, targets := fleetOf(t, m)
	var calls []string
	still := []Step{{Text: "it turns", Gates: backwards{calls: new([]string)}}, {}}
	err := f.Apply(t.Context(), targets, Change{Guard: &pacer{backwards: backwards{calls: &calls}, steps: [][]Step{still}}})
	if err == nil || !strings.Contains(err.Error(), "change did not converge after 64 steps; next step: it turns") {
		t.Errorf("got %v, want an end", err)
	}
}

func TestApply_RejectsStepWithoutGates(t *testing.T) {
	for name, steps := range map[string][]Step{
		"intermediate": {{Text: "restart", States: map[string]machine.State{"m": wanted()}}, {Gates: permissive{}}},
		"last":         {{Text: "restart"}},
	} {
		m := startFake(t, "m")
		f, targets := fleetOf(t, m)
		err := f.Apply(t.Context(), targets, Change{Guard: &pacer{backwards: backwards{calls: new([]string)}, steps: [][]Step{steps}}})
		if err == nil || !strings.Contains(err.Error(), `step "restart" has no gates`) || strings.Contains(m.requests(), "switch") {
			t.Errorf("%s: got %v and requests %q, want a refusal before the switch", name, err, m.requests())
		}
	}
}

func TestArrange_ListsSteps(t *testing.T) {
	for _, c := range []struct {
		steps []Step
		want  string
	}{{nil, ""}, {[]Step{{Text: "all"}}, ""}, {[]Step{{Text: "b joins"}, {Text: "c joins"}}, "b joins, c joins"}} {
		p := planned("a")
		err := p.Arrange(t.Context(), &pacer{backwards: backwards{calls: new([]string)}, steps: [][]Step{c.steps}})
		if got := strings.Join(p.Order.Steps, ", "); got != c.want || p.Order.Unknown != "" || err != nil {
			t.Errorf("got %q (%s), want %q", got, p.Order.Unknown, c.want)
		}
	}
}
