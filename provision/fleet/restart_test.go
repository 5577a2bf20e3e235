package fleet

import (
	"cmp"
	"context"
	"errors"
	"slices"
	"strings"
	"testing"

	"weir/provision/fleet/rollout"
	"weir/provision/machine"

	"github.com/cenkalti/backoff/v5"
)

// backwards is a guard that records its calls and restarts machines in reverse name order.
type backwards struct {
	permissive
	calls *[]string
	// lost is a machine that does not come back after its restart.
	lost string
}

func (g backwards) note(what string) { *g.calls = append(*g.calls, what) }

func (g backwards) Order(_ context.Context, pending []string) ([]rollout.Turn, error) {
	slices.Sort(pending)
	return []rollout.Turn{{Machine: pending[len(pending)-1]}}, nil
}
func (g backwards) CanStop(_ context.Context, name string) error {
	g.note("before " + name)
	return nil
}
func (g backwards) CheckRejoined(_ context.Context, name string) error {
	g.note("after " + name)
	if name == g.lost {
		return backoff.Permanent(errors.New("it does not come back"))
	}
	return nil
}
func (g backwards) Healthy(context.Context) error {
	g.note("healthy")
	return nil
}

// client is a witness that records its calls. It reports a missing record after the machine named by lost is
// restarted.
type client struct {
	calls *[]string
	lost  string
	now   string
}

func (c *client) Begin(context.Context, string) bool {
	*c.calls = append(*c.calls, "begin")
	return true
}
func (c *client) Mark(e rollout.Event) { c.now = e.Machine }
func (c *client) Holds(context.Context) error {
	*c.calls = append(*c.calls, "use")
	if c.now == c.lost {
		return backoff.Permanent(errors.New("a record is missing"))
	}
	return nil
}

func TestRestart(t *testing.T) {
	for _, c := range []struct {
		name    string
		pending []string
		// lost is a machine that does not come back. misses is a machine whose restart makes the witness fail.
		lost, misses string
		calls        string
		steps        string
		fails        bool
	}{
		{"follows the guard's order and gates", []string{"a", "b"}, "", "", "before b, begin, before b, after b, use, before a, before a, after a, use, healthy, use", "b a", false},
		{"locks other machines without restarting them", []string{"a"}, "", "", "before a, begin, before a, after a, use, healthy, use", "a", false},
		{"stops if a server does not recover", []string{"a", "b"}, "b", "", "before b, begin, before b, after b", "b", true},
		{"stops if the canary loses a record", []string{"a", "b"}, "", "b", "before b, begin, before b, after b, use", "b", true},
		{"waits for cluster health if nothing is pending", nil, "", "", "healthy", "", false},
	} {
		t.Run(c.name, func(t *testing.T) {
			a, b := startFake(t, "a"), startFake(t, "b")
			f, targets := fleetOf(t, a, b)
			var calls, steps []string
			err := f.Restart(t.Context(), hostsOf(targets), Restart{
				Unit: "x.service", Pending: c.pending, Guard: backwards{calls: &calls, lost: c.lost}, Canary: &client{calls: &calls, lost: cmp.Or(c.misses, "none")},
				Step: func(e machine.Event) {
					if e.Step.String() != "restart service x.service" {
						t.Errorf("step %q", e.Step)
					}
					steps = append(steps, e.Machine)
				},
			})
			var stopped *rollout.Error
			if c.fails != errors.As(err, &stopped) || !c.fails && err != nil {
				t.Errorf("got %v", err)
			}
			if got := strings.Join(calls, ", "); got != c.calls {
				t.Errorf("asked %q, want %q", got, c.calls)
			}
			if got := strings.Join(steps, " "); got != c.steps {
				t.Errorf("restarted %q, want %q", got, c.steps)
			}
			for _, m := range []*fakeMachine{a, b} {
				if !strings.HasPrefix(m.requests(), "lock") {
					t.Errorf("a machine was asked %q, want its lock first", m.requests())
				}
			}
		})
	}
}

func TestRestart_FailsIfAnyMachineIsLocked(t *testing.T) {
	a, b := startFake(t, "a"), startFake(t, "b")
	b.holder = "anna"
	f, targets := fleetOf(t, a, b)
	var calls []string
	err := f.Restart(t.Context(), hostsOf(targets), Restart{Unit: "x.service", Pending: []string{"a"}, Guard: backwards{calls: &calls}})
	var locked *machine.LockedError
	if !errors.As(err, &locked) || len(calls) > 0 {
		t.Errorf("got %v, asked %q", err, calls)
	}
}

func TestRestart_DiagnosesAServerThatIsNotBack(t *testing.T) {
	f, targets := fleetOf(t, startFake(t, "a"))
	var calls []string
	cause := errors.New("it has crashed")
	err := f.Restart(t.Context(), hostsOf(targets), Restart{
		Unit: "x.service", Pending: []string{"a"}, Guard: backwards{calls: &calls, lost: "a"},
		Diagnose: func(_ context.Context, name string, gateErr error) error {
			if name != "a" || gateErr == nil {
				t.Errorf("got %v for machine %s, want the gate's error for a", gateErr, name)
			}
			return backoff.Permanent(cause)
		},
	})
	if !errors.Is(err, cause) {
		t.Errorf("got %v, want %v", err, cause)
	}
}
