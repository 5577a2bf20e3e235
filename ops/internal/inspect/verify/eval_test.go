package verify

import (
	"errors"
	"slices"
	"strings"
	"syscall"
	"testing"
	"time"

	"weir/ops/internal/exit"
	"weir/ops/internal/inspect/status"
	"weir/ops/internal/inspect/verify/report"
	"weir/ops/internal/ui/table"
	"weir/provision/inventory"
	"weir/provision/kafka/client/adminapi"
	"weir/provision/kafka/cluster"
	"weir/provision/zookeeper"
)

// observed holds the observed state of the article's cluster.
type observed struct {
	states []status.Machine
	zk     *status.ZooKeeper
	kafka  *status.Kafka
}

func healthy() observed {
	o := observed{kafka: &status.Kafka{Version: "3.9.2", ClusterID: "id", Controller: 1}}
	var responses []zookeeper.ProbeResult
	for i, m := range article().Machines {
		o.states = append(o.states, status.Machine{
			Name: m.Name, MyID: string(rune('1' + i)), ClusterID: "id", BrokerID: string(rune('0' + i)),
			Ports: map[int]bool{2181: true, 9092: true}, Files: 1 << 20, Maps: 65530,
			Services: []status.Service{running("zookeeper", "weir-zookeeper.service"), running("kafka", "weir-kafka.service")},
		})
		o.kafka.Brokers = append(o.kafka.Brokers, status.Broker{
			ID: int32(i), Machine: m.Name, Address: m.Address + ":9092", Advertised: m.Address + ":9092",
			Answers: true, Registered: true, ClusterID: "id", Controller: 1,
		})
		mode := zookeeper.Follower
		if i == 2 {
			mode = zookeeper.Leader
		}
		responses = append(responses, zookeeper.ProbeResult{
			Member: zookeeper.Member{Machine: m.Name, ID: i + 1, Address: m.Address},
			Status: zookeeper.Status{Mode: mode, ID: i + 1, Membership: []string{
				"server.1=192.168.1.1:2888:3888:participant", "server.2=192.168.1.2:2888:3888:participant", "server.3=192.168.1.3:2888:3888:participant",
			}},
		})
	}
	o.zk = ensemble(responses)
	return o
}

// evaluate returns the findings of the read-only checks.
func (o observed) eval(c inventory.Cluster) (f []report.Finding) {
	for _, s := range o.states {
		f = append(f, evalMachine(c, s)...)
	}
	if o.zk != nil {
		f = append(f, evalEnsemble(c, *o.zk)...)
		f = append(f, evalMyIDs(c, o.states)...)
	}
	checked := &checker{cluster: c}
	for _, s := range o.states {
		for _, u := range s.Services {
			if u.Process != nil {
				f = append(f, checked.evalLimits(s, u)...)
			}
		}
		for _, d := range s.Disks {
			f = append(f, checked.evalDisk(s.Name, d)...)
		}
	}
	return slices.Concat(f, evalBrokers(c, *o.kafka, checked.unfinished), evalIdentity(c, *o.kafka, o.states), evalVersions(c, o.states), checked.evalAdvertised(*o.kafka))
}

func running(component, name string) status.Service {
	u := status.Service{
		Known: true, Component: component, Unit: name, Load: "loaded", Active: "active", Sub: "running", Result: "success", Enabled: "enabled", PID: 7,
		Process: &status.Process{State: "S", User: 999, Limit: openFiles[component], Files: 200, Maps: 300},
	}
	if component == inventory.KafkaService {
		u.KafkaVersion = "3.9.2"
	}
	return u
}

func ensemble(responses []zookeeper.ProbeResult) *status.ZooKeeper {
	z := status.EnsembleOf(responses)
	return &z
}

func TestEval_HealthyCluster(t *testing.T) {
	if got := healthy().eval(article()); len(got) != 0 {
		t.Errorf("got %+v", got)
	}
}

