package fleet

import (
	"context"
	"errors"
	"fmt"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"weir/provision/fleet/rollout"
	"weir/provision/machine"

	"github.com/cenkalti/backoff/v5"
)

func TestCrashWatcher_AbortsWait(t *testing.T) {
	m := startFake(t, "m")
	f, targets := fleetOf(t, m)
	target := targets["m"]
	target.State.Services = []machine.Service{{Unit: "weir-test.service"}}
	targets["m"] = target
	blocked := errors.New("it is missing")
	setRestarts := func(times int) {
		m.set(func(m *fakeMachine) {
			m.unit = fmt.Sprintf("ActiveState=activating\nSubState=auto-restart\nNRestarts=%d\n\nno such path\n", times)
		})
	}
	watch := f.crashWatcher(targets)
	check := func() error {
		watch.next = time.Time{}
		return watch.check(t.Context(), blocked)
	}
	for _, times := range []int{7, 9} { // seven of these restarts happened before the wait began
		if setRestarts(times); !errors.Is(check(), blocked) {
			t.Errorf("%d falls: want the gate's own reason", times)
		}
	}
	setRestarts(10)
	err := check()
	if _, ended := errors.AsType[*backoff.PermanentError](err); !ended || !strings.Contains(err.Error(), "weir-test.service failed to start") || !strings.Contains(err.Error(), "no such path") {
		t.Errorf("three falls since: got %v, want the wait ended with its last words", err)
	}
	if err := watch.check(t.Context(), nil); err != nil {
		t.Errorf("the gate is open: got %v", err)
	}
}

func TestApply_FailsIfServerDoesNotRecover(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		m := startFake(t, "m")
		m.unit = "ActiveState=failed\nSubState=failed\nNRestarts=0\n\nno such option\n"
		f, targets := fleetOf(t, m)
		target := targets["m"]
		target.State.Services = []machine.Service{{Unit: "weir-test.service"}}
		targets["m"] = target
		ctx, cancel := context.WithTimeout(t.Context(), 6*crashCheckInterval)
		defer cancel()
		blocked := &needsAll{missing: "it"}
		ended := make(chan error, 2)
		go func() { ended <- f.Apply(ctx, targets, Change{Guard: blocked}) }()
		go func() {
			gate := f.watchAfter(targets, map[string]machine.Plan{"m": restarting("m", false)}, func(context.Context, string) error { return errors.New("it is missing") })
			ended <- rollout.Wait(ctx, time.Minute, func(ctx context.Context) error { return gate(ctx, "m") }, nil)
		}()
		for range 2 {
			if err := <-ended; err == nil || !strings.Contains(err.Error(), "failed to start") || !strings.Contains(err.Error(), "no such option") {
				t.Errorf("got %v, want the wait ended with the server's last words", err)
			}
		}
	})
}
