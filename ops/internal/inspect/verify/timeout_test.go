package verify

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"net"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"weir/ops/internal/exit"
	"weir/ops/internal/inspect/status"
	"weir/ops/internal/inspect/verify/report"
	"weir/ops/internal/opsconn"
	"weir/ops/internal/topics/records/recordstest"
	"weir/ops/internal/ui/table"
	"weir/provision/inventory"
	"weir/provision/network/networktest"
	"weir/provision/remote"
)

// busy is a fake machine that never finishes a script. It prints one line first, unless silent is set.
type busy struct{ silent bool }

func (b busy) Machine() string { return "busy" }

func (b busy) Run(ctx context.Context, s remote.Script) (remote.Result, error) {
	if !b.silent {
		s.Line("clock\t1.0")
	}
	<-ctx.Done()
	return remote.Result{}, context.Cause(ctx)
}

func (b busy) DialContext(ctx context.Context, _, _ string) (net.Conn, error) {
	<-ctx.Done()
	return nil, context.Cause(ctx)
}

func busyCluster(t *testing.T, silent string) *opsconn.Session {
	t.Helper()
	s, err := opsconn.Open(t.Context(), article(), opsconn.Options{
		Network: networktest.New(t),
		OnlySSH: true,
		Connect: func(_ context.Context, h remote.Host) (opsconn.Connection, error) {
			return busy{h.Name == silent}, nil
		},
	})
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { s.Close() })
	return s
}

func TestRun_SlowMachineIsUnknownNotFailed(t *testing.T) {
	for _, c := range []struct {
		name    string
		silent  string
		stop    time.Duration
		unknown bool
		code    exit.Code
		text    string
	}{
		{"all respond but time out", "", 0, true, exit.Failed, "unknown  machines"},
		{"one is unresponsive", "node3", 0, false, exit.Unhealthy, "FAILED   machines"},
		{"the run is interrupted", "node3", 100 * time.Millisecond, true, exit.Failed, "could not be checked: interrupted: "},
	} {
		t.Run(c.name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				ctx := t.Context()
				if c.stop > 0 {
					limited, cancel := context.WithTimeout(ctx, c.stop)
					defer cancel()
					ctx = limited
				}
				r := Run(ctx, busyCluster(t, c.silent), Options{Only: []string{"machines", "limits"}, Timeout: 300 * time.Millisecond})
				for _, one := range r.Checks {
					if one.Outcome != report.Skipped && (one.Outcome != report.Failed || one.Unknown != c.unknown) {
						t.Errorf("%s is %s, unknown: %t, want unknown: %t; %+v", one.Name, one.Outcome, one.Unknown, c.unknown, one.Findings)
					}
				}
				var out bytes.Buffer
				if err := report.WriteTable(&out, r, table.Style{}); err != nil || r.ExitCode() != c.code || !strings.Contains(out.String(), c.text) {
					t.Errorf("got exit code %d, want %d and %q\n%s", r.ExitCode(), c.code, c.text, out.String())
				}
			})
		})
	}
}

func TestMarkUnknown_DependsOnResponders(t *testing.T) {
	slow := func(of report.Party) []report.Finding {
		return []report.Finding{{Machine: "node2", Found: "not done", Late: of}}
	}
	results := func() []report.Result {
		return []report.Result{
			{Name: "disk", Outcome: report.Failed, Findings: slow(report.SomeMachine)},
			{Name: "probe", Outcome: report.Failed, Findings: slow(report.AllBrokers)},
			{Name: "topics", Outcome: report.Failed, Findings: append(slow(report.AllBrokers), report.Finding{Machine: "node2", Found: "a throttle was left"})},
			{Name: "clock", Outcome: report.OK},
		}
	}
	c := &checker{cluster: article()}
	for _, step := range []struct {
		name    string
		respond func()
		unknown string
	}{
		{"none", func() {}, ""},
		{"the machine", func() { c.responders.machine("node2") }, "disk"},
		{"only the machine's broker", func() { c.responders.broker("node2") }, "disk"},
		{"all brokers", func() { c.responders.broker("node1"); c.responders.broker("node3") }, "disk probe"},
	} {
		step.respond()
		all := results()
		c.markUnknown(all)
		var unknown []string
		for _, r := range all {
			if r.Unknown {
				unknown = append(unknown, r.Name)
			}
		}
		if got := strings.Join(unknown, " "); got != step.unknown {
			t.Errorf("answered has %s: unknown are %q, want %q", step.name, got, step.unknown)
		}
	}
}

