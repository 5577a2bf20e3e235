package fleet

import (
	"context"
	"strings"
	"testing"
	"testing/synctest"
	"time"
)

// interrupted is a guard that calls interrupt during one check, and logs the checks and its actions.
type interrupted struct {
	permissive
	calls     *[]string
	during    string
	interrupt func()
}

func (g interrupted) log(call string) error {
	*g.calls = append(*g.calls, call)
	if strings.Join(*g.calls, ", ") == g.during {
		g.interrupt()
	}
	return nil
}

func (g interrupted) CanStop(context.Context, string) error       { return g.log("check") }
func (g interrupted) CheckData(context.Context, []string) error   { return g.log("scan") }
func (g interrupted) CheckRejoined(context.Context, string) error { return g.log("back") }

func (g interrupted) Actions() Actions {
	act := OnCluster("", func(context.Context) error { return g.log("act") })
	return Actions{CanStop: Around{After: []Action{act}}}
}

// Machine a restarts, and the connection to machine b breaks.
func TestRestart_ChangesNothingWithoutAllLocks(t *testing.T) {
	const gates = "check, scan, check, act"
	for _, c := range []struct {
		name, during string
		// taken lets another run take the lock of b, and down keeps b unreachable.
		taken, down bool
		calls, a    string
		err         string
	}{
		{name: "no loss", calls: gates + ", back", a: "lock stage"},
		{name: "loss at the end of the gate", during: gates, calls: gates + ", " + gates + ", back", a: "lock stage"},
		{
			name: "loss before an action", during: "check, scan, check",
			calls: "check, scan, check, check, act, " + gates + ", back", a: "lock stage",
		},
		{
			name: "another run takes the lock", during: gates, taken: true, calls: gates, a: "lock",
			err: "machine b: lost the lock: anna took it",
		},
		{
			name: "the machine stays unreachable", during: gates, down: true, calls: gates, a: "lock",
			err: "lost the lock, and cannot take it again",
		},
	} {
		t.Run(c.name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				a, b := startFake(t, "a"), startFake(t, "b")
				f, targets := fleetOf(t, a, b)
				g := interrupted{calls: new([]string), during: c.during, interrupt: func() {
					if c.taken {
						b.set(func(m *fakeMachine) { m.holder = "anna" })
					}
					if c.down {
						_ = b.listener.Close()
					}
					b.server.DropConnections()
					synctest.Wait()
				}}
				began := time.Now()
				restart := Restart{Unit: "weir-test.service", Pending: []string{"a"}, Guard: g, Timeout: time.Minute}
				err := f.Restart(t.Context(), hostsOf(targets), restart)
				if (err == nil) != (c.err == "") || (err != nil && !strings.Contains(err.Error(), c.err)) {
					t.Errorf("got %v, want %q", err, c.err)
				}
				if got := strings.Join(*g.calls, ", "); got != c.calls || a.requests() != c.a {
					t.Errorf("got the calls %q and the scripts %q, want %q and %q", got, a.requests(), c.calls, c.a)
				}
				if took := time.Since(began); took > time.Second && !c.down {
					t.Errorf("took %v, want at most a second", took)
				}
			})
		})
	}
}
