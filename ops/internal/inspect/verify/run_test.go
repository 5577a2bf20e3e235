package verify

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"weir/ops/internal/exit"
	"weir/ops/internal/inspect/verify/report"
	"weir/ops/internal/opsconn"
	"weir/provision/hdfs"
	"weir/provision/inventory"
	"weir/provision/network/networktest"
	"weir/provision/remote"
	"weir/provision/remote/remotetest"
)

func TestOptions_InvalidReturnUsageError(t *testing.T) {
	tests := []struct {
		name string
		o    Options
		want string
	}{
		{"an unknown check", Options{Only: []string{"everything"}}, `unknown check "everything" (available: machines, zookeeper, brokers, listeners, access, keystores, partitions, topics, console, probe, replicas, groups, cleaner, hdfs, disk, clock, limits, spark, connect, backup, jobs)`},
		{"an unknown check to skip", Options{Skip: []string{"x"}}, `unknown check "x"`},
		{"all checks excluded", Options{Only: []string{"jobs"}, Skip: []string{"jobs"}}, "exclude all checks"},
		{"a negative timeout", Options{Timeout: -time.Second}, "-1s"},
	}
	for _, tt := range tests {
		t.Run(tt.name, func(t *testing.T) {
			err := tt.o.Validate()
			var usage *UsageError
			if !errors.As(err, &usage) || !strings.Contains(err.Error(), tt.want) {
				t.Errorf("got %v, want a usage error with %q", err, tt.want)
			}
			s := dead(t)
			if got := Run(t.Context(), s, tt.o).ExitCode(); got != exit.InvalidUsage {
				t.Errorf("exit code %d, want %d", got, exit.InvalidUsage)
			}
		})
	}
	if err := (Options{Only: []string{"topics"}, Skip: []string{"jobs"}}).Validate(); err != nil {
		t.Errorf("good options: got %v", err)
	}
}

// dead returns a session for a cluster in which nothing is reachable.
func dead(t *testing.T) *opsconn.Session {
	t.Helper()
	c := article()
	for i := range c.Machines { // nothing listens on these loopback addresses
		c.Machines[i].Address = fmt.Sprintf("127.0.9.%d", i+1)
	}
	c.Kafka.Port, c.ZooKeeper.ClientPort = 1, 1
	c.Kafka.TLS = &inventory.TLS{Port: 1, BrokersPort: 1, PasswordsPort: 1}
	c.Backups = []inventory.Backup{{Name: "main", Machine: "node1", To: "/backup", MetricsAddress: "127.0.0.1:9500"}}
	c.Connect = &inventory.Connect{Workers: []string{"node1"}, Port: 8083}
	c.HDFS = &inventory.HDFS{Servers: []inventory.Server{{Name: hdfs.NameNode, Machine: "node1", Unit: hdfs.NameNodeUnit}, {Name: hdfs.DataNode, Machine: "node2", Unit: hdfs.DataNodeUnit}}}
	c.Spark = &inventory.Spark{Master: c.Machines[0].Name, Workers: []string{c.Machines[1].Name}, Console: "127.0.0.1:1"}
	s, err := opsconn.Open(t.Context(), c, opsconn.Options{
		Network: networktest.New(t),
		Direct:  remotetest.Network{},
		Connect: func(_ context.Context, h remote.Host) (opsconn.Connection, error) {
			return nil, &remote.ConnectError{Machine: h.Name, Address: h.Address + ":22", Err: errors.New("no route to host")}
		},
	})
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { s.Close() })
	return s
}

func TestRun_UnreachableCluster(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		started := time.Now()
		r := Run(t.Context(), dead(t), Options{})
		if r.ExitCode() != exit.Failed || r.Healthy || r.Error == "" {
			t.Errorf("got exit %d, healthy %v, error %q; want 1, false and why", r.ExitCode(), r.Healthy, r.Error)
		}
		if took := time.Since(started); took > RunLimit {
			t.Errorf("took %s, want at most %s", took, RunLimit)
		}
		if len(r.Checks) != len(Names()) {
			t.Fatalf("got %d checks, want all %d", len(r.Checks), len(Names()))
		}
		for _, c := range r.Checks {
			if c.Outcome != report.Failed {
				t.Errorf("check %s is %s, want failed", c.Name, c.Outcome)
			}
			for _, f := range c.Findings {
				if f.Machine == "" || f.Found == "" || f.Expected == "" || f.Next == "" {
					t.Errorf("check %s: finding %+v lacks machine, found, expected or next", c.Name, f)
				}
			}
		}
		if got := r.Checks[0].Findings; len(got) < 3 || got[0].Machine != "node1" || !strings.Contains(got[0].Found, "no route to host") {
			t.Errorf("machines: got %+v, want node1 unreachable first", got)
		}
	})
}

func TestRun_SkipsUnselectedChecks(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		r := Run(t.Context(), dead(t), Options{Only: []string{"topics"}})
		for _, c := range r.Checks {
			want := report.Skipped
			if c.Name == "topics" {
				want = report.Failed
			}
			if c.Outcome != want {
				t.Errorf("%s is %s, want %s", c.Name, c.Outcome, want)
			}
		}
	})
}

