package fleet

import (
	"context"
	"errors"
	"net"
	"runtime"
	"slices"
	"strings"
	"sync"
	"testing"
	"testing/synctest"

	"golang.org/x/crypto/ssh"

	"weir/provision/machine"
	"weir/provision/remote"
	"weir/provision/remote/remotetest"
	"weir/testenv/child"
)

func TestFleet_OneUnsuitableMachineBlocksAll(t *testing.T) {
	for _, c := range []struct {
		name  string
		do    func(*testing.T, *Fleet, map[string]Target) error
		asked string
	}{
		{"plan is read-only", func(t *testing.T, f *Fleet, targets map[string]Target) error {
			_, err := f.Plan(t.Context(), targets, nil, Change{})
			return err
		}, "observe"},
		{"apply stops before the first step", func(t *testing.T, f *Fleet, targets map[string]Target) error {
			return f.Apply(t.Context(), targets, Change{})
		}, "lock observe"},
	} {
		t.Run(c.name, func(t *testing.T) {
			fit, unfit := startFake(t, "fit"), startFake(t, "unfit")
			unfit.arch = "aarch64"
			f, targets := fleetOf(t, fit, unfit)
			err := c.do(t, f, targets)
			refusal, ok := errors.AsType[*machine.Refusal](err)
			if !ok || refusal.Machine != "unfit" || !strings.Contains(refusal.Error(), "arm64") {
				t.Errorf("got %v, want a refusal of the machine of another architecture", err)
			}
			for name, m := range map[string]*fakeMachine{"fit": fit, "unfit": unfit} {
				if got := m.requests(); got != c.asked {
					t.Errorf("%s was asked to %s, want only %s", name, got, c.asked)
				}
			}
		})
	}
}

func TestPlan_ReportsAllUnsuitableMachines(t *testing.T) {
	a, b := startFake(t, "a"), startFake(t, "b")
	a.arch, b.arch = "aarch64", "aarch64"
	f, targets := fleetOf(t, a, b)
	_, err := f.Plan(t.Context(), targets, nil, Change{})
	if err == nil {
		t.Fatal("two unfit machines were accepted")
	}
	if _, after, found := strings.Cut(err.Error(), "machine a: "); !found || !strings.Contains(after, "machine b: ") {
		t.Errorf("got %v, want a and then b refused", err)
	}
}

func TestFleet_FailsIfMachineIsLocked(t *testing.T) {
	const holder = "anna on desk (process 4711)"
	free, taken := startFake(t, "free"), startFake(t, "taken")
	taken.holder = holder
	f, targets := fleetOf(t, free, taken)
	for name, do := range map[string]func() error{
		"apply":  func() error { return f.Apply(t.Context(), targets, Change{}) },
		"remove": func() error { return f.Remove(t.Context(), targets, false, nil, nil) },
	} {
		err := do()
		locked, ok := errors.AsType[*machine.LockedError](err)
		if !ok || locked.Machine != "taken" || locked.Holder != holder {
			t.Errorf("%s: got %v, want that %s holds taken's lock", name, err, holder)
		}
	}
	if got := free.requests() + ", " + taken.requests(); got != "lock lock, lock lock" {
		t.Errorf("asked: %s; want nothing but the locks", got)
	}
	taken.set(func(m *fakeMachine) { m.holder = "" })
	if err := f.Apply(t.Context(), targets, Change{}); err != nil {
		t.Errorf("once it is free: %v", err)
	}
}

func TestApply_StagesAllBeforeSwitching(t *testing.T) {
	var mu sync.Mutex
	var order []string
	log := func(what string) {
		mu.Lock()
		defer mu.Unlock()
		order = append(order, what)
	}
	a, b := startFake(t, "a"), startFake(t, "b")
	a.log, b.log = log, log
	f, targets := fleetOf(t, a, b)
	if err := f.Apply(t.Context(), targets, Change{}); err != nil {
		t.Fatal(err)
	}
	if want := []string{"lock", "lock", "observe", "observe", "stage", "stage", "switch", "switch"}; !slices.Equal(order, want) {
		t.Errorf("got %q, want %q", order, want)
	}
}

func TestApply_StageFailurePreventsSwitch(t *testing.T) {
	a, b := startFake(t, "a"), startFake(t, "b")
	b.broken = true
	f, targets := fleetOf(t, a, b)
	err := f.Apply(t.Context(), targets, Change{})
	if err == nil || !strings.Contains(err.Error(), "machine b") {
		t.Errorf("got %v, want b's failure", err)
	}
	for name, m := range map[string]*fakeMachine{"a": a, "b": b} {
		if got := m.requests(); got != "lock observe stage" {
			t.Errorf("%s was asked to %s, want no switch", name, got)
		}
	}
}

func TestObserve_ToleratesUnreachableMachine(t *testing.T) {
	there := remotetest.Start(t, remotetest.Config{Name: "there"}) // runs the real observe script on this host
	gone := there.Host()
	gone.Name, gone.Port = "gone", child.Port(t)
	f := fleetOn(t, remotetest.LoopbackDialer{})
	observations := f.Observe(t.Context(), map[string]Target{
		"there": {Host: there.Host(), State: wanted()}, "gone": {Host: gone, State: wanted()},
	})
	if s := observations["there"]; s.Err != nil || s.Observed.Facts.Architecture != runtime.GOARCH {
		t.Errorf("there: got %+v", s)
	}
	if _, ok := errors.AsType[*remote.ConnectError](observations["gone"].Err); !ok || len(observations) != 2 {
		t.Errorf("gone: got %+v, want that it cannot be reached", observations["gone"])
	}
}

func TestObserve_BatchesConcurrentRequests(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		m := startFake(t, "m")
		connect, respond := make(chan struct{}), make(chan struct{})
		m.server.InjectFault(func(channel ssh.Channel, gone <-chan struct{}) {
			<-respond
			m.handle(channel, gone)
		})
		f := fleetOn(t, gatedDialer{m.listener, connect})
		var wg sync.WaitGroup
		observe := func(components ...string) {
			for _, component := range components {
				target := Target{Host: m.server.Host(), State: wanted()}
				target.State.Component = component
				wg.Go(func() {
					if s := f.Observe(t.Context(), map[string]Target{"m": target})["m"]; s.Err != nil || s.Observed.Facts.OS != "debian" {
						t.Errorf("%s: got %+v, want the machine's facts", component, s)
					}
				})
			}
			synctest.Wait()
		}
		observe("a", "b", "c", "d") // queued during the dial
		close(connect)
		synctest.Wait()
		observe("e", "f", "g", "h") // queued while the first script runs
		close(respond)
		wg.Wait()
		if got := m.requests(); got != "observe observe" {
			t.Errorf("got the scripts %q, want one for each batch", got)
		}
		observe("a")
		wg.Wait()
		if got := m.requests(); got != "observe observe observe" {
			t.Errorf("got the scripts %q, want a new one for a later request", got)
		}
	})
}

// gatedDialer dials once open is closed.
type gatedDialer struct {
	remote.Dialer
	open <-chan struct{}
}

func (d gatedDialer) DialContext(ctx context.Context, network, address string) (net.Conn, error) {
	<-d.open
	return d.Dialer.DialContext(ctx, network, address)
}
