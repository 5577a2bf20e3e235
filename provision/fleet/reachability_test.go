package fleet

import (
	"context"
	"errors"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"weir/provision/fleet/rollout"
	"weir/provision/message/hint"
	"weir/provision/remote"
)

// missingServer is a guard that never lets a server stop.
type missingServer struct{ permissive }

func (missingServer) CanStop(context.Context, string) error { return errors.New("a server is missing") }

func TestRestart_NamesUnreachableMachine(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		f, targets := fleetOf(t, startFake(t, "a"))
		lost := hostsOf(targets)["a"]
		lost.Name, lost.Address = "lost", "lost.invalid"
		ctx, cancel := context.WithTimeout(t.Context(), time.Minute)
		defer cancel()
		var waiting rollout.Event
		_ = f.Restart(ctx, hostsOf(targets), Restart{
			Pending: []string{"a"}, Guard: missingServer{}, Unlocked: map[string]remote.Host{"lost": lost},
			Gate: func(e rollout.Event) {
				if e.Phase == rollout.Waiting && e.Reason() != e.Cause() {
					waiting = e
					cancel()
				}
			},
		})
		if got := waiting.Reason(); !strings.HasPrefix(got, "machine lost is unreachable: ") || strings.Contains(got, "machine a") {
			t.Errorf("the wait's reason is %q, want only the lost machine", got)
		}
	})
}

func TestExplainUnreachable_SuggestsReplacement(t *testing.T) {
	if got := hint.All(ExplainUnreachable(&remote.UnreachableError{Err: errors.New("no route")})); len(got) != 1 || !strings.Contains(got[0], "replaces:") {
		t.Errorf("got %q, want a hint about replaces", got)
	}
	if got := hint.All(ExplainUnreachable(remote.ErrSudoMissing)); len(got) > 0 {
		t.Errorf("got %q for a machine that responds, want no hint", got)
	}
}