// Each fault must be attributed to the machine on which it occurs.
func TestEval_BlamesCorrectMachine(t *testing.T) {
	setDisk := func(o *observed, d status.Disk) {
		d.Path, d.Component, d.Writable, d.User, d.Owner, d.Mode = "/home/fams/kafka-logs", inventory.KafkaService, true, 999, 999, 0o755
		o.states[2].Disks = []status.Disk{d}
	}
	tests := []struct {
		name    string
		damage  func(o *observed)
		machine string
		found   string
		next    string
	}{
		{"unreachable machine", func(o *observed) {
			o.states[1] = status.Machine{Name: "node2", Err: errors.New("no route to host")}
		}, "node2", "no route to host", "ssh fams@192.168.1.2"},
		{"failed unit", func(o *observed) {
			u := &o.states[0].Services[1]
			u.Active, u.Sub, u.Result, u.PID, u.Process = "failed", "failed", "oom-kill", 0, nil
		}, "node1", "weir-kafka.service is failed (failed, oom-kill)", "journalctl -u weir-kafka.service"},
		{"missing unit", func(o *observed) {
			u := &o.states[0].Services[0]
			u.Load, u.Active, u.Sub, u.Enabled, u.PID, u.Process = "not-found", "inactive", "dead", "", 0, nil
		}, "node1", "weir-zookeeper.service is not-found", "ops repair"},
		{"undeclared job", func(o *observed) { o.states[1].Jobs = []string{"weir-job-clicks.service"} },
			"node2", "weir-job-clicks.service is installed but not declared in the stack file", "systemctl disable --now weir-job-clicks.service"},
		{"disabled unit", func(o *observed) { o.states[2].Services[1].Enabled = "disabled" },
			"node3", "weir-kafka.service is disabled", "ops repair"},
		{"process stopped by a signal", func(o *observed) { o.states[1].Services[0].Process.State = "T" },
			"node2", "process 7 is frozen because it was stopped by a signal", "systemctl kill"},
		{"frozen control group", func(o *observed) { o.states[1].Services[0].CgroupFrozen = true }, "node2", "process 7 is frozen", "systemctl thaw"},
		{"server not listening", func(o *observed) { delete(o.states[1].Ports, 9092) },
			"node2", "is running but not listening on port 9092", "weir-kafka.service"},
		{"manually changed myid", func(o *observed) { o.states[2].MyID = "1" },
			"node3", `/home/fams/zk_data/myid contains "1"`, "ops repair"},
		{"missing myid", func(o *observed) { o.states[2].MyID = "" },
			"node3", `myid contains ""`, "ops repair"},
		{"ZooKeeper server not serving requests", func(o *observed) {
			a := o.zk.Responses()
			a[0].Err = &zookeeper.NotServingError{Response: "This ZooKeeper instance is not currently serving requests"}
			o.zk = ensemble(a)
		}, "node1", "not serving requests", "weir-zookeeper.service"},
		{"stopped ZooKeeper server", func(o *observed) {
			a := o.zk.Responses()
			a[0].Err = syscall.ECONNREFUSED
			o.zk = ensemble(a)
		}, "node1", "not listening", "weir-zookeeper.service"},
		{"ensemble without a leader", func(o *observed) {
			a := o.zk.Responses()
			a[2].Status.Mode = zookeeper.Follower
			o.zk = ensemble(a)
		}, "node1, node2, node3", "0 leaders", "ops status"},
		{"ZooKeeper server with the wrong id", func(o *observed) {
			a := o.zk.Responses()
			a[1].Status.ID = 3
			o.zk = ensemble(a)
		}, "node2", "id 3", "weir-zookeeper.service"},
		{"only the first server has a different ensemble", func(o *observed) {
			a := o.zk.Responses()
			a[0].Status.Membership = []string{"server.1=192.168.1.1:2888:3888:participant", "server.3=192.168.1.3:2888:3888"}
			o.zk = ensemble(a)
		}, "node1", "1=192.168.1.1 3=192.168.1.3", "ops repair"},
		{"broker down", func(o *observed) {
			o.kafka.Brokers[2].Answers, o.kafka.Brokers[2].Registered, o.kafka.Brokers[2].Error = false, false, "connection refused"
		}, "node3", "broker 2 did not respond at 192.168.1.3:9092: connection refused", "journalctl -u weir-kafka.service"},
		{"unregistered broker", func(o *observed) { o.kafka.Brokers[0].Registered = false },
			"node1", "broker 0 responds but is not registered", "ops roll --only node1"},
		{"broker from another cluster", func(o *observed) { o.kafka.Brokers[0].ClusterID = "other" },
			"node1", `broker 0 belongs to cluster "other"`, "weir-kafka.service"},
		{"broker reports a different controller", func(o *observed) { o.kafka.Brokers[2].Controller = 0 },
			"node3", "broker 2 reports broker 0 as the controller", "weir-kafka.service"},
		{"undeclared broker", func(o *observed) {
			o.kafka.Undeclared = []status.Registered{{ID: 9, Address: "192.168.1.9:9092"}}
		}, "192.168.1.9:9092", "broker 9 is registered but not declared", "ops preview"},
		{"no controller", func(o *observed) {
			o.kafka.Controller = -1
			for i := range o.kafka.Brokers {
				o.kafka.Brokers[i].Controller = -1
			}
		}, "node1, node2, node3", "the controller is broker -1", "ops status"},
		{"data from another cluster", func(o *observed) { o.states[1].ClusterID = "theirs" },
			"node2", `meta.properties belongs to cluster "theirs"`, "weir-kafka.service"},
		{"data from another broker", func(o *observed) { o.states[1].BrokerID = "2" },
			"node2", "meta.properties belongs to broker 2", "weir-kafka.service"},
		{"broker with a different version", func(o *observed) { o.states[0].Services[1].KafkaVersion = "3.8.0" },
			"node1", "is running Kafka 3.8.0", "`ops preview`; if it shows no pending upgrade, correct kafka.version"},
		{"undeclared advertised address", func(o *observed) { o.kafka.Brokers[1].Advertised = "10.9.9.9:9092" },
			"node2", "broker 1 advertises 10.9.9.9:9092", "ops preview"},
		{"lowered open file limit", func(o *observed) { o.states[0].Services[1].Process.Limit = 1024 },
			"node1", "weir-kafka.service has an open file limit of 1024", "systemctl cat"},
		{"process near its open file limit", func(o *observed) { o.states[0].Services[0].Process.Files = 16000 },
			"node1", "uses 16000 of 16384 file descriptors", "weir-zookeeper.service"},
		{"process near vm.max_map_count", func(o *observed) { o.states[2].Services[1].Process.Maps = 60000 },
			"node3", "uses 60000 of 65530 memory maps", "max_map_count"},
		{"disk too small", func(o *observed) { setDisk(o, status.Disk{TotalBytes: 200 << 20, FreeBytes: 150 << 20}) },
			"node3", "/home/fams/kafka-logs has 150 MiB free of 200 MiB", "df -h"},
		{"disk nearly full", func(o *observed) { setDisk(o, status.Disk{TotalBytes: 100 << 30, FreeBytes: 9 << 30}) },
			"node3", "9.0 GiB free of 100.0 GiB", "df -h"},
		{"disk low on inodes", func(o *observed) {
			setDisk(o, status.Disk{TotalBytes: 100 << 30, FreeBytes: 50 << 30, Inodes: 1000, FreeInodes: 10})
		},
			"node3", "10 of 1000 inodes free", "df -h"},
		{"read-only disk", func(o *observed) {
			setDisk(o, status.Disk{TotalBytes: 100 << 30, FreeBytes: 50 << 30})
			o.states[2].Disks[0].Writable = false
		}, "node3", "/home/fams/kafka-logs is read-only", "df -h"},
		{"directory with the wrong owner", func(o *observed) {
			setDisk(o, status.Disk{TotalBytes: 100 << 30, FreeBytes: 50 << 30})
			o.states[2].Disks[0].Owner = 0
		}, "node3", "/home/fams/kafka-logs is owned by uid 0", "df -h"},
	}
	for _, tt := range tests {
		t.Run(tt.name, func(t *testing.T) {
			o := healthy()
			tt.damage(&o)
			got := o.eval(article())
			if len(got) != 1 {
				t.Fatalf("got %d findings, want 1: %+v", len(got), got)
			}
			f := got[0]
			if f.Machine != tt.machine || !strings.Contains(f.Found, tt.found) || !strings.Contains(f.Next, tt.next) || f.Expected == "" {
				t.Errorf("got %+v\nwant machine %q, found %q, next %q, and something expected", f, tt.machine, tt.found, tt.next)
			}
		})
	}
}

