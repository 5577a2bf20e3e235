package rollcmd

import (
	"context"
	"errors"
	"slices"
	"strings"
	"testing"
	"time"

	"weir/ops/internal/machines/rollcmd/record"
	"weir/ops/internal/opsconn"
	"weir/ops/internal/ui/table"
	"weir/provision/fleet"
	"weir/provision/fleet/rollout"
	"weir/provision/inventory"
	"weir/provision/kafka/procedure"
	"weir/provision/network/networktest"
	"weir/provision/spark"
	"weir/provision/workstation/runlog"
	"weir/testenv/golden"
)

const (
	first  = "11111111111111111111111111111111"
	second = "22222222222222222222222222222222"
)

func TestProcess_DetectsFailedRestart(t *testing.T) {
	for _, c := range []struct {
		name   string
		is     Process
		failed bool
	}{
		{"running", Process{Active: "active", Sub: "running"}, false},
		{"restarted once by systemd", Process{Active: "active", Sub: "running", Restarts: 1}, false},
		{"crash-looping", Process{Active: "activating", Sub: "auto-restart", Restarts: 3}, true},
		{"running between crashes", Process{Active: "active", Sub: "running", Restarts: 3}, true},
		{"failed permanently", Process{Active: "failed", Sub: "failed"}, true},
	} {
		t.Run(c.name, func(t *testing.T) {
			if got := c.is.FailureReason(); (got != "") != c.failed {
				t.Errorf("Fallen of %+v is %q, want something: %v", c.is, got, c.failed)
			}
		})
	}
}

func TestProcess_DetectsLogRecovery(t *testing.T) {
	for _, c := range []struct {
		name  string
		words []string
		want  string
	}{
		{"serving", []string{"Loading logs from log dirs ArrayBuffer(/d)", "Loaded 3 logs in 20ms", "started"}, ""},
		{"loading logs", []string{"Loaded 3 logs in 20ms", "stopped", "Loading logs from log dirs ArrayBuffer(/d)"}, "Loading logs from log dirs ArrayBuffer(/d)"},
		{"recovering logs", []string{"Loading logs from log dirs A", "Recovering 12 logs from /d since no clean shutdown file was found"}, "Recovering 12 logs from /d since no clean shutdown file was found"},
		{"unrelated output", []string{"x"}, ""},
	} {
		t.Run(c.name, func(t *testing.T) {
			if got := (Process{JournalTail: c.words}).Recovering(); got != c.want {
				t.Errorf("Recovering of %q is %q, want %q", c.words, got, c.want)
			}
		})
	}
}

func TestSplit_PendingAndDone(t *testing.T) {
	up := func(invocation string) observation {
		return observation{Process: Process{Invocation: invocation, Active: "active", Sub: "running"}}
	}
	began := map[string]string{"a": first, "b": first, "c": first, "d": ""}
	pending, done := split(began, map[string]observation{
		"a": up(second),
		"b": up(first),
		"c": {Process: Process{Invocation: second, Active: "activating", Sub: "auto-restart"}},
		"d": up(second), // was down at the start and has come up since
		"e": up(second), // its invocation ID at the start is unknown
	})
	if !slices.Equal(pending, []string{"b", "c", "e"}) || !slices.Equal(done, []string{"a", "d"}) {
		t.Errorf("pending %v, done %v", pending, done)
	}
}

func TestResumable_UnlessUpdateLeftNothingToRestart(t *testing.T) {
	began := runlog.Roll{Component: Kafka, Wanted: []string{"a"}, Began: map[string]string{"a": "old"}}
	for _, c := range []struct {
		invocation    string
		updated, want bool
	}{{"old", false, true}, {"old", true, true}, {"new", false, true}, {"new", true, false}} {
		h := History{record.Record{Rolls: []record.Roll{{Roll: began}}}, func(time.Time) bool { return c.updated }}
		now := map[string]observation{"a": {Process: Process{Invocation: c.invocation, Active: "active", Sub: "running"}}}
		if _, got := h.resumable(began, now); got != c.want {
			t.Errorf("%+v: got %t", c, got)
		}
		if _, got := h.resumable(runlog.Roll{Component: Kafka, Wanted: []string{"a", "b"}}, now); got {
			t.Errorf("%+v: resumes a rolling restart of other machines", c)
		}
	}
}

