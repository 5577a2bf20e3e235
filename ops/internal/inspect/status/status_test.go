package status

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"os/exec"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/IBM/sarama"

	"weir/ops/internal/indent"
	"weir/ops/internal/inspect/verify/report"
	"weir/ops/internal/opsconn"
	"weir/ops/internal/topics/topic"
	"weir/ops/internal/ui/table"
	"weir/provision/inventory"
	"weir/provision/kafka/cluster"
	"weir/provision/network/networktest"
	"weir/provision/remote"
	"weir/provision/remote/remotetest"
	"weir/provision/zookeeper"
	"weir/testenv/golden"
)

func article() inventory.Cluster {
	c := inventory.Cluster{
		Name:      "article",
		ZooKeeper: &inventory.ZooKeeper{Members: map[string]int{}, ClientPort: 2181, Unit: "weir-zookeeper.service", DataDir: "/home/fams/zk_data"},
		Kafka: &inventory.Kafka{Version: "3.9.2", Brokers: map[string]int32{}, Port: 9092, Unit: "weir-kafka.service",
			Home: "/opt/weir/kafka/current", DataDir: "/home/fams/kafka-logs"},
		Topics: []inventory.Topic{{Name: "missing-topic", Partitions: 1, ReplicationFactor: 3}, {Name: "user-behavior-topic", Partitions: 3, ReplicationFactor: 3}},
		Jobs: []inventory.Job{{Name: "producer", Kind: "producer", Machine: "node1", Unit: "weir-producer.service",
			Topic: "user-behavior-topic", MetricsAddress: "127.0.0.1:9101"}},
	}
	for i, name := range []string{"node1", "node2", "node3"} {
		address := "192.168.1." + string(rune('1'+i))
		c.Machines = append(c.Machines, inventory.Machine{Name: name, Address: address, Host: remote.Host{Name: name, Address: address}})
		c.ZooKeeper.Members[name], c.Kafka.Brokers[name] = i+1, int32(i)
	}
	return c
}

func TestProbeScript_CoversDeclaredServices(t *testing.T) {
	c := article()
	c.ZooKeeper.DataDir = "/data with a blank/zk"
	script := probeFor(c, "node1").script()
	golden.Compare(t, "probe.sh", script)
	if out, err := exec.Command("sh", "-n", "-c", script).CombinedOutput(); err != nil {
		t.Errorf("the script is no POSIX sh: %v: %s", err, out)
	}
}

func TestMachines_ToleratesUnreachableMachines(t *testing.T) {
	c := article()
	s, err := opsconn.Open(t.Context(), c, opsconn.Options{
		Network: networktest.New(t),
		Connect: func(_ context.Context, h remote.Host) (opsconn.Connection, error) {
			r := remotetest.New(h.Name)
			switch h.Name {
			case "node1":
				return nil, &remote.ConnectError{Machine: "node1", Address: "192.168.1.1:22", Err: errors.New("no route to host")}
			case "node2":
				r.On(remotetest.Any(), remotetest.Stdout(healthyOutput))
			default:
				r.On(remotetest.Any(), remotetest.Exit(1, "sh: cannot fork"))
			}
			return struct {
				*remotetest.Runner
				remote.Dialer
			}{r, nil}, nil
		},
	})
	if err != nil {
		t.Fatal(err)
	}
	defer s.Close()
	got := Machines(t.Context(), s)
	var reachable []bool
	for _, m := range got {
		reachable = append(reachable, m.Reachable)
	}
	if !slices.Equal(reachable, []bool{false, true, false}) {
		t.Fatalf("reachable: got %v, want only node2", reachable)
	}
	if got[0].Error == "" || got[2].Error == "" {
		t.Errorf("a machine that does not answer must say why: %q, %q", got[0].Error, got[2].Error)
	}
	if s := got[0].Services; len(s) != 3 || s[0].State() != "unknown" {
		t.Errorf("node1's services: got %+v, want three unknown ones", s)
	}
}