func TestEval_NoFalsePositives(t *testing.T) {
	tests := []struct {
		name   string
		change func(o *observed)
	}{
		{"a container whose engine allows fewer open files", func(o *observed) {
			o.states[0].Files, o.states[0].Services[0].Process.Limit, o.states[0].Services[1].Process.Limit = 4096, 4096, 4096
		}},
		{"large disk with less than 10% free", func(o *observed) {
			o.states[0].Disks = []status.Disk{{TotalBytes: 10 << 40, FreeBytes: 60 << 30, Writable: true, User: -1}}
		}},
		{"a ZooKeeper server that does not report its ensemble", func(o *observed) {
			a := o.zk.Responses()
			a[1].Status.Membership = nil
			o.zk = ensemble(a)
		}},
	}
	for _, tt := range tests {
		o := healthy()
		tt.change(&o)
		if got := o.eval(article()); len(got) != 0 {
			t.Errorf("%s: got %+v", tt.name, got)
		}
	}
}

func TestEvalBrokers_AllowsAnyControllerWithoutZooKeeper(t *testing.T) {
	c, o := article(), healthy()
	c.ZooKeeper, o.zk = nil, nil
	for i := range o.states {
		o.states[i].Services = o.states[i].Services[1:]
	}
	o.kafka.Brokers[0].Controller = 2
	if got := o.eval(c); len(got) != 0 {
		t.Errorf("got %+v", got)
	}
}

