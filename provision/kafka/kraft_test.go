package kafka_test

import (
	"slices"
	"strings"
	"testing"

	"weir/provision/kafka"
	"weir/provision/kafka/configdef"
	"weir/provision/kafka/kafkatest"
	"weir/provision/machine/properties"
	"weir/testenv/golden"
)

func TestStates_CombinedModeFiles(t *testing.T) {
	for _, version := range []string{"3.9.2", "4.4.0"} {
		states, err := kafka.States(kafkatest.Combined(version))
		if err != nil {
			t.Fatal(err)
		}
		golden.Compare(t, "kraft/"+version+".properties", kafkatest.File(t, states["m2"], "server.properties").Content)
		golden.Compare(t, "kraft/"+version+".service", kafkatest.File(t, states["m2"], kafka.Unit).Content)
	}
	states, err := kafka.States(kafkatest.Combined("4.4.0"))
	if err != nil {
		t.Fatal(err)
	}
	golden.Compare(t, "kraft/log4j2.properties", kafkatest.File(t, states["m2"], "log4j2.properties").Content)
	if got := states["m2"].Requires.Java; got != 17 {
		t.Errorf("Kafka 4.4.0 wants Java %d, want 17", got)
	}
}

// Kafka silently ignores settings that it no longer supports.
func TestStates_WritesOnlyKnownSettings(t *testing.T) {
	for _, version := range []string{"3.9.2", "4.4.0"} {
		states, err := kafka.States(kafkatest.Combined(version))
		if err != nil {
			t.Fatal(err)
		}
		given, err := properties.Parse(kafkatest.File(t, states["m1"], "server.properties").Content)
		if err != nil {
			t.Fatal(err)
		}
		for key := range given {
			if !configdef.Of(version).Defines(configdef.Broker, key) {
				t.Errorf("Kafka %s does not know %s", version, key)
			}
		}
	}
}

func TestStates_RequiresReachableControllerPorts(t *testing.T) {
	states, err := kafka.States(kafkatest.Combined("4.4.0"))
	if err != nil {
		t.Fatal(err)
	}
	want := []string{"192.168.1.2:9092", "192.168.1.2:9093", "192.168.1.3:9092", "192.168.1.3:9093"}
	if got := states["m1"].Requires.Reach; !slices.Equal(got, want) {
		t.Errorf("reach %v, want %v", got, want)
	}
	if got := states["m1"].Services[0].Ports; !slices.Equal(got, []int{9092, 9093}) {
		t.Errorf("ports %v, want 9092 and 9093", got)
	}
}

func TestValidate_Mode(t *testing.T) {
	for _, c := range []struct {
		name   string
		change func(*kafka.Spec)
		path   string
	}{
		{"valid KRaft cluster", func(*kafka.Spec) {}, ""},
		{"invalid mode", func(s *kafka.Spec) { s.Mode = "raft" }, "mode"},
		{"ZooKeeper on Kafka 4", func(s *kafka.Spec) { s.Mode, s.ZooKeeper = kafka.ZooKeeper, []string{"192.168.1.1:2181"} }, "mode"},
		{"KRaft on Kafka 0.8", func(s *kafka.Spec) { s.Version = "0.8.2.1" }, "mode"},
		{"ZooKeeper ensemble on Kafka 4", func(s *kafka.Spec) { s.ZooKeeper = []string{"192.168.1.1:2181"} }, "zooKeeper"},
		{"ZooKeeper chroot", func(s *kafka.Spec) { s.Chroot = "/kafka" }, "chroot"},
		{"client listener on the controller port", func(s *kafka.Spec) {
			s.Listeners = []kafka.Listener{{Name: kafka.Plaintext, Protocol: kafka.Plaintext, Port: 9093}}
		}, "listeners[0].port"},
		{"separate metadata directory", func(s *kafka.Spec) { s.Config = map[string]string{"metadata.log.dir": "/srv/metadata"} }, "config"},
		{"six controllers", func(s *kafka.Spec) {
			for _, n := range []string{"4", "5", "6"} {
				s.Brokers = append(s.Brokers, kafka.Broker{Machine: "m" + n, ID: int32(n[0]), Address: "192.168.1." + n})
			}
			s.Voters = []string{"m1", "m2", "m3", "m4", "m5", "m6"}
		}, "voters"},
	} {
		s := kafkatest.Combined("4.4.0")
		c.change(&s)
		wantProblemAt(t, c.name, s, c.path)
	}
}

// wantProblemAt asserts that the spec fails validation at path, or is valid if path is empty.
func wantProblemAt(t *testing.T, name string, s kafka.Spec, path string) {
	t.Helper()
	var paths []string
	for _, p := range kafka.Validate(s) {
		paths = append(paths, p.Path)
	}
	if got := strings.Join(paths, " "); got != path {
		t.Errorf("%s: problems at %q, want %q", name, got, path)
	}
}
