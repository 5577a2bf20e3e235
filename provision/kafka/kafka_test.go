package kafka_test

import (
	"reflect"
	"slices"
	"strings"
	"testing"
	"time"

	"weir/provision/kafka"
	"weir/provision/kafka/kafkatest"
	"weir/provision/machine"
	"weir/provision/machine/layout"
	"weir/testenv/golden"
)

func TestGeneratedFiles(t *testing.T) {
	states, err := kafka.States(kafkatest.Spec())
	if err != nil {
		t.Fatal(err)
	}
	for _, name := range []string{"server.properties", "producer.properties", "consumer.properties", "log4j.properties", kafka.Unit} {
		golden.Compare(t, name, kafkatest.File(t, states["m2"], name).Content)
	}
	golden.Compare(t, "without-zookeeper-beside.service", kafkatest.File(t, states["m3"], kafka.Unit).Content)
}

func TestStates_Kafka08UsesLegacySettingNames(t *testing.T) {
	s := kafkatest.Spec()
	s.Version = "0.8.2.1"
	s.Layout = layout.Layout{User: "fams", Home: "/home/fams", DataDir: "/home/fams/kafka-logs"}
	states, err := kafka.States(s)
	if err != nil {
		t.Fatal(err)
	}
	for _, name := range []string{"server.properties", "producer.properties", "consumer.properties"} {
		golden.Compare(t, "0.8.2.1/"+name, kafkatest.File(t, states["m1"], name).Content)
	}
}

func TestStates_SingleBrokerBehindNAT(t *testing.T) {
	s := kafkatest.Spec()
	s.Brokers = []kafka.Broker{{Machine: "only", ID: 42, Address: "kafka.example.org", Bind: "0.0.0.0"}}
	s.Chroot = "/weir"
	s.Listeners = []kafka.Listener{{Name: "INSIDE", Protocol: kafka.Plaintext, Port: 9093}, {Name: "CLIENT", Protocol: kafka.Plaintext, Port: 9092}}
	s.Config = map[string]string{"log.retention.hours": "24", "message.max.bytes": "4194304"}
	states, err := kafka.States(s)
	if err != nil {
		t.Fatal(err)
	}
	golden.Compare(t, "one-broker.properties", kafkatest.File(t, states["only"], "server.properties").Content)
}

func TestStates_ValidAndDeterministic(t *testing.T) {
	first, err := kafka.States(kafkatest.Spec())
	if err != nil {
		t.Fatal(err)
	}
	second, _ := kafka.States(kafkatest.Spec())
	if !reflect.DeepEqual(first, second) {
		t.Error("the same spec gave two different results")
	}
	for name, s := range first {
		if err := s.Validate(); err != nil {
			t.Errorf("machine %s: %v", name, err)
		}
	}
}

func TestStates_RequiresReachableZooKeeperAndPeers(t *testing.T) {
	states, err := kafka.States(kafkatest.Spec())
	if err != nil {
		t.Fatal(err)
	}
	want := []string{"192.168.1.1:2181", "192.168.1.2:2181", "192.168.1.3:2181", "192.168.1.2:9092", "192.168.1.3:9092"}
	if got := states["m1"].Requires.Reach; !slices.Equal(got, want) {
		t.Errorf("reach %v, want %v", got, want)
	}
}

func TestStates_ClientConfigChangeDoesNotRestartBroker(t *testing.T) {
	states, err := kafka.States(kafkatest.Spec())
	if err != nil {
		t.Fatal(err)
	}
	for _, path := range states["m1"].Services[0].Watches {
		if strings.HasSuffix(path, "producer.properties") || strings.HasSuffix(path, "consumer.properties") {
			t.Errorf("the broker restarts with %s", path)
		}
	}
}