// topicOf returns a topic with three partitions on brokers 0, 1, 2, all in sync.
func topicOf(name string) status.Topic {
	t := status.Topic{Name: name, Exists: true, Declared: name == "user-behavior-topic", ReplicationFactor: 3}
	for p := range int32(3) {
		t.Observed = append(t.Observed, cluster.Partition{
			Topic: name, ID: p, Leader: p, Replicas: []int32{p, (p + 1) % 3, (p + 2) % 3}, ISR: []int32{0, 1, 2},
		})
	}
	return t
}

func TestEvalPartitions(t *testing.T) {
	tests := []struct {
		name    string
		damage  func(topics []status.Topic)
		machine string
		found   string
	}{
		{"healthy", func([]status.Topic) {}, "", ""},
		{"a broker out of sync, in internal topics too", func(ts []status.Topic) {
			for i := range ts {
				for p := range ts[i].Observed {
					ts[i].Observed[p].ISR = []int32{0, 1}
				}
			}
		}, "node3", "broker 2 is not in the ISR for 6 partitions (user-behavior-topic-0, user-behavior-topic-1, user-behavior-topic-2, __consumer_offsets-0, __consumer_offsets-1, ...)"},
		{"a broker that is offline", func(ts []status.Topic) {
			ts[0].Observed[0].ISR, ts[0].Observed[0].OfflineReplicas = []int32{0, 1}, []int32{2}
		}, "node3", "broker 2 is offline for partition user-behavior-topic-0"},
		{"a partition without a leader", func(ts []status.Topic) { ts[1].Observed[2].Leader, ts[1].Observed[2].ISR = -1, []int32{2, 0, 1} },
			"node3, node1, node2", "partition __consumer_offsets-2 has no leader"},
		{"an internal topic with too few replicas", func(ts []status.Topic) {
			ts[1].ReplicationFactor = 1
			for p := range ts[1].Observed {
				ts[1].Observed[p].Replicas, ts[1].Observed[p].ISR = []int32{0}, []int32{0}
			}
			ts[1].Name = "__transaction_state"
		}, "node1, node2, node3", "internal topic __transaction_state has replication factor 1"},
	}
	for _, tt := range tests {
		t.Run(tt.name, func(t *testing.T) {
			topics := []status.Topic{topicOf("user-behavior-topic"), topicOf("__consumer_offsets")}
			topics[1].Internal = true
			tt.damage(topics)
			c := article()
			wantFinding(t, slices.Concat(evalReplicas(c, topics, nil, ""), evalMinISR(c, topics, settings{}), evalInternal(c, topics)), tt.machine, tt.found)
		})
	}
}

// Kafka does not report weir's own topic as internal.
func TestEvalInternal_ClientCertificates(t *testing.T) {
	topics := []status.Topic{topicOf("clicks"), topicOf("__weir_client_certificates")}
	wantFinding(t, evalInternal(article(), topics), "", "")
	topics[0].ReplicationFactor, topics[1].ReplicationFactor = 1, 1
	got := evalInternal(article(), topics)
	if want := "`ops topic reassign __weir_client_certificates --replication-factor 3`"; len(got) != 1 || got[0].Next != want {
		t.Errorf("got %+v, want one finding with the hint %s", got, want)
	}
}

// If the controllers have lost their quorum, brokers keep reporting leaders that are down.
func TestEvalUnresponsiveLeaders(t *testing.T) {
	k := status.Kafka{Brokers: []status.Broker{{ID: 0, Machine: "node1", Answers: true}, {ID: 2, Machine: "node3"}}}
	wantFinding(t, evalUnresponsiveLeaders(article(), k, []status.Topic{topicOf("clicks")}), "node3", "broker 2 is not responding but is the leader for partition clicks-2")
	k.Brokers[1].Answers = true
	wantFinding(t, evalUnresponsiveLeaders(article(), k, []status.Topic{topicOf("clicks")}), "", "")
}

func TestEvalRacks_ReportsSingleRackPartition(t *testing.T) {
	for _, c := range []struct{ name, racks, machine, found string }{
		{"no racks", "---", "", ""},
		{"one rack", "aaa", "", ""},
		{"each partition is in two racks", "aba", "", ""},
		{"one partition is in a single rack", "aab", "node1, node2, node3", "all replicas of partition t-0 are in a single rack"},
	} {
		t.Run(c.name, func(t *testing.T) {
			k := healthy().kafka
			for i, rack := range c.racks {
				k.Brokers[i].Rack = strings.Trim(string(rack), "-")
			}
			topic := status.Topic{Name: "t", Exists: true, Observed: []cluster.Partition{{Topic: "t", Replicas: []int32{0, 1}}, {ID: 1, Replicas: []int32{1, 2}}, {ID: 2, Replicas: []int32{0}}}}
			wantFinding(t, evalRacks(article(), *k, []status.Topic{topic}), c.machine, c.found)
		})
	}
}

