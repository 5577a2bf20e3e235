package verify

import (
	"context"
	"errors"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"weir/ops/internal/inspect/status"
	"weir/ops/internal/opsconn"
	"weir/provision/inventory"
	"weir/provision/machine/unit"
	"weir/provision/network/networktest"
	"weir/provision/remote"
)

func exporterState(active, sub string, restarts int, age time.Duration) status.Machine {
	u := status.Service{Known: true, Component: "exporter", Unit: "weir-job-exporter.service", Load: "loaded", Active: active, Sub: sub, Restarts: restarts, Age: age}
	if sub == "running" {
		u.PID = 7
	}
	return status.Machine{Name: "node1", Services: []status.Service{u}}
}

func TestCrashHistory(t *testing.T) {
	for _, c := range []struct {
		name           string
		after          time.Duration
		retry          status.Machine
		fails, warning bool
	}{
		{"started while the machine was queried", 3 * time.Second, exporterState("active", "running", 5, unit.Age(100, 100_020_000)), true, false},
		{"age is unknown", 3 * time.Second, exporterState("active", "running", 5, 0), true, false},
		{"age includes a suspend", 3 * time.Second, exporterState("active", "running", 5, time.Hour), true, false},
		{"about to start", 3 * time.Second, exporterState("activating", "start-pre", 5, 0), true, false},
		{"stable again", time.Minute, exporterState("active", "running", 5, 55*time.Second), false, true},
		{"repaired and started manually", time.Minute, exporterState("active", "running", 0, 15*time.Second), false, false},
	} {
		t.Run(c.name, func(t *testing.T) {
			var h CrashHistory
			first, crashed := time.Now(), exporterState("activating", "auto-restart", 4, 0)
			h.record(&crashed, first, first)
			h.record(&c.retry, first.Add(c.after), first.Add(c.after))
			found := evalRestarts(article(), c.retry)
			if fails := len(found) > 0 && found[0].Found != ""; fails != c.fails {
				t.Errorf("got %+v, want a finding: %t", found, c.fails)
			}
			if warnings := h.recovered(c.retry); len(warnings) > 0 != c.warning {
				t.Errorf("got %q, want a warning: %t", warnings, c.warning)
			}
		})
	}
}

func TestKeepLastKnown_LostResponseKeepsFinding(t *testing.T) {
	crashed := []status.Machine{exporterState("activating", "auto-restart", 4, 0)}
	got := keepLastKnown(crashed, []status.Machine{{Name: "node1", Err: errors.New("timeout")}})
	if len(evalRestarts(article(), got[0])) == 0 {
		t.Errorf("got %+v, want the crash loop", got)
	}
}

// exporterMachine is a machine whose only unit has the given systemd properties.
type exporterMachine struct {
	opsconn.Connection
	properties string
}

func (m *exporterMachine) Run(_ context.Context, s remote.Script) (remote.Result, error) {
	if s.Step == "inspect the mounts" { // follows a failure, unless the run has timed out first
		return remote.Result{Stdout: []byte("end\n")}, nil
	}
	s.Line("uptime\t3600")
	for property := range strings.FieldsSeq("Id=exporter.service LoadState=loaded ActiveEnterTimestampMonotonic=1 " + m.properties) {
		s.Line("unit\t" + property)
	}
	s.Line("unit\t")
	s.Line("end")
	return remote.Result{}, nil
}

func TestRun_RetryBetweenTwoCrashesFails(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		m := &exporterMachine{}
		s, err := opsconn.Open(t.Context(), inventory.Cluster{
			Machines: []inventory.Machine{{Name: "a"}}, Monitoring: &inventory.Monitoring{Machine: "a", Exporter: "exporter.service"},
		}, opsconn.Options{
			Network: networktest.New(t),
			Connect: func(context.Context, remote.Host) (opsconn.Connection, error) { return m, nil },
		})
		if err != nil {
			t.Fatal(err)
		}
		defer s.Close()
		o := Options{Only: []string{Machines}, Timeout: time.Second, Crashes: &CrashHistory{}}
		for _, attempt := range []struct{ properties, want string }{
			{"ActiveState=activating SubState=auto-restart NRestarts=4", "auto-restart"},
			{"ActiveState=active SubState=running MainPID=7 NRestarts=5", "restarted 5 times"},
		} {
			time.Sleep(time.Second)
			synctest.Wait() // a query can outlive the previous run
			m.properties = attempt.properties
			if got := Run(t.Context(), s, o); got.Healthy || !strings.Contains(got.Reasons(), attempt.want) {
				t.Errorf("%s: got healthy %t and %q, want %q", attempt.properties, got.Healthy, got.Reasons(), attempt.want)
			}
		}
	})
}

// The check of the machines matches findings by their units, so that it reports a crash loop only once.
func TestEvalMachine_NamesTheUnit(t *testing.T) {
	c := article()
	stopped := status.Service{Unit: c.Kafka.Unit, Component: inventory.KafkaService, Active: "failed"}
	found := evalMachine(c, status.Machine{Name: "node1", Services: []status.Service{stopped}})
	if len(found) != 1 || found[0].Unit == "" || found[0].Unit != stopped.Unit {
		t.Errorf("got %+v, want one finding for the unit %q", found, stopped.Unit)
	}
}