func TestValidate_ReportsProblemPaths(t *testing.T) {
	for _, test := range []struct {
		name   string
		change func(*kafka.Spec)
		paths  []string
	}{
		{"the article's cluster is valid", func(*kafka.Spec) {}, nil},
		{"no brokers", func(s *kafka.Spec) { s.Brokers = nil }, []string{"brokers"}},
		{"an unknown version", func(s *kafka.Spec) { s.Version = "3.9" }, []string{"version"}},
		{"duplicate id", func(s *kafka.Spec) { s.Brokers[2].ID = 0 }, []string{"brokers[2].id"}},
		{"a negative id", func(s *kafka.Spec) { s.Brokers[2].ID = -1 }, []string{"brokers[2].id"}},
		{"duplicate address", func(s *kafka.Spec) { s.Brokers[1].Address = "192.168.1.1" }, []string{"brokers[1].address"}},
		{"wildcard address", func(s *kafka.Spec) { s.Brokers[1].Address = "0.0.0.0" }, []string{"brokers[1].address"}},
		{"two brokers on a machine", func(s *kafka.Spec) { s.Brokers[1].Machine = "m1" }, []string{"brokers[1].machine"}},
		{"newline in bind", func(s *kafka.Spec) { s.Brokers[1].Bind = "x\ny" }, []string{"brokers[1].bind"}},
		{"rack on only one broker", func(s *kafka.Spec) { s.Brokers[1].Rack = "a" }, []string{"brokers[0].rack", "brokers[2].rack"}},
		{"newline in a rack", func(s *kafka.Spec) { s.Brokers[0].Rack, s.Brokers[1].Rack, s.Brokers[2].Rack = "a", "a\nb", "b" }, []string{"brokers[1].rack"}},
		{"racks unsupported by the version", func(s *kafka.Spec) {
			s.Version, s.Brokers = "0.8.2.1", s.Brokers[:1]
			s.Brokers[0].Rack = "a"
		}, []string{"brokers"}},
		{"rack also set in config", func(s *kafka.Spec) {
			s.Brokers, s.Config = s.Brokers[:1], map[string]string{"broker.rack": "b"}
			s.Brokers[0].Rack = "a"
		}, []string{"config"}},
		{"nested log directories", func(s *kafka.Spec) { s.Layout = s.Layout.On("/disk1/kafka", "/disk1/kafka/more") }, []string{"layout.moreDataDirs[0]"}},
		{"no ZooKeeper", func(s *kafka.Spec) { s.ZooKeeper = nil }, []string{"zooKeeper"}},
		{"a ZooKeeper without port", func(s *kafka.Spec) { s.ZooKeeper[1] = "192.168.1.2" }, []string{"zooKeeper[1]"}},
		{"a chroot without slash", func(s *kafka.Spec) { s.Chroot = "kafka" }, []string{"chroot"}},
		{"TLS listener", func(s *kafka.Spec) { s.Listeners = []kafka.Listener{{Name: "TLS", Protocol: "SSL", Port: 9093}} }, []string{"listeners[0].protocol"}},
		{"duplicate listeners", func(s *kafka.Spec) {
			s.Listeners = []kafka.Listener{{Name: "A", Protocol: kafka.Plaintext, Port: 9092}, {Name: "A", Protocol: kafka.Plaintext, Port: 9092}}
		}, []string{"listeners[1].name", "listeners[1].port"}},
		{"two listeners on Kafka 0.8", func(s *kafka.Spec) {
			s.Version, s.Listeners = "0.8.2.1", []kafka.Listener{{Name: "A", Protocol: kafka.Plaintext, Port: 9092}, {Name: "B", Protocol: kafka.Plaintext, Port: 9093}}
		}, []string{"listeners"}},
		{"a heap without unit", func(s *kafka.Spec) { s.Heap = "1" }, []string{"heap"}},
		{"heap no larger than the log cleaner's buffer", func(s *kafka.Spec) { s.Heap = "128m" }, []string{"heap"}},
		{"heap just below the minimum", func(s *kafka.Spec) { s.Heap = "145m" }, []string{"heap"}},
		{"the smallest heap", func(s *kafka.Spec) { s.Heap = "150m" }, nil},
		{"rebuild throttle without a unit", func(s *kafka.Spec) { s.RebuildThrottle = "80" }, []string{"rebuildThrottle"}},
		{"rebuild throttle of zero", func(s *kafka.Spec) { s.RebuildThrottle = "0MiB/s" }, []string{"rebuildThrottle"}},
		{"healthy period in milliseconds", func(s *kafka.Spec) { s.MinHealthySeconds = 300000 }, []string{"minHealthySeconds"}},
		{"negative hook timeout", func(s *kafka.Spec) { s.HookTimeoutSeconds = -1 }, []string{"hookTimeoutSeconds"}},
		{"blank hook", func(s *kafka.Spec) { s.AfterRestart = " " }, []string{"afterRestart"}},
		{"negative restart limit", func(s *kafka.Spec) { s.MaxConcurrentRestarts = -1 }, []string{"maxConcurrentRestarts"}},
		{"open file limit below the default", func(s *kafka.Spec) { s.OpenFiles = 65536 }, []string{"openFiles"}},
		{"shutdown timeout in minutes", func(s *kafka.Spec) { s.ShutdownTimeoutSeconds = 10 }, []string{"shutdownTimeoutSeconds"}},
		{"old generation too small", func(s *kafka.Spec) { s.Heap, s.JVMOptions = "180m", "-XX:+UseSerialGC" }, []string{"heap"}},
		{"a small heap with smaller buffers", func(s *kafka.Spec) {
			s.Heap, s.Config = "128m", map[string]string{"log.cleaner.dedupe.buffer.size": "4194304"}
		}, nil},
		{"a small heap without a log cleaner", func(s *kafka.Spec) { s.Heap, s.Version = "64m", "0.8.2.1" }, nil},
		{"settings that have a dedicated field", func(s *kafka.Spec) {
			s.Config = map[string]string{"zookeeper.contact": "x", "controller.quorum.voters": "x", "message.max.bytes": "1"}
		}, []string{`config["controller.quorum.voters"]`, `config["zookeeper.contact"]`}},
	} {
		s := kafkatest.Spec()
		test.change(&s)
		var paths []string
		for _, p := range kafka.Validate(s) {
			paths = append(paths, p.Path)
		}
		if !reflect.DeepEqual(paths, test.paths) {
			t.Errorf("%s: problems at %v, want %v", test.name, paths, test.paths)
		}
	}
}