func TestEvalMinISR_BlamesMissingReplicas(t *testing.T) {
	topics := []status.Topic{topicOf("user-behavior-topic")}
	topics[0].Observed[1].ISR = []int32{1}
	s := settings{topics: map[string]topicSettings{"user-behavior-topic": {effective: map[string]string{minISRSetting: "2"}}}}
	wantFinding(t, evalMinISR(article(), topics, s), "node1, node3", "acks=all writes to partition user-behavior-topic-1 are rejected")
}

// If min.insync.replicas exceeds the replication factor, old Kafka versions reject writes, while current
// versions cap it at the replication factor.
func TestEvalMinISR_AboveReplicationFactor(t *testing.T) {
	topics := []status.Topic{topicOf("user-behavior-topic")}
	s := settings{topics: map[string]topicSettings{"user-behavior-topic": {effective: map[string]string{minISRSetting: "4"}}}}
	c := article()
	wantFinding(t, evalMinISR(c, topics, s), "", "")
	c.Kafka.Version = "0.8.2.1"
	wantFinding(t, evalMinISR(c, topics, s), "node1, node2, node3", "user-behavior-topic-2) are rejected")
}

func TestNeedsAllWarnings(t *testing.T) {
	topics := []status.Topic{topicOf("user-behavior-topic"), topicOf("__consumer_offsets"), topicOf("meant"), topicOf(cluster.ReceiptPrefix + "x")}
	s := settings{topics: map[string]topicSettings{}}
	for _, topic := range topics {
		s.topics[topic.Name] = topicSettings{effective: map[string]string{minISRSetting: "2"}}
	}
	c := article()
	if _, got := needsAllWarnings(c, topics, s); len(got) > 0 {
		t.Errorf("each can miss one replica: got %q", got)
	}
	for i := range topics {
		s.topics[topics[i].Name] = topicSettings{effective: map[string]string{minISRSetting: "3"}}
	}
	c.Topics = append(c.Topics, inventory.Topic{Name: "meant", NeedsAllReplicas: true})
	_, got := needsAllWarnings(c, topics, s)
	if len(got) != 2 || !strings.HasPrefix(got[0], "topic user-behavior-topic requires every replica to be in sync for acks=all writes (it has 3 replicas)") || !strings.HasPrefix(got[1], "topic __consumer_offsets") {
		t.Errorf("got %q, want the declared topic and that of offsets", got)
	}
	found := report.Report{Cluster: "test", Healthy: true, Checks: []report.Result{{Name: "partitions", Outcome: report.OK, Warnings: got}}}
	var shown strings.Builder
	if err := report.WriteTable(&shown, found, table.Style{}); err != nil || !strings.Contains(shown.String(), "warning: topic user-behavior-topic requires every replica") || found.ExitCode() != exit.OK {
		t.Errorf("got %s, %v, exit code %d; want the warnings, and a healthy cluster", &shown, err, found.ExitCode())
	}
}

// wantFinding asserts that there is exactly one matching finding, or none if found is empty.
func wantFinding(t *testing.T, got []report.Finding, machine, found string) {
	t.Helper()
	switch {
	case found == "" && len(got) > 0:
		t.Errorf("got %+v, want nothing", got)
	case found != "" && (len(got) != 1 || got[0].Machine != machine || !strings.Contains(got[0].Found, found) || got[0].Next == "" || got[0].Expected == ""):
		t.Errorf("got %+v\nwant one finding on %q that says %q", got, machine, found)
	}
}