// metadata returns a metadata response for the article's cluster with broker 2 down.
func metadata() cluster.View {
	id := "T4nY9d0sQZ2"
	m := &sarama.MetadataResponse{ClusterID: &id, ControllerID: 1}
	m.AddBroker("192.168.1.1:9092", 0)
	m.AddBroker("192.168.1.2:9092", 1)
	m.AddBroker("192.168.1.9:9092", 7)
	for p := range int32(3) {
		leader := min(p, 1)
		m.AddTopicPartition("user-behavior-topic", p, leader, []int32{p, (p + 1) % 3, (p + 2) % 3}, []int32{1, 0}, nil, sarama.ErrNoError)
	}
	m.AddTopicPartition("__consumer_offsets", 0, -1, []int32{2}, []int32{2}, nil, sarama.ErrLeaderNotAvailable)
	m.Topics[1].IsInternal = true
	return cluster.ViewOf(m)
}

func kafkaWithoutBroker2() *Kafka {
	brokers := []Broker{
		{ID: 0, Machine: "node1", Address: "192.168.1.1:9092", Controller: -1},
		{ID: 1, Machine: "node2", Address: "192.168.1.2:9092", Controller: -1},
		{ID: 2, Machine: "node3", Address: "192.168.1.3:9092", Controller: -1, Error: "connection refused"},
	}
	brokers[0].Answers, brokers[1].Answers = true, true
	k, _ := kafkaOf("3.9.2", brokers, []cluster.View{metadata(), metadata(), {}}, opsconn.QuorumStatus{})
	return k
}

func TestKafkaOf_ComparesRegisteredWithDeclared(t *testing.T) {
	k := kafkaWithoutBroker2()
	if k.Controller != 1 || k.ClusterID != "T4nY9d0sQZ2" {
		t.Errorf("got controller %d of cluster %q", k.Controller, k.ClusterID)
	}
	if b := k.Brokers[2]; b.Answers || b.Registered {
		t.Errorf("broker 2: got %+v, want neither answering nor registered", b)
	}
	if b := k.Brokers[1]; b.Leads != 2 || b.Follows != 1 || b.InSync != 3 {
		t.Errorf("broker 1: got leads %d, follows %d, in sync %d, want 2, 1, 3", b.Leads, b.Follows, b.InSync)
	}
	if want := []Registered{{7, "192.168.1.9:9092"}}; !slices.Equal(k.Undeclared, want) {
		t.Errorf("strangers: got %v, want %v", k.Undeclared, want)
	}
	if k.Err() != nil {
		t.Errorf("two brokers answered, got %v", k.Err())
	}
}

func TestKafkaOf_NoBrokerResponds(t *testing.T) {
	brokers := []Broker{{ID: 0, Machine: "node1", Error: "refused"}}
	k, view := kafkaOf("3.9.2", brokers, []cluster.View{{}}, opsconn.QuorumStatus{})
	if k.Err() == nil {
		t.Error("no broker answered, and there is no error")
	}
	topics := topicsOf(article().Topics, view, false)
	if len(topics) != 2 || topics[0].Exists || topics[1].Exists {
		t.Errorf("got %+v, want the two declared topics, missing", topics)
	}
}

func TestTopicsOf_MergesDeclaredAndExisting(t *testing.T) {
	topics := topicsOf(article().Topics, metadata(), false)
	var names []string
	for _, topic := range topics {
		names = append(names, topic.Name)
	}
	if !slices.Equal(names, []string{"__consumer_offsets", "missing-topic", "user-behavior-topic"}) {
		t.Fatalf("got topics %v", names)
	}
	if o := topics[0]; o.Leaderless != 1 || o.UnderReplicated != 0 || !o.Internal || o.Declared {
		t.Errorf("offsets topic: got %+v", o)
	}
	if u := topics[2]; u.UnderReplicated != 3 || u.ReplicationFactor != 3 || !slices.Equal(u.Observed[0].Missing(), []int32{2}) {
		t.Errorf("the article's topic: got %+v", u)
	}
}