func TestRunAll_SkipsUndeclaredComponents(t *testing.T) {
	var all []check
	for _, one := range checks() {
		one.run = func(_ context.Context, _ *checker, r *recorder) { r.summarize("ran") }
		all = append(all, one)
	}
	cluster := article()
	cluster.Kafka, cluster.Jobs = nil, nil
	var ran []string
	for _, r := range runAll(t.Context(), &checker{cluster: cluster}, all, func(string) bool { return true }) {
		switch {
		case r.Outcome == report.OK:
			ran = append(ran, r.Name)
		case r.Outcome != report.Skipped || !strings.HasSuffix(r.Reason, " is declared"):
			t.Errorf("%s: got %+v, want it skipped because nothing of it is declared", r.Name, r)
		}
	}
	if want := []string{"machines", "zookeeper", "disk", "clock", "limits"}; !slices.Equal(ran, want) {
		t.Errorf("without Kafka and jobs there ran %v, want %v", ran, want)
	}
}

func TestCheck_KeepsEvidenceOnTimeout(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		release := make(chan struct{})
		defer close(release)
		slow := check{name: "slow", title: "a slow one", of: ofMachines, limit: 20 * time.Millisecond}
		slow.run = func(_ context.Context, _ *checker, r *recorder) {
			r.note("the first half is fine")
			r.setActivity("waiting for node3")
			<-release
			r.note("too late")
		}
		got := slow.do(t.Context(), &checker{cluster: article()})
		if got.Outcome != report.Failed || len(got.Findings) != 1 || !strings.Contains(got.Findings[0].Found, "waiting for node3") {
			t.Errorf("got %+v, want a failure that says what was waited for", got)
		}
		if len(got.Evidence) != 1 {
			t.Errorf("evidence: got %q, want what was found in time", got.Evidence)
		}
	})
}

func TestCheck_ScalesTimeouts(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		limit := 40 * time.Millisecond
		slow := check{name: "slow", title: "a slow one", of: ofMachines, limit: limit}
		slow.run = func(ctx context.Context, _ *checker, _ *recorder) {
			select {
			case <-ctx.Done():
			case <-time.After(5 * limit):
			}
		}
		for factor, want := range map[float64]report.Outcome{0: report.Failed, 0.5: report.Failed, 1: report.Failed, 100: report.OK} {
			if got := slow.do(t.Context(), &checker{cluster: article(), timeoutFactor: factor}); got.Outcome != want {
				t.Errorf("stretched %v times: got %+v, want %s", factor, got, want)
			}
		}
		twice := &checker{cluster: article(), timeoutFactor: 2}
		if script := (&trip{}).producerScript(twice); !strings.Contains(script, "\ntimeout -k 2 44 ") {
			t.Errorf("a console tool is given 22 s where it should have twice as much:\n%s", script)
		}
	})
}

func TestSettle_RetriesTransientFailures(t *testing.T) {
	polls := 0
	got := new(checker).settle(t.Context(), 2*time.Second, func(time.Time) []report.Finding {
		if polls++; polls < 2 {
			return []report.Finding{{Found: "an election"}}
		}
		return nil
	})
	if len(got) != 0 || polls != 2 {
		t.Errorf("got %+v after %d looks, want nothing after 2", got, polls)
	}
}

func TestRecorder_LimitsFindings(t *testing.T) {
	r := new(recorder)
	for range maxFindings + 5 {
		r.fail(report.Finding{Machine: "node2, node1", Found: "x"})
	}
	got := r.seal()
	if len(got.Findings) != maxFindings || got.Evidence[0] != "and 5 more findings" {
		t.Errorf("got %d findings and %q", len(got.Findings), got.Evidence)
	}
	if strings.Join(got.Machines, " ") != "node1 node2" {
		t.Errorf("machines: got %v", got.Machines)
	}
}

func TestWaitForRise(t *testing.T) {
	t.Parallel()
	tests := []struct {
		name   string
		values []float64
		limit  time.Duration
		rises  bool
	}{
		{"increasing", []float64{5, 5, 6}, 5 * time.Second, true},
		{"constant", []float64{5}, 300 * time.Millisecond, false},
		{"reset by a restart", []float64{5, 0, 1}, 5 * time.Second, true},
	}
	for _, tt := range tests {
		t.Run(tt.name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				i := 0
				before, after, _, err := waitForRise(t.Context(), tt.limit, func() (float64, error) {
					v := tt.values[min(i, len(tt.values)-1)]
					i++
					return v, nil
				})
				if err != nil || (after > before) != tt.rises {
					t.Errorf("got %v to %v, %v; want rising %v", before, after, err, tt.rises)
				}
			})
		})
	}
}

func TestBetweenRounds(t *testing.T) {
	now := time.UnixMilli(1_700_000_005_500)
	for _, tt := range []struct {
		name          string
		last, waiting float64
		want          time.Duration
	}{
		{"just now", 1_700_000_003.5, 0, 2 * time.Second},
		{"before the last round was due", 1_700_000_000, 0, 0},
		{"with an unacknowledged message", 1_700_000_003.5, 0.3, 0},
		{"never", 0, 0, 0},
		{"with a clock that is ahead", 1_700_000_009, 0, 0},
	} {
		t.Run(tt.name, func(t *testing.T) {
			if got := betweenRounds(opsconn.Metrics{lastMetric: tt.last, waitingMetric: tt.waiting}, 5*time.Second, now); got != tt.want {
				t.Errorf("got %v, want %v", got, tt.want)
			}
		})
	}
	if got := betweenRounds(opsconn.Metrics{}, 5*time.Second, now); got != 0 {
		t.Errorf("a program that does not say when: got %v", got)
	}
}