func TestEvalTopics(t *testing.T) {
	tests := []struct {
		name    string
		damage  func(topics []status.Topic, s *settings)
		machine string
		found   string
	}{
		{"healthy", func([]status.Topic, *settings) {}, "", ""},
		{"a declared topic is missing", func(ts []status.Topic, _ *settings) {
			ts[0] = status.Topic{Name: "user-behavior-topic", Declared: true}
		}, "node1, node2, node3", "topic user-behavior-topic does not exist"},
		{"too many partitions", func(ts []status.Topic, _ *settings) {
			ts[0].Observed = append(ts[0].Observed, cluster.Partition{ID: 3, Replicas: []int32{0, 1, 2}, ISR: []int32{0, 1, 2}})
		}, "node1, node2, node3", "user-behavior-topic has 4 partitions"},
		{"too few replicas", func(ts []status.Topic, _ *settings) {
			ts[0].Observed[1].Replicas, ts[0].Observed[1].ISR = []int32{1, 2}, []int32{1, 2}
		}, "node1, node2, node3", "partition user-behavior-topic-1 has 2 replicas"},
		{"too many replicas", func(ts []status.Topic, _ *settings) {
			ts[0].Observed[1].Replicas = append(ts[0].Observed[1].Replicas, 3)
		}, "node1, node2, node3", "partition user-behavior-topic-1 has 4 replicas"},
		{"old and new replicas during a reassignment", func(ts []status.Topic, s *settings) {
			ts[0].Observed[1].Replicas, s.moving["user-behavior-topic"] = append(ts[0].Observed[1].Replicas, 3), []int32{1}
		}, "", ""},
		{"undeclared config", func(_ []status.Topic, s *settings) {
			s.topics["user-behavior-topic"].overrides["retention.ms"] = "1000"
		}, "node1, node2, node3", "retention.ms=1000"},
		{"unclean elections allowed on the brokers", func(_ []status.Topic, s *settings) {
			s.topics["user-behavior-topic"].effective[uncleanSetting] = "true"
		}, "node1, node2, node3", "unclean.leader.election.enable=true"},
		{"changed broker default for min.insync.replicas", func(_ []status.Topic, s *settings) {
			s.topics["user-behavior-topic"].effective[minISRSetting] = "1"
		}, "node1, node2, node3", "min.insync.replicas=1"},
		{"non-preferred leader", func(ts []status.Topic, _ *settings) { ts[0].Observed[1].Leader = 0 },
			"node2", "broker 1 is the preferred leader but not the current leader for partition user-behavior-topic-1"},
		{"broker is never the preferred leader", func(ts []status.Topic, _ *settings) {
			ts[0].Observed[1].Leader, ts[0].Observed[1].Replicas = 0, []int32{0, 1, 2}
		}, "node2", "broker 1 is not the preferred leader for any partition of user-behavior-topic"},
		{"leftover topic throttle", func(_ []status.Topic, s *settings) {
			s.topics["other"] = topicSettings{effective: map[string]string{adminapi.TopicThrottles[0]: "0:1"}}
		}, "node1, node2, node3", "topic other has a leftover throttle: leader.replication.throttled.replicas=0:1"},
		{"leftover broker throttle", func(_ []status.Topic, s *settings) {
			s.throttled["node3"] = []string{"leader.replication.throttled.rate=1000"}
		}, "node3", "broker 2 has a leftover throttle: leader.replication.throttled.rate=1000"},
		{"several leftover throttles", func(_ []status.Topic, s *settings) {
			s.throttled["node2"] = []string{"leader.replication.throttled.rate=1", "follower.replication.throttled.rate=1"}
			s.throttled["node3"] = s.throttled["node2"]
		}, "node2", "4 throttle settings remain in total"},
		{"throttle during a reassignment", func(_ []status.Topic, s *settings) {
			s.throttled["node3"] = []string{"leader.replication.throttled.rate=1000"}
			s.moving["user-behavior-topic"] = []int32{1}
		}, "", ""},
		{"throttle when reassignments are unknown", func(_ []status.Topic, s *settings) {
			s.throttled["node3"] = []string{"leader.replication.throttled.rate=1000"}
			s.moving = nil
		}, "", ""},
	}
	for _, tt := range tests {
		t.Run(tt.name, func(t *testing.T) {
			s := settings{throttled: map[string][]string{}, moving: map[string][]int32{}, topics: map[string]topicSettings{
				"user-behavior-topic": {overrides: map[string]string{}, effective: map[string]string{minISRSetting: "2", uncleanSetting: "false"}},
			}}
			topics := []status.Topic{topicOf("user-behavior-topic"), topicOf("__consumer_offsets")}
			tt.damage(topics, &s)
			c := article()
			c.Kafka.MinInsyncReplicas = 2
			wantFinding(t, evalTopics(c, topics, s), tt.machine, tt.found)
		})
	}
}

func TestEvalThrottles_IsNotRetried(t *testing.T) {
	s := settings{throttled: map[string][]string{"node3": {"leader.replication.throttled.rate=1000"}}, moving: map[string][]int32{}}
	if got := evalThrottles(article(), s); len(got) != 1 || !got[0].Persistent {
		t.Errorf("got %+v, want one persistent finding", got)
	}
}