func TestEnsembleOf_RequiresExactlyOneLeader(t *testing.T) {
	response := func(machine string, id int) zookeeper.ProbeResult {
		return zookeeper.ProbeResult{Member: zookeeper.Member{Machine: machine, ID: id}, Status: zookeeper.Status{Mode: zookeeper.Leader, ID: id}}
	}
	if z := EnsembleOf([]zookeeper.ProbeResult{response("node1", 1)}); z.Leader != "node1" {
		t.Errorf("got leader %q, want node1", z.Leader)
	}
	if z := EnsembleOf([]zookeeper.ProbeResult{response("node1", 1), response("node2", 2)}); z.Leader != "" {
		t.Errorf("got leader %q, want none", z.Leader)
	}
}

// sample returns a status with both healthy and unhealthy entries of each kind.
func sample() Status {
	s := Status{
		Cluster: "article", Taken: time.Date(2026, 1, 2, 3, 4, 5, 0, time.UTC), Seconds: 0.61,
		Kafka: kafkaWithoutBroker2(), Topics: topicsOf(article().Topics, metadata(), false),
	}
	ensemble := EnsembleOf([]zookeeper.ProbeResult{
		{Member: zookeeper.Member{Machine: "node1", ID: 1}, Status: zookeeper.Status{Mode: zookeeper.Leader, Version: "3.8.4", ID: 1, Connections: 4}},
		{Member: zookeeper.Member{Machine: "node2", ID: 2}, Status: zookeeper.Status{Mode: zookeeper.Follower, Version: "3.8.4", ID: 2, Connections: 2}},
		{Member: zookeeper.Member{Machine: "node3", ID: 3}, Err: &zookeeper.NotServingError{Response: "This ZooKeeper instance is not currently serving requests"}},
	})
	node2 := Machine{Name: "node2", Address: "192.168.1.2", Reachable: true}
	if err := testProbe.parse(recorded(healthyOutput), &node2); err != nil {
		panic(err)
	}
	s.ZooKeeper = &ensemble
	gib := int64(1 << 30)
	usage := diskUsage{disks: map[int32]topic.Disk{
		0: {Partitions: map[topic.Partition]topic.Replica{{Topic: "t"}: {Bytes: 2 * gib}, {Topic: "t", ID: 1}: {Bytes: gib}}, Dirs: []topic.Dir{{TotalBytes: 4 * gib}, {TotalBytes: 8 * gib}}},
		1: {Partitions: map[topic.Partition]topic.Replica{{Topic: "t"}: {Bytes: 2 * gib}}, Dirs: []topic.Dir{{TotalBytes: -1}}}, // brokers before Kafka 3.3 do not report capacity
	}, days: map[string]float64{"node1": 11.7, "node2": 365}}
	for i := range s.Kafka.Brokers {
		s.Kafka.Brokers[i].fillDiskUsage(usage)
	}
	s.Machines = []Machine{node2, {Name: "node3", Address: "192.168.1.3", Error: "no route\nto \x1b[31mhost", Services: []Service{{Component: "kafka", Unit: "weir-kafka.service"}}}}
	s.Jobs = []Job{
		{Name: "producer", Kind: "producer", Machine: "node2",
			Service: Service{Component: "producer", Unit: "weir-producer.service", Known: true, Load: "loaded", Active: "active", Sub: "running", PID: 9, SinceSeconds: 7300},
			Metrics: opsconn.Metrics{"weir_producer_messages_acknowledged_total": 1234567, "weir_producer_last_acknowledgement_timestamp_seconds": 1.7e9}},
		{Name: "popularity", Kind: "popularity", Machine: "node3", Service: Service{Component: "popularity", Unit: "weir-popularity.service"}, Error: "no route to host"},
	}
	s.Away = s.unavailable()
	s.SetHealth(report.Report{Cluster: s.Cluster, Checks: []report.Result{
		{Name: "machines", Outcome: report.Failed, Findings: []report.Finding{{Machine: "node3", Found: "no route to host", Expected: "a response over SSH"}}},
	}})
	return s
}

func TestSetHealth_UnhealthyIfAnythingIsMissing(t *testing.T) {
	s := Status{Away: []string{"job producer on node1"}}
	if s.SetHealth(report.Report{Healthy: true}); s.Health.State != report.Unhealthy {
		t.Errorf("got %+v", s.Health)
	}
}

