package doctor

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"weir/ops/internal/inspect/status"
	"weir/ops/internal/opsconn"
	"weir/ops/internal/ui/table"
	"weir/provision/inventory"
	"weir/provision/kafka"
	"weir/provision/kafka/cluster"
	"weir/provision/kafka/kafkatest"
	"weir/provision/kafka/procedure"
	"weir/provision/message/hint"
	"weir/provision/network/networktest"
	"weir/provision/remote"
	"weir/provision/remote/remotetest"
	"weir/testenv/golden"
)

func TestWrite_Golden(t *testing.T) {
	var r Report
	r.Check("computer", "project", nil, "/p", "")
	r.Advise("stack", "state", "it was never brought up", "bin/ops up")
	r.Files(inventory.Cluster{Machines: []inventory.Machine{
		{Name: "a", Host: remote.Host{PrivateKeyFile: "/nowhere/key"}},
		{Name: "b", Host: remote.Host{PrivateKeyFile: "/nowhere/key", Jump: &remote.Host{KnownHosts: "/nowhere/hosts"}}},
	}}, "")
	r.Check("machine", "a", errors.New("a:22: no route"), "", "switch it on")
	r.Skip("cluster", "brokers", "their addresses are not known")
	if done := r.Conclude(); done.Well {
		t.Error("a report with something bad says that all is well")
	}
	var out strings.Builder
	if err := Write(&out, r, table.Style{}); err != nil {
		t.Fatal(err)
	}
	golden.Compare(t, "report.txt", out.String())
}

func TestCheck_MovesHintsToFix(t *testing.T) {
	missing := hint.Wrap(errors.New("no state"), "run `ops up` to create it")
	for _, c := range []struct {
		name, fix          string
		err                error
		wantFound, wantFix string
	}{
		{"no hint", "see the manual", errors.New("no state"), "no state", "see the manual"},
		{"only a hint", "", missing, "no state", "run `ops up` to create it"},
		{"hint and fix", "see the manual", missing, "no state", "run `ops up` to create it; see the manual"},
		{"hint includes the fix", "run `ops up`", missing, "no state", "run `ops up` to create it"},
		{"text after the hint", "", fmt.Errorf("%w (stack demo)", missing), "no state (stack demo)", "run `ops up` to create it"},
		{"indented hint from the engine", "", errors.New("failed:\n  no state\n  hint: retry"), "failed:\n  no state", "retry"},
	} {
		t.Run(c.name, func(t *testing.T) {
			var r Report
			r.Check("stack", "state", c.err, "", c.fix)
			if got := r.Findings[0]; got.Found != c.wantFound || got.Fix != c.wantFix {
				t.Errorf("got %+v, want %q with the fix %q", got, c.wantFound, c.wantFix)
			}
		})
	}
}

func TestSkip_DoesNotRepeatHint(t *testing.T) {
	var r Report
	r.Skip("machine", "all", hint.Wrap(errors.New("no stack file"), "create it").Error())
	if got := r.Findings[0]; got.Found != "no stack file" || got.Fix != "" {
		t.Errorf("got %+v, want only the cause", got)
	}
}

func TestConclude_AdviceIsNotFailure(t *testing.T) {
	var r Report
	r.Advise("stack", "state", "it was never brought up", "bin/ops up")
	r.Skip("cluster", "brokers", "none are declared")
	if !r.Conclude().Well {
		t.Errorf("got %+v, want that all is well", r)
	}
}