func TestEvalClocks_ComparesWithMedian(t *testing.T) {
	at := func(machine, name string, skew, uncertainty time.Duration) clockSample {
		return clockSample{machine, name, status.Offset{Min: skew - uncertainty, Max: skew + uncertainty, Known: true}}
	}
	const ms = time.Millisecond
	tests := []struct {
		name           string
		all            []clockSample
		machine, found string
	}{
		{"all agree", []clockSample{at("node1", "its clock", 0, ms), at("node2", "its clock", 20*ms, ms), at("node3", "its clock", -30*ms, ms)}, "", ""},
		{"one is ahead", []clockSample{at("node1", "its clock", 0, ms), at("node2", "the clock of broker 1", time.Minute, ms), at("node3", "its clock", 0, ms)},
			"node2", "the clock of broker 1 is 1m0s ahead of the other clocks"},
		{"this host's clock is wrong", []clockSample{at("node1", "its clock", time.Hour, ms), at("node2", "its clock", time.Hour, ms), at("node3", "its clock", time.Hour, ms)}, "", ""},
		{"one responds slowly", []clockSample{at("node1", "its clock", 0, ms), at("node2", "its clock", 2*time.Second, 2*time.Second), at("node3", "its clock", 0, ms)}, "", ""},
	}
	for _, tt := range tests {
		t.Run(tt.name, func(t *testing.T) {
			got, _ := (&checker{cluster: article()}).evalClocks(tt.all)
			wantFinding(t, got, tt.machine, tt.found)
		})
	}
}

func TestEvalOffsets(t *testing.T) {
	records := []storedRecord{{5, "a"}, {6, "b"}}
	tests := []struct {
		name  string
		p     partitionProbe
		found string
	}{
		{"as sent", partitionProbe{from: 5, to: 7, records: records}, ""},
		{"a record missing", partitionProbe{from: 5, to: 8, records: records}, "advanced from offset 5 to 8 but has 2 records"},
		{"a gap", partitionProbe{from: 5, to: 7, records: []storedRecord{{5, "a"}, {9, "b"}}}, "returned offset 9 instead of 6"},
		{"not written", partitionProbe{err: errors.New("no leader")}, "no leader"},
	}
	for _, tt := range tests {
		tt.p.leader = 1
		wantFinding(t, (&checker{cluster: article()}).evalOffsets(tt.p), "node2", tt.found)
	}
	if got := difference([]storedRecord{{5, "a"}, {6, "x"}}, records); !strings.Contains(got, `expected "b" at offset 6, got "x" at offset 6`) {
		t.Errorf("got %q", got)
	}
	if got := difference(records[:1], records); got != "got 1 records, expected 2" {
		t.Errorf("got %q", got)
	}
}

func TestEvalCommit_BlamesCoordinator(t *testing.T) {
	c := &checker{cluster: article()}
	wantFinding(t, c.evalCommit(commitResult{group: "g", coordinator: 2, committed: 7, fetched: 7}), "", "")
	wantFinding(t, c.evalCommit(commitResult{group: "g", coordinator: 2, committed: 7, fetched: 6}), "node3", "committed offset 7 but fetched offset 6")
	wantFinding(t, c.evalCommit(commitResult{group: "g", coordinator: -1, err: errors.New("no coordinator")}), "node1, node2, node3", "no coordinator")
}

func TestGroupNames_OnePerCoordinator(t *testing.T) {
	offsets := status.Topic{Name: offsetsTopic, Exists: true}
	for p := range int32(50) {
		offsets.Observed = append(offsets.Observed, cluster.Partition{ID: p, Leader: p % 3})
	}
	c := &checker{cluster: article(), run: "1700000000-abc"}
	names := c.groupNames([]status.Topic{offsets})
	leaders := map[int32]bool{}
	for _, name := range names {
		leaders[offsets.Observed[groupPartition(name, 50)].Leader] = true
	}
	if len(names) != 3 || len(leaders) != 3 {
		t.Errorf("got %q for brokers %v, want a group for each of 3", names, leaders)
	}
	if got := c.groupNames(nil); len(got) != 1 {
		t.Errorf("without the topic: got %q, want one group", got)
	}
}

// The expected hashes come from Java. "polygenelubricants" hashes to the minimum int32.
func TestGroupPartition_MatchesKafka(t *testing.T) {
	for group, want := range map[string]int{"": 0, "a": 97 % 50, "hello": 99162322 % 50, "polygenelubricants": 0} {
		if got := groupPartition(group, 50); got != want {
			t.Errorf("group %q: got %d, want %d", group, got, want)
		}
	}
}

func TestEvalJob(t *testing.T) {
	c := article()
	u := running("producer", "weir-producer.service")
	u.Active, u.Sub, u.PID, u.Process = "inactive", "dead", 0, nil
	states := []status.Machine{{Name: "node1", Services: []status.Service{u}}}
	wantFinding(t, evalJob(c, c.Jobs[0], states), "node1", "job producer is stopped")
	states[0].Services[0] = running("producer", "weir-producer.service")
	wantFinding(t, evalJob(c, c.Jobs[0], states), "", "")
	states[0] = status.Machine{Name: "node1", Err: errors.New("no route to host")}
	wantFinding(t, evalJob(c, c.Jobs[0], states), "node1", "cannot inspect job producer: no route to host")
}