func clusterOf(t *testing.T) *opsconn.Session {
	t.Helper()
	s, err := opsconn.Open(t.Context(), inventory.Cluster{
		Name:      "test",
		Machines:  []inventory.Machine{{Name: "a"}, {Name: "b"}, {Name: "c"}},
		Kafka:     &inventory.Kafka{Brokers: map[string]int32{"a": 1, "b": 7}},
		ZooKeeper: &inventory.ZooKeeper{Members: map[string]int{"b": 1, "c": 2}},
	}, opsconn.Options{Network: networktest.New(t)})
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { s.Close() })
	return s
}

func TestChoose_BrokersAndZooKeeper(t *testing.T) {
	for _, c := range []struct {
		name               string
		o                  Options
		brokers, zkMembers []string
		wantErr            string
	}{
		{"all brokers", Options{}, []string{"a", "b"}, nil, ""},
		{"the ensemble too", Options{ZooKeeper: true}, []string{"a", "b"}, []string{"b", "c"}, ""},
		{"a broker by its id", Options{Only: []string{"7"}}, []string{"b"}, nil, ""},
		{"a machine and its ZooKeeper server", Options{Only: []string{"b"}, ZooKeeper: true}, []string{"b"}, []string{"b"}, ""},
		{"a machine without a broker", Options{Only: []string{"c"}}, nil, nil, "machine c has no broker"},
		{"an unknown id", Options{Only: []string{"9"}}, nil, nil, `"9" is not a machine name or a broker id`},
	} {
		t.Run(c.name, func(t *testing.T) {
			got, err := choose(clusterOf(t), c.o)
			if c.wantErr != "" {
				if err == nil || !strings.Contains(err.Error(), c.wantErr) {
					t.Errorf("got %v, want %q", err, c.wantErr)
				}
				return
			}
			if err != nil || !slices.Equal(got[Kafka], c.brokers) || !slices.Equal(got[ZooKeeper], c.zkMembers) {
				t.Errorf("got %v, %v; want brokers %v, members %v", got, err, c.brokers, c.zkMembers)
			}
		})
	}
}

func TestChoose_Controllers(t *testing.T) {
	s, err := opsconn.Open(t.Context(), inventory.Cluster{
		Name:     "test",
		Machines: []inventory.Machine{{Name: "a"}, {Name: "b"}, {Name: "c"}, {Name: "d"}},
		Kafka: &inventory.Kafka{Brokers: map[string]int32{"a": 1, "b": 2},
			Controllers: &inventory.Controllers{Members: map[string]int32{"b": 3002, "c": 3003}}},
	}, opsconn.Options{Network: networktest.New(t)})
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { s.Close() })
	for _, c := range []struct {
		name                 string
		o                    Options
		brokers, controllers []string
		wantErr              string
	}{
		{"all brokers", Options{}, []string{"a", "b"}, nil, ""},
		{"the controllers too", Options{Controllers: true}, []string{"a", "b"}, []string{"b", "c"}, ""},
		{"only controllers, by id", Options{Only: []string{"3003", "3002"}}, nil, []string{"b", "c"}, ""},
		{"a duplicate id", Options{Only: []string{"3002", "3002"}, Controllers: true}, nil, []string{"b"}, ""},
		{"by machine", Options{Only: []string{"c"}}, nil, []string{"c"}, ""},
		{"a machine with both selects the broker", Options{Only: []string{"b"}}, []string{"b"}, nil, ""},
		{"a machine with both, with --controllers", Options{Only: []string{"b"}, Controllers: true}, []string{"b"}, []string{"b"}, ""},
		{"a broker and a controller", Options{Only: []string{"1", "c"}}, []string{"a"}, []string{"c"}, ""},
		{"a machine with neither", Options{Only: []string{"d"}}, nil, nil, "machine d has no broker and no controller"},
		{"an unknown id", Options{Only: []string{"9"}}, nil, nil, `"9" is not a machine name or a broker or controller id`},
	} {
		t.Run(c.name, func(t *testing.T) {
			got, err := choose(s, c.o)
			if (err == nil) != (c.wantErr == "") || err != nil && !strings.Contains(err.Error(), c.wantErr) {
				t.Fatalf("got %v, want %q", err, c.wantErr)
			}
			if !slices.Equal(got[Kafka], c.brokers) || !slices.Equal(got[Controllers], c.controllers) {
				t.Errorf("got %v, want brokers %v, controllers %v", got, c.brokers, c.controllers)
			}
		})
	}
}

