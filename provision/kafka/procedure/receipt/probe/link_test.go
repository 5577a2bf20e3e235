package probe

import (
	"context"
	"errors"
	"strings"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"weir/provision/remote"
)

// pinged is a machine that responds unless the link is down.
type pinged struct {
	down  *atomic.Bool
	pings *atomic.Int32
}

func (pinged) Machine() string { return "m" }

func (m pinged) Run(context.Context, remote.Script) (remote.Result, error) {
	m.pings.Add(1)
	if m.down.Load() {
		return remote.Result{}, errors.New("network is unreachable")
	}
	return remote.Result{}, nil
}

func TestReceipt_SeparatesWorkstationOutageFromPause(t *testing.T) {
	for _, c := range []struct {
		name string
		// The broker is silent for pause, and then the machines are silent too for outage.
		pause, outage time.Duration
	}{
		{"healthy", 0, 0},
		{"only the broker is silent", 40 * time.Second, 0},
		{"everything is silent", 0, 40 * time.Second},
		{"an outage follows a pause", 20 * time.Second, 40 * time.Second},
	} {
		t.Run(c.name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				k := startFakeBroker(t)
				m := pinged{new(atomic.Bool), new(atomic.Int32)}
				p := watch(t, k, m, m)
				drop := func(responses int) {
					k.mu.Lock()
					defer k.mu.Unlock()
					k.dropResponses = responses
				}
				time.Sleep(10 * time.Second)
				if n := m.pings.Load(); n > 0 {
					t.Errorf("got %d pings while writes succeed, want none", n)
				}
				drop(1 << 20)
				time.Sleep(c.pause)
				m.down.Store(true)
				time.Sleep(c.outage)
				m.down.Store(false)
				drop(0)
				time.Sleep(time.Second)
				r, err := p.finish(t.Context())
				if err != nil {
					t.Fatal(err)
				}
				near := func(seconds float64, want time.Duration) bool {
					return (time.Duration(seconds*float64(time.Second)) - want).Abs() <= 2*time.Second
				}
				named := strings.Contains(r.String(), "the workstation was disconnected for 4")
				measured := near(r.Pause.Seconds, c.pause) && near(r.DisconnectedSeconds, c.outage)
				if !measured || named != (c.outage > 0) {
					t.Errorf("got %q, want a pause of %v and an outage of %v", r, c.pause, c.outage)
				}
				if c.outage > 0 && r.Latency.DuringSeconds > 1 {
					t.Errorf("got %v, want no latency from the outage", r.Latency)
				}
			})
		})
	}
}