func TestEvalProbe_BlamesLeader(t *testing.T) {
	c := &checker{cluster: article()}
	lost := newTally(probeMessages)
	for seq := range probeMessages - 1 {
		lost.add(seq)
	}
	tests := []struct {
		name string
		p    partitionProbe
		want string
	}{
		{"a message lost", partitionProbe{partition: 1, leader: 1, tally: lost, acked: latencies{time.Millisecond}}, "1 lost"},
		{"not acknowledged", partitionProbe{partition: 1, leader: 1, tally: newTally(probeMessages), err: errors.New("not enough in-sync replicas")}, "not enough in-sync replicas"},
	}
	for _, tt := range tests {
		got := c.evalProbe(tt.p)
		if len(got) != 1 || got[0].Machine != "node2" || !strings.Contains(got[0].Found, tt.want) {
			t.Errorf("%s: got %+v, want a finding on node2 that says %q", tt.name, got, tt.want)
		}
	}
}

func TestIdleBrokers_SuggestsElectionOnlyInISR(t *testing.T) {
	c := &checker{cluster: article()}
	for next, electable := range map[string][]int32{report.Doctor: nil, "`ops topic elect weir-verify`": {2}} {
		got := c.idleBrokers(probeTopic{leaders: map[int32]int32{0: 0, 1: 1, 2: 0}, replicas: map[int32][]int32{2: {2, 0}}, electable: electable})
		if len(got) != 1 || got[0].Machine != "node3" || !strings.Contains(got[0].Found, "broker 2 is not the leader for any partition") || got[0].Next != next {
			t.Errorf("got %+v, want broker 2 and %s", got, next)
		}
	}
}

func TestRecreateHint_RestoresCoveredTopicFirst(t *testing.T) {
	c := inventory.Cluster{Backups: []inventory.Backup{{Name: "other", Topics: []string{"log", "o.*"}, Exclude: []string{"orders"}}, {Name: "main", Topics: []string{"orders.*"}}}}
	if got := recreateHint(c, "orders"); !strings.Contains(got, "`ops backup restore main --topic orders` before you run `ops repair`") {
		t.Errorf("covered topic: got %q", got)
	}
	if got := recreateHint(c, "logins"); got != report.Repair {
		t.Errorf("other topic: got %q", got)
	}
}

func TestEvalRestarts_DetectsCrashLoop(t *testing.T) {
	c := article()
	u := running("exporter", "weir-job-exporter.service")
	eval := func(restarts int, since time.Duration) []report.Finding {
		u.Restarts, u.Age = restarts, since
		return evalRestarts(c, status.Machine{Name: "node1", Services: []status.Service{u}})
	}
	wantFinding(t, eval(53, 6*time.Second), "node1", "weir-job-exporter.service exited and was restarted 53 times, most recently 6s ago")
	wantFinding(t, eval(53, time.Hour), "", "")
	if f := eval(0, 3*time.Second); len(f) != 1 || f[0].Found != "" {
		t.Errorf("just started: got %+v, want that it is looked at again", f)
	}
	u.Active, u.Sub = "activating", "auto-restart"
	wantFinding(t, eval(0, 0), "node1", "weir-job-exporter.service exited and is waiting to be restarted")
}

func TestRunningVersions(t *testing.T) {
	o := healthy()
	o.states[1].Services[1].KafkaVersion = "4.4.0"
	if got := runningVersions(o.states); got != "3.9.2 and 4.4.0" {
		t.Errorf("got %q, want the versions that run", got)
	}
}

func TestEvalLeaders_AcceptsKafkasPlacementOnUnevenRacks(t *testing.T) {
	topic := status.Topic{Name: "t"}
	for id, leader := range []int32{0, 1, 0} {
		topic.Observed = append(topic.Observed, cluster.Partition{ID: int32(id), Leader: leader, Replicas: []int32{leader, 2}})
	}
	for racks, want := range map[string]int{"abb": 0, "abc": 1, "aaa": 1} {
		var k status.Kafka
		for _, rack := range racks {
			k.Brokers = append(k.Brokers, status.Broker{Rack: string(rack)})
		}
		if got := evalLeaders(article(), topic, hasUnevenRacks(k)); len(got) != want {
			t.Errorf("racks %s: got %+v, want %d findings", racks, got, want)
		}
	}
}