func TestWrite_Golden(t *testing.T) {
	var out strings.Builder
	p := Plan{Cluster: "demo", Resumes: "20260102T030405Z-aaaa", Warnings: []string{"machine d: no route: its lock is not held meanwhile"}, Parts: []Part{{
		Component: Kafka, Unit: "weir-kafka.service", Done: []string{"a"},
		Order: []rollout.Turn{{Machine: "b"}, {Machine: "c", Why: "its broker is the controller"}},
		Gates: rollout.Conditions{Before: "x holds", After: "y holds", Healthy: "z holds", BeforeActions: "do v", FinalActions: "do w"}, Hindrance: errors.New("replicas are being moved: t-0").Error(),
	}, {Component: ZooKeeper, Unit: "weir-zookeeper.service", Done: []string{"a", "b", "c"}, Gates: rollout.Conditions{Healthy: "q holds"}}}}
	if err := Write(&out, p, table.Style{}); err != nil {
		t.Fatal(err)
	}
	golden.Compare(t, "plan.txt", out.String())
	if p.Restarts() != 2 || p.Blocker() != "kafka: replicas are being moved: t-0" {
		t.Errorf("got %d restarts, hindrance %q", p.Restarts(), p.Blocker())
	}
}

func TestChoose_HDFS(t *testing.T) {
	s := clusterOf(t)
	if _, err := choose(s, Options{Component: "hdfs"}); err == nil {
		t.Error("a cluster without HDFS has servers of it")
	}
	for _, server := range []inventory.Server{{Name: "namenode", Machine: "b"}, {Name: "datanode", Machine: "b"}, {Name: "datanode", Machine: "a"}} {
		if s.Cluster.HDFS == nil {
			s.Cluster.HDFS = &inventory.HDFS{}
		}
		s.Cluster.HDFS.Servers = append(s.Cluster.HDFS.Servers, server)
	}
	all, err := choose(s, Options{Component: "hdfs"})
	if err != nil || !slices.Equal(all["datanode"], []string{"a", "b"}) || !slices.Equal(all["namenode"], []string{"b"}) || len(all[Kafka]) > 0 {
		t.Errorf("got %v, %v", all, err)
	}
	if one, err := choose(s, Options{Component: "hdfs", Only: []string{"a"}}); err != nil || len(one["namenode"]) > 0 || len(one["datanode"]) != 1 {
		t.Errorf("of one machine, got %v, %v", one, err)
	}
	if _, err := choose(s, Options{Component: "hdfs", Only: []string{"c"}}); err == nil {
		t.Error("a machine without a server of HDFS is restarted")
	}
}

func TestChoose_Spark(t *testing.T) {
	s := clusterOf(t)
	if _, err := choose(s, Options{Component: "spark"}); err == nil || err.Error() != "the stack file does not declare Spark" {
		t.Errorf("got %v for a cluster without Spark", err)
	}
	s.Cluster.Spark = &inventory.Spark{Master: "b", Workers: []string{"c", "a"}}
	s.Cluster.Jobs = []inventory.Job{{Name: spark.WorkerService, Machine: "b"}}
	all, err := choose(s, Options{Component: "spark"})
	if err != nil || !slices.Equal(all["spark-worker"], []string{"a", "c"}) || !slices.Equal(all["spark-master"], []string{"b"}) || len(all[Kafka]) > 0 {
		t.Errorf("got %v, %v", all, err)
	}
}