func TestSpec_PlaintextClusterIsOpen(t *testing.T) {
	if !kafkatest.Spec().Open() {
		t.Error("a plaintext cluster is not called open")
	}
}

func TestStates_AdoptsBrokersOnlyWhenDeclared(t *testing.T) {
	for _, adopt := range []bool{false, true} {
		s := kafkatest.Spec()
		s.Adopt, s.Layout.DataDir = adopt, "/home/fams/kafka-logs"
		states, err := kafka.States(s)
		if err != nil {
			t.Fatal(err)
		}
		got := states["m1"].Services[0].Takeover
		if (got != nil) != adopt || adopt && (got.Data != "/home/fams/kafka-logs" || got.Main != kafka.Main || got.Timeout != 180*time.Second) {
			t.Errorf("adopt %v: got %+v", adopt, got)
		}
	}
}

func TestStates_BracketsIPv6Addresses(t *testing.T) {
	s := kafkatest.Spec()
	for i, address := range []string{"fd00::11", "fd00::12", "::1"} {
		s.Brokers[i].Address = address
	}
	s.ZooKeeper = []string{"[fd00::11]:2181", "[::1]:2181"}
	states, err := kafka.States(s)
	if err != nil {
		t.Fatal(err)
	}
	content := kafkatest.File(t, states[s.Brokers[2].Machine], "server.properties").Content
	for _, line := range []string{"[::1]:9092", "[fd00::11]:2181,[::1]:2181"} {
		if !strings.Contains(content, line) {
			t.Errorf("server.properties lacks %s:\n%s", line, content)
		}
	}
	if got := s.WithDefaults().Bootstrap(); got[0] != "[fd00::11]:9092" {
		t.Errorf("got bootstrap servers %v", got)
	}
	s.Brokers[0].Address, s.ZooKeeper[0] = "[fd00::11]", "fd00::11:2181"
	if problems := kafka.Validate(s); len(problems) != 2 {
		t.Errorf("got %v, want brackets of an address refused, and an address with its port that has none", problems)
	}
}

func TestStates_RacksAndJBOD(t *testing.T) {
	s := kafkatest.Spec()
	for i, rack := range []string{"a", "b", "a"} {
		s.Brokers[i].Rack = rack
	}
	s.Layout = s.Layout.On("/disk1/kafka", "/disk2/kafka")
	states, err := kafka.States(s)
	if err != nil {
		t.Fatal(err)
	}
	if text := kafkatest.File(t, states["m2"], "server.properties").Content; !strings.Contains(text, "\nlog.dirs=/disk1/kafka,/disk2/kafka\n") || !strings.Contains(text, "\nbroker.rack=b\n") {
		t.Errorf("no second disk, or no rack, in\n%s", text)
	}
	if text := kafkatest.File(t, states["m2"], kafka.Unit).Content; !strings.Contains(text, "\nReadWritePaths=/disk1/kafka /disk2/kafka ") {
		t.Errorf("the second disk is read-only to the broker:\n%s", text)
	}
	data := 0
	for _, d := range states["m2"].Directories {
		if d.Data {
			data++
		}
	}
	if got := states["m2"].Requires; data != 2 || len(got.Logs) != 2 || len(got.Space) != 3 {
		t.Errorf("%d directories of data, and %+v asked of the machine; want both disks", data, got)
	}
}

func TestStates_RejectsIncompatibleVersionChange(t *testing.T) {
	states, err := kafka.States(kafkatest.Spec())
	if err != nil {
		t.Fatal(err)
	}
	s := states["m1"]
	is := machine.Observed{
		Manifests: map[string]machine.Manifest{kafka.Component: {}},
		Links:     map[string]string{s.Releases[0].Link(): machine.ReleaseDir + "/kafka-0.8.2.1-abababababab"},
	}
	moves := machine.Moves(s, is)
	if len(moves) != 1 || moves[0].Key != "kafka.version" || moves[0].From != "0.8.2.1" {
		t.Errorf("got %+v, want the version refused", moves)
	}
}