// When a check runs on its own, no other check has confirmed that the brokers are alive.
func TestPingBrokers_AvoidsBlamingLiveBroker(t *testing.T) {
	cluster := inventory.Cluster{
		Name: "c", Machines: []inventory.Machine{{Name: "m", Address: "127.0.0.1"}},
		Kafka: &inventory.Kafka{Version: "3.9.2", Port: recordstest.Serve(t, recordstest.Log{}), Brokers: map[string]int32{"m": 1}},
	}
	s, err := opsconn.Open(t.Context(), cluster, opsconn.Options{Network: networktest.New(t)})
	if err != nil {
		t.Fatal(err)
	}
	defer s.Close()
	c := &checker{Session: s, cluster: cluster, ctx: t.Context()}
	late := []report.Result{{Name: "probe", Outcome: report.Failed, Findings: []report.Finding{{Machine: "m", Late: report.AllBrokers}}}}
	c.pingBrokers(late)
	if c.markUnknown(late); !late[0].Unknown {
		t.Error("the broker answers, and is blamed for what was not done in time")
	}
}

func TestReport_TimedOutCheckCanBeRetried(t *testing.T) {
	late := report.Report{Checks: []report.Result{{Name: "machines", Outcome: report.OK}, {Name: "probe", Outcome: report.Failed, Unknown: true}}}
	late.Conclude()
	if !late.Incomplete() || late.ExitCode() != exit.Failed || !strings.Contains(late.Error, "probe") || strings.Join(late.Unhealthy(), " ") != "probe" {
		t.Errorf("got %+v, want an error that names the check", late)
	}
	var junit bytes.Buffer
	late.Checks[1].Findings = []report.Finding{{Found: "not done after 7 s"}}
	if err := report.WriteJUnit(&junit, late); err != nil || !strings.Contains(junit.String(), `failures="0" errors="1"`) || !strings.Contains(junit.String(), `<error message="not done after 7 s">`) {
		t.Errorf("got %v, want one error and no failure\n%s", err, junit.String())
	}
	good := report.Report{Checks: []report.Result{{Name: "machines", Outcome: report.Skipped}, {Name: "probe", Outcome: report.OK}}}
	if got := late.With(good); got.Incomplete() || got.ExitCode() != exit.OK {
		t.Errorf("done the second time: got %+v, want a healthy report", got)
	}
	if got := late.With(late); !got.Incomplete() || got.ExitCode() != exit.Failed {
		t.Errorf("late again: got %+v, want an error", got)
	}
	bad := report.Report{Checks: []report.Result{{Name: "machines", Outcome: report.Failed}, {Name: "probe", Outcome: report.Failed, Unknown: true}}}
	if bad.Conclude(); bad.ExitCode() != exit.Unhealthy || bad.Incomplete() {
		t.Errorf("something is wrong besides: got %+v, want it unhealthy", bad)
	}
}

func TestEvalMachine_NoSSHHintForMissingContainer(t *testing.T) {
	c := inventory.Cluster{Machines: []inventory.Machine{{Name: "weir-1", Host: remote.Host{Name: "weir-1", Address: "172.30.77.11"}}}}
	for err, want := range map[error]string{
		errors.New("no route to host"):                        "ssh root@172.30.77.11",
		fmt.Errorf("machine weir-1: %w", remote.ErrNoNetwork): "`ops repair`",
		&remote.NoContainerError{State: "missing"}:            "`ops repair`",
		&remote.NoContainerError{State: "paused"}:             "`ops doctor`",
	} {
		if f := evalMachine(c, status.Machine{Name: "weir-1", Err: err}); len(f) != 1 || f[0].Next != want {
			t.Errorf("%v: got %+v, want next %q", err, f, want)
		}
	}
}