func TestChoose_Reboot(t *testing.T) {
	for _, c := range []struct {
		name    string
		only    []string
		want    []string
		wantErr string
	}{
		{"all machines, including those without a broker", nil, []string{"a", "b", "c"}, ""},
		{"one without a broker", []string{"c"}, []string{"c"}, ""},
		{"the same machine by broker id and by name", []string{"7", "b"}, []string{"b"}, ""},
		{"an unknown id", []string{"9"}, nil, `"9" is not a machine name or a broker id`},
	} {
		t.Run(c.name, func(t *testing.T) {
			got, err := choose(clusterOf(t), Options{Reboot: true, Only: c.only})
			if (err == nil) != (c.wantErr == "") || err != nil && !strings.Contains(err.Error(), c.wantErr) {
				t.Fatalf("got %v, want %q", err, c.wantErr)
			}
			if !slices.Equal(got[Machines], c.want) {
				t.Errorf("got %v, want %v", got, c.want)
			}
		})
	}
}

// fixedOrder is a guard with a fixed restart order. The machines in down are marked to go first.
type fixedOrder struct {
	fleet.Restarter
	order, down []string
}

func inOrder(order []string, down ...string) fixedOrder { return fixedOrder{order: order, down: down} }

func (f fixedOrder) Order(_ context.Context, pending []string) (turns []rollout.Turn, err error) {
	for _, m := range f.order {
		if slices.Contains(pending, m) {
			turns = append(turns, rollout.Turn{Machine: m, First: slices.Contains(f.down, m)})
		}
	}
	return turns, nil
}

func TestReboots_FollowsBrokerOrder(t *testing.T) {
	r := reboots{servers: []componentGuard{
		{inOrder([]string{"c", "b", "d"}, "d"), ZooKeeper, []string{"b", "c", "d"}},
		{inOrder([]string{"b", "a"}), Kafka, []string{"a", "b"}},
	}}
	turns, err := r.Order(t.Context(), []string{"a", "b", "c", "d", "e"})
	var got []string
	for _, turn := range turns {
		got = append(got, turn.Machine)
	}
	if want := []string{"d", "e", "c", "b", "a"}; err != nil || !slices.Equal(got, want) {
		t.Errorf("got %v, %v; want %v: one that is down, one without a server, and brokers last", got, err, want)
	}
}

func TestSkipUnneeded(t *testing.T) {
	var p Part
	left, err := p.skipUnneeded([]string{"a", "b", "c"}, map[string]observation{"a": {required: "yes"}, "b": {required: "no"}, "c": {err: errors.New("it boots")}})
	if err != nil || !slices.Equal(left, []string{"a", "c"}) || !slices.Equal(p.Spared, []string{"b"}) {
		t.Errorf("left %v, spared %v; want a, which needs it, and c, which does not answer", left, p.Spared)
	}
	if _, err := new(Part).skipUnneeded([]string{"a"}, map[string]observation{"a": {required: "unknown"}}); err == nil {
		t.Error("a machine that does not tell is spared, or reboots each time")
	}
	var out strings.Builder
	p.Component, p.Done = Machines, []string{"d"}
	if err := Write(&out, Plan{Cluster: "demo", Parts: []Part{p}}, table.Style{}); err != nil {
		t.Fatal(err)
	}
	for _, want := range []string{"machines to reboot\n", "-  d  (already rebooted)", "-  b  (no reboot required)", "nothing left to reboot; use --no-resume to reboot all of them again"} {
		if !strings.Contains(out.String(), want) {
			t.Errorf("the plan lacks %q:\n%s", want, out.String())
		}
	}
}

func TestPlan_Consult(t *testing.T) {
	order := []rollout.Turn{{Machine: "m1"}}
	recovering := procedure.Observe(procedure.Facts{Recovery: "ops quorum recover --lost m2"})
	for name, c := range map[string]struct {
		part    Part
		blocked bool
	}{
		"brokers":            {Part{Component: Kafka, Order: order}, true},
		"controllers":        {Part{Component: Controllers, Order: order}, true},
		"reboot":             {Part{Component: Machines, Order: order}, true},
		"interrupted reboot": {Part{Component: Machines, Order: order, unreachable: []string{"m1"}}, false},
		"nothing to restart": {Part{Component: Kafka}, false},
		"other component":    {Part{Component: "hdfs", Order: order}, false},
	} {
		p := Plan{Parts: []Part{c.part}}
		p.Consult(recovering)
		if got := p.Blocker(); strings.HasSuffix(got, "the quorum recovery has not finished; to resume it, run `ops quorum recover --lost m2`") != c.blocked {
			t.Errorf("%s: got %q, want blocked: %t", name, got, c.blocked)
		}
	}
}