func TestWriteTable_Golden(t *testing.T) {
	var out bytes.Buffer
	if err := WriteTable(&out, sample(), table.Style{}); err != nil {
		t.Fatal(err)
	}
	golden.Compare(t, "table.txt", out.String())
}

func TestStatus_JSONIsStable(t *testing.T) {
	var out bytes.Buffer
	if err := indent.JSON(&out, sample()); err != nil {
		t.Fatal(err)
	}
	golden.Compare(t, "status.json", out.String())
}

func TestUnavailable_ListsFailedComponents(t *testing.T) {
	running := Service{Component: "kafka", Unit: "weir-kafka.service", Known: true, Load: "loaded", Active: "active", Sub: "running", PID: 1}
	healthy := func() Status {
		return Status{
			Machines:  []Machine{{Name: "node1", Reachable: true, Services: []Service{running}}},
			ZooKeeper: &ZooKeeper{Members: []Member{{Machine: "node1", ID: 1, Mode: zookeeper.Leader}}},
			Kafka:     &Kafka{Brokers: []Broker{{ID: 0, Machine: "node1", Answers: true, Registered: true}}},
			Topics:    []Topic{{Name: "t", Declared: true, Exists: true, UnderReplicated: 1}, {Name: "by-hand", Exists: true}},
			Jobs:      []Job{{Name: "producer", Machine: "node1", Service: running}},
		}
	}
	for _, c := range []struct {
		name string
		lose func(*Status)
		want []string
	}{
		{"healthy", func(*Status) {}, []string{}},
		{"unreachable machine", func(s *Status) {
			s.Machines[0] = Machine{Name: "node1", Error: "no route", Services: []Service{{Unit: "weir-kafka.service"}}}
		}, []string{"machine node1"}},
		{"missing unit", func(s *Status) {
			s.Machines[0].Services[0] = Service{Unit: "weir-kafka.service", Known: true, Load: "not-found"}
		},
			[]string{"weir-kafka.service on node1"}},
		{"crash-looping unit that is currently running", func(s *Status) {
			s.Machines[0].Services[0].Restarts, s.Machines[0].Services[0].Age = 53, 6*time.Second
		}, []string{"weir-kafka.service on node1 (exited and was restarted 53 times, most recently 6s ago)"}},
		{"optional unit", func(s *Status) {
			s.Machines[0].Services[0] = Service{Unit: "weir-node-exporter.service", Known: true, Load: "loaded", Active: "inactive", Optional: true}
		}, []string{"weir-node-exporter.service on node1"}},
		{"unreachable ZooKeeper server", func(s *Status) { s.ZooKeeper.Members[0].Error = "refused" }, []string{"ZooKeeper member 1 on node1"}},
		{"unresponsive broker", func(s *Status) { s.Kafka.Brokers[0].Answers = false }, []string{"broker 0 on node1"}},
		{"unregistered broker", func(s *Status) { s.Kafka.Brokers[0].Registered = false }, []string{"broker 0 on node1"}},
		{"missing topic", func(s *Status) { s.Topics[0].Exists = false }, []string{"topic t"}},
		{"unresponsive job", func(s *Status) { s.Jobs[0].Error = "refused" }, []string{"job producer on node1"}},
	} {
		t.Run(c.name, func(t *testing.T) {
			s := healthy()
			c.lose(&s)
			if got := s.unavailable(); !slices.Equal(got, c.want) {
				t.Errorf("away: got %q, want %q", got, c.want)
			}
		})
	}
}

func TestTopicBlock_StateUnknownWhenBrokersAreDown(t *testing.T) {
	s := Status{Kafka: &Kafka{Brokers: []Broker{{ID: 0, Machine: "a"}}}, Topics: []Topic{{Name: "clicks", Declared: true}}}
	for answers, want := range map[bool]string{false: "unknown: no broker responded", true: "declared, missing"} {
		s.Kafka.Brokers[0].Answers = answers
		var out strings.Builder
		if _, err := topicBlock(s, table.Style{}).WriteTo(&out); err != nil {
			t.Fatal(err)
		}
		if missing := slices.Contains(s.unavailable(), "topic clicks"); !strings.Contains(out.String(), want) || missing != answers {
			t.Errorf("a broker answers %t: got %q, named as missing: %t", answers, out.String(), missing)
		}
	}
}

