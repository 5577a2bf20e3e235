package inspect

import (
	"context"
	"errors"
	"fmt"
	"net"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"weir/ops/internal/app/apptest"
	"weir/ops/internal/exit"
	"weir/ops/internal/inspect/verify"
	"weir/ops/internal/opsconn"
	"weir/provision/inventory"
	"weir/provision/network/networktest"
	"weir/provision/remote"
	"weir/provision/remote/timeout"
)

// slowMachine is a healthy machine without services. It responds immediately, but needs this long to finish a script.
type slowMachine time.Duration

func (slowMachine) Machine() string { return "a" }

func (m slowMachine) Run(ctx context.Context, s remote.Script) (remote.Result, error) {
	s.Line(fmt.Sprintf("clock\t%d.0", time.Now().Unix()))
	err := timeout.Pause(ctx, time.Duration(m))
	if err == nil {
		s.Line("end")
	}
	return remote.Result{}, err
}

func (slowMachine) DialContext(context.Context, string, string) (net.Conn, error) {
	return nil, errors.New("connection refused")
}

func TestVerifyUntil_ExtendsTimeoutsOnSlowMachine(t *testing.T) {
	for _, c := range []struct {
		delay time.Duration
		code  exit.Code
	}{{time.Second, exit.OK}, {verify.RunLimit, exit.OK}, {time.Hour, exit.Unhealthy}} {
		t.Run(c.delay.String(), func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				cluster := inventory.Cluster{Name: "prod", Machines: []inventory.Machine{{Name: "a", Address: "127.0.0.1"}}}
				session, err := opsconn.Open(t.Context(), cluster, opsconn.Options{
					Network: networktest.New(t),
					OnlySSH: true,
					Connect: func(context.Context, remote.Host) (opsconn.Connection, error) {
						return slowMachine(c.delay), nil
					},
				})
				if err != nil {
					t.Fatal(err)
				}
				defer session.Close()
				a, output := apptest.WithInput(t, "")
				a.Console.Out = output
				began := time.Now()
				code, err := commands{a}.verifyUntil(t.Context(), session, verifyFlags{
					options: verify.Options{Only: []string{verify.Machines}}, format: "table", interval: time.Second,
				})
				if err != nil || code != c.code {
					t.Errorf("got exit code %d and %v, want %d\n%s", code, err, c.code, output)
				}
				if took := time.Since(began); took > healthyTimeout+time.Second {
					t.Errorf("got a duration of %s, want at most %s", took, healthyTimeout)
				}
				if got, want := strings.Contains(output.String(), "not healthy yet"), c.delay >= verify.RunLimit; got != want {
					t.Errorf("got a retry: %t, want %t\n%s", got, want, output)
				}
			})
		})
	}
}