func TestCrashLoops_IncludesLastError(t *testing.T) {
	journal := "InvocationID=\nActiveState=active\nSubState=running\nNRestarts=2\n" +
		"Error=[now] ERROR Exiting Kafka due to fatal exception (kafka.Kafka$)\nError=java.lang.RuntimeException: No readable meta.properties files found.\n\n" +
		"Started weir-kafka.service - Kafka broker 1.\n[now] INFO starting\n"
	s, err := opsconn.Open(t.Context(), inventory.Cluster{Machines: []inventory.Machine{{Name: "a", Address: "a"}}}, opsconn.Options{
		Network: networktest.New(t),
		Connect: func(_ context.Context, h remote.Host) (opsconn.Connection, error) {
			return struct {
				*remotetest.Runner
				remote.Dialer
			}{remotetest.New("a").On(remotetest.Any(), remotetest.Stdout(journal)), nil}, nil
		},
	})
	if err != nil {
		t.Fatal(err)
	}
	defer s.Close()
	healthy := status.Service{Component: "zookeeper", Unit: "weir-zookeeper.service", Active: "active", Sub: "running", PID: 1, SinceSeconds: 1}
	crashing := status.Service{Component: "kafka", Unit: "weir-kafka.service", Active: "active", Sub: "running", PID: 2, SinceSeconds: 1, Age: 1 * time.Second, Restarts: 2}
	stopped := status.Service{Component: "kafka", Unit: "weir-kafka.service", Active: "inactive", Restarts: 2}
	s.Cluster.Kafka = &inventory.Kafka{Brokers: map[string]int32{"a": 0}}
	services := []status.Service{healthy, crashing, stopped}
	var r Report
	r.CrashLoops(t.Context(), s, status.Status{
		Machines: []status.Machine{{Name: "a", Reachable: true, Services: services}},
		Kafka:    &status.Kafka{},
	})
	if len(r.Findings) != 1 || r.Conclude().Well {
		t.Fatalf("got %+v, want one problem", r.Findings)
	}
	got := r.Findings[0]
	for _, want := range []string{"weir-kafka.service is crash-looping", "after 2 automatic restarts", "No readable meta.properties files found"} {
		if !strings.Contains(got.Found, want) {
			t.Errorf("got %q, want %q", got.Found, want)
		}
	}
	if !strings.Contains(got.Fix, "run `ops repair` to restore") || !strings.Contains(got.Fix, "ops logs --service kafka a") {
		t.Errorf("got %q, want what repairs it", got.Fix)
	}
}

// A broker still serves metadata after the controllers have lost their quorum.
func TestCluster_ReportsLeaderlessQuorum(t *testing.T) {
	for name, leader := range map[string]int32{"with a leader": 0, "without a leader": -1} {
		host, port := kafkatest.BrokerWithQuorumLeader(t, leader)
		s, err := opsconn.Open(t.Context(), inventory.Cluster{
			Machines: []inventory.Machine{{Name: "a", Address: host}},
			Kafka:    &inventory.Kafka{Version: "4.4.0", Mode: string(kafka.KRaft), Brokers: map[string]int32{"a": 0}, Port: port, Listeners: []inventory.Listener{{Name: kafka.ControllerListener, Port: port}}},
		}, opsconn.Options{Network: networktest.New(t)})
		if err != nil {
			t.Fatal(err)
		}
		defer s.Close()
		var r Report
		checkCluster(t, &r, s)
		reported := slices.ContainsFunc(r.Findings, func(f Finding) bool { return f.State == Bad && f.Found == cluster.NoLeader })
		if bad := leader < 0; reported != bad || r.Conclude().Well == bad {
			t.Errorf("%s: got %+v, want a problem: %t", name, r.Findings, bad)
		}
	}
}

func TestUnfinished_KeepsRemainingStepsOutOfFix(t *testing.T) {
	var r Report
	r.Unfinished(procedure.Observation{Unfinished: []procedure.Unfinished{
		{Name: "CA rotation", Remaining: []string{"reissue", "drop"}, Next: "run `ops up`"},
	}})
	if f := r.Findings[0]; f.Found != "the CA rotation has not finished; remaining steps: reissue, then drop" || f.Fix != "run `ops up`" {
		t.Errorf("found %q, fix %q", f.Found, f.Fix)
	}
}

func TestUnfinished_LeavesRecoveryToLostQuorum(t *testing.T) {
	var r Report
	r.Unfinished(procedure.Observe(procedure.Facts{Recovery: "ops quorum recover --lost m2", Roll: "ops roll"}))
	if len(r.Findings) != 1 || !strings.Contains(r.Findings[0].Fix, "`ops roll`") {
		t.Errorf("got %+v, want only the rolling restart", r.Findings)
	}
}

func TestWrite_PrintsRepeatedFixOnce(t *testing.T) {
	var r Report
	r.Advise("stack", "run", "the last update has not finished", "to finish it, run `ops up`")
	r.Advise("stack", "run", "the CA rotation has not finished", "run `ops up`")
	var out strings.Builder
	if err := Write(&out, r, table.Style{}); err != nil || strings.Count(out.String(), "ops up") != 1 {
		t.Errorf("got %v, want one fix:\n%s", err, &out)
	}
}

func TestWrite_EndsWithUnfinishedChange(t *testing.T) {
	var r Report
	r.Unfinished(procedure.Observe(procedure.Facts{Update: &procedure.Attempt{}}))
	var out strings.Builder
	if err := Write(&out, r, table.Style{}); err != nil || !strings.HasSuffix(out.String(), "a change has not finished; see above\n") {
		t.Errorf("got %v and\n%s", err, &out)
	}
}
