package fleet

import (
	"context"
	"slices"
	"testing"

	"weir/provision/fleet/rollout"
)

// late is a witness that cannot start at the machine whose service is down.
type late struct {
	down  string
	calls []string
}

func (l *late) Begin(_ context.Context, machine string) bool {
	l.calls = append(l.calls, machine)
	return machine != l.down
}
func (*late) Mark(rollout.Event)          {}
func (*late) Holds(context.Context) error { return nil }

func TestWitness_BeginIsRetriedUntilStarted(t *testing.T) {
	l := &late{down: "a"}
	r := rollout.Rollout{Running: []string{"a", "b", "c"}}
	attachWitness(t.Context(), &r, l)
	for _, name := range r.Running {
		if err := r.Before(t.Context(), name); err != nil {
			t.Fatal(err)
		}
	}
	if want := []string{"a", "b"}; !slices.Equal(l.calls, want) {
		t.Errorf("asked to begin before %q, want %q: not again once it has", l.calls, want)
	}
}