func TestTopicBlock_FlagsUnresponsiveLeader(t *testing.T) {
	s := Status{
		Kafka:  &Kafka{Brokers: []Broker{{ID: 0, Answers: true}, {ID: 1}}},
		Topics: []Topic{{Name: "clicks", Exists: true, Partitions: []Partition{{ID: 0, Leader: 0}, {ID: 1, Leader: 1}}}},
	}
	var out strings.Builder
	if _, err := topicBlock(s, table.Style{}).WriteTo(&out); err != nil {
		t.Fatal(err)
	}
	if text := out.String(); !strings.Contains(text, "1 with an unresponsive leader") || strings.Contains(text, "in sync") {
		t.Errorf("got\n%s", text)
	}
}

func TestMarkNeedsAllReplicas(t *testing.T) {
	c := article()
	c.Kafka.MinInsyncReplicas = 2
	marked := func() (names []string) {
		for _, topic := range markNeedsAllReplicas(c, topicsOf(c.Topics, metadata(), false)) {
			if topic.NeedsAllReplicas {
				names = append(names, topic.Name)
			}
		}
		return names
	}
	if got := marked(); len(got) > 0 {
		t.Errorf("each can miss one replica: got %q", got)
	}
	c.Topics[1].Config = map[string]string{"min.insync.replicas": "3"}
	if got := marked(); !slices.Equal(got, []string{"user-behavior-topic"}) {
		t.Errorf("got %q, want the topic that needs all three", got)
	}
	shown := &strings.Builder{}
	if err := WriteTable(shown, Status{Kafka: &Kafka{}, Topics: markNeedsAllReplicas(c, topicsOf(c.Topics, metadata(), false))}, table.Style{}); err != nil || !strings.Contains(shown.String(), "rejects acks=all writes if a broker is down") {
		t.Errorf("got %s, %v", shown, err)
	}
}

func TestTopicBlock_CollapsesManyTopics(t *testing.T) {
	s := Status{Kafka: &Kafka{}}
	for i := range 1000 {
		topic := Topic{Name: fmt.Sprintf("t%d", i), Exists: true, Declared: true, Partitions: []Partition{{}, {ID: 1}}, NeedsAllReplicas: i >= 990}
		if i == 500 {
			topic.Leaderless = 1
		}
		s.Topics = append(s.Topics, topic)
	}
	var out strings.Builder
	if _, err := topicBlock(s, table.Style{}).WriteTo(&out); err != nil {
		t.Fatal(err)
	}
	lines := strings.Split(strings.TrimSpace(out.String()), "\n")
	for i, want := range [][]string{{"TOPIC"}, {"t500", "1 without a leader"}, {"t990, t991, t992 and 7 more", "20", "rejects acks=all writes if a broker is down"}, {"989 topics", "1978", "in sync"}} {
		if len(lines) != 4 || slices.ContainsFunc(want, func(w string) bool { return !strings.Contains(lines[i], w) }) {
			t.Fatalf("got\n%s\nwant 4 lines, line %d with %q", out.String(), i, want)
		}
	}
}

func TestMachineBlock_SaysUnreachableOnce(t *testing.T) {
	err := &remote.ConnectError{Machine: "a", Address: "a:22", Err: &remote.UnreachableError{Err: remote.ErrNoNetwork}}
	var out strings.Builder
	if _, err := machineBlock(Status{Machines: []Machine{{Name: "a", Error: err.Error()}}}, table.Style{}).WriteTo(&out); err != nil {
		t.Fatal(err)
	}
	if strings.Count(out.String(), "unreachable") != 1 || !strings.Contains(out.String(), remote.ErrNoNetwork.Error()) {
		t.Errorf("got\n%s", &out)
	}
}
