package kafka_test

import (
	"fmt"
	"path"
	"slices"
	"strings"
	"testing"

	"weir/provision/kafka"
	"weir/provision/kafka/configdef"
	"weir/provision/kafka/kafkatest"
	"weir/provision/machine"
	"weir/provision/machine/process"
	"weir/provision/machine/properties"
	"weir/testenv/golden"
)

func TestStates_DedicatedControllerFiles(t *testing.T) {
	states, err := kafka.States(kafkatest.Dedicated())
	if err != nil {
		t.Fatal(err)
	}
	for _, c := range []struct{ machine, file string }{{"m1", "server.properties"}, {"m4", "controller.properties"}, {"m4", kafka.ControllerUnit}} {
		text := kafkatest.File(t, states[c.machine], c.file).Content
		golden.Compare(t, "separate/"+c.file, text)
		if given, err := properties.Parse(text); err == nil && path.Ext(c.file) == ".properties" {
			for key := range given {
				if !configdef.Of("4.4.0").Defines(configdef.Broker, key) {
					t.Errorf("%s: Kafka does not know %s", c.file, key)
				}
			}
		}
	}
}

func TestStates_ServicesMatchMachineRoles(t *testing.T) {
	states, err := kafka.States(kafkatest.Dedicated())
	if err != nil {
		t.Fatal(err)
	}
	for name, want := range map[string][]string{"m1": {kafka.Unit, kafka.ControllerUnit}, "m2": {kafka.Unit}, "m4": {kafka.ControllerUnit}} {
		s := states[name]
		var got []string
		for _, v := range s.Services {
			got = append(got, v.Unit)
			home := map[string]string{kafka.Unit: "/var/lib/weir/kafka", kafka.ControllerUnit: "/var/lib/weir/kafka-controller"}[v.Unit]
			if !slices.Equal(v.Needs, []string{home + "/meta.properties"}) {
				t.Errorf("%s on %s needs %v, want what its directory %s has once it is formatted", v.Unit, name, v.Needs, home)
			}
		}
		if !slices.Equal(got, want) {
			t.Errorf("%s runs %v, want %v", name, got, want)
		}
		if err := s.Validate(); err != nil {
			t.Errorf("%s: the state cannot be applied: %v", name, err)
		}
		if s.Requires.Java != 17 || s.Requires.Heap == 0 || len(s.Requires.Reach) == 0 {
			t.Errorf("%s requires %+v, want Java 17, a heap, and ways to the others", name, s.Requires)
		}
	}
}

func TestValidate_DedicatedControllers(t *testing.T) {
	for _, c := range []struct {
		name   string
		change func(*kafka.Spec)
		wants  string // substring of the expected problem; "" if the spec is valid
	}{
		{"valid", func(*kafka.Spec) {}, ""},
		{"seven brokers", func(s *kafka.Spec) {
			for i := int32(10); i < 14; i++ {
				s.Brokers = append(s.Brokers, kafka.Broker{Machine: fmt.Sprint("b", i), ID: i, Address: fmt.Sprint("192.168.2.", i)})
			}
		}, ""},
		{"id used by a broker", func(s *kafka.Spec) { s.Controllers[1].ID = 7 }, "controllers[1].id: invalid node id 7: already used by the broker on m3"},
		{"id used by another controller", func(s *kafka.Spec) { s.Controllers[1].ID = 3001 }, "controllers[1].id: invalid node id 3001: already used by the controller on m1"},
		{"duplicate machine", func(s *kafka.Spec) { s.Controllers[1].Machine = "m1" }, "controllers[1].machine"},
		{"with ZooKeeper", func(s *kafka.Spec) {
			s.Version, s.Mode, s.ZooKeeper = "3.9.2", kafka.ZooKeeper, kafkatest.Spec().ZooKeeper
		}, "controllers: dedicated controllers require KRaft"},
		{"directory inside a log directory", func(s *kafka.Spec) { s.ControllerDataDir = "/var/lib/weir/kafka/metadata" }, "overlaps with"},
		{"configuration directory", func(s *kafka.Spec) { s.ControllerDataDir = "/etc/weir/kafka" }, "overlaps with"},
		{"invalid heap", func(s *kafka.Spec) { s.ControllerHeap = "lots" }, "controllerHeap"},
		{"heap too small", func(s *kafka.Spec) { s.ControllerHeap = "36m" }, "controllerHeap: 36m is too small: a Kafka 4.4.0 controller needs at least 37m; use 192m or more"},
		{"static quorum lists different nodes", func(s *kafka.Spec) {
			s.Config = map[string]string{kafka.VotersKey: "3001@192.168.1.1:9093,3002@192.168.1.4:9093"}
		}, "lists nodes 3001, 3002, but the controllers are 3001, 3002, 3003"},
		{"heap set without dedicated controllers", func(s *kafka.Spec) { s.Controllers, s.ControllerHeap = nil, "1g" }, "controllerHeap: applies only to dedicated controllers"},
		{"during a migration from ZooKeeper", func(s *kafka.Spec) { s.Version, s.ZooKeeper = "3.9.2", kafkatest.Spec().ZooKeeper }, "controllers: dedicated controllers are not supported during a migration from ZooKeeper"},
	} {
		t.Run(c.name, func(t *testing.T) {
			s := kafkatest.Dedicated()
			c.change(&s)
			problems := kafka.Validate(s)
			if (len(problems) == 0) != (c.wants == "") || len(problems) > 0 && !strings.Contains(problems.Err().Error(), c.wants) {
				t.Errorf("got %v, want %q", problems, c.wants)
			}
		})
	}
}

// adopted3 returns the spec of an existing cluster with three dedicated controllers that is being adopted.
func adopted3() kafka.Spec {
	s := kafkatest.Dedicated()
	s.Adopt, s.ControllerDataDir, s.ControllerHeap = true, "/srv/kraft", "1g"
	s.Config = map[string]string{kafka.VotersKey: "3001@192.168.1.1:9093,3002@192.168.1.4:9093,3003@192.168.1.5:9093"}
	return s
}

func TestStates_AdoptsExistingControllers(t *testing.T) {
	states, err := kafka.States(adopted3())
	if err != nil {
		t.Fatal(err)
	}
	both := states["m1"]
	controller, broker := both.Services[1].Takeover, both.Services[0].Takeover
	if controller == nil || broker == nil || controller.Data != "/srv/kraft" || broker.Data != "/var/lib/weir/kafka" {
		t.Errorf("they take over %+v and %+v, want each the one with its data", controller, broker)
	}
	existing := process.Java{PID: 7, Main: kafka.Main, Args: []string{"/k/controller.properties"}, Config: "process.roles=controller\nlog.dirs=/srv/kraft/\n"}
	if moves := machine.Moves(both, machine.Observed{Servers: []process.Java{existing}}); len(moves) > 0 {
		t.Errorf("what runs by hand is refused: %+v", moves)
	}
	text := kafkatest.File(t, both, "controller.properties").Content
	if !strings.Contains(text, "log.dirs=/srv/kraft\n") || !strings.Contains(text, kafka.VotersKey+"=3001@") || strings.Contains(text, kafka.BootstrapControllersKey) {
		t.Errorf("got\n%s\nwant the directory and the list that there are", text)
	}
	if unit := kafkatest.File(t, both, kafka.ControllerUnit).Content; !strings.Contains(unit, "-Xmx1g") {
		t.Errorf("got\n%s\nwant a heap of 1g", unit)
	}
	if s, _, ok := kafka.ReadController(map[string]string{
		machine.UnitDir + "/" + kafka.ControllerUnit: kafkatest.File(t, both, kafka.ControllerUnit).Content, "/etc/weir/kafka/controller.properties": text,
	}); !ok || s.ControllerDataDir != "/srv/kraft" || s.ControllerHeap != "1g" {
		t.Errorf("read back: got %+v", s)
	}
}

// Package roles decides whether the roles may change, because that depends on the running cluster.
func TestStates_RolesAreNotFixed(t *testing.T) {
	combined, dedicated := kafkatest.Combined("4.4.0").WithDefaults(), kafkatest.Dedicated().WithDefaults()
	for _, specs := range [][2]kafka.Spec{{combined, dedicated}, {dedicated, combined}} {
		is, want := specs[0], specs[1]
		there := kafkatest.File(t, is.StateIn(is.Phase(), is.Brokers[1]), "server.properties")
		o := machine.Observed{
			Manifests: map[string]machine.Manifest{kafka.Component: {}},
			Files:     map[string]machine.ObservedFile{there.Path: {Content: there.Content, Known: true}},
		}
		moves := machine.Moves(want.StateIn(want.Phase(), want.Brokers[1]), o)
		if slices.ContainsFunc(moves, func(m machine.Move) bool { return m.Setting == "process.roles" }) {
			t.Errorf("got %v, want that the roles can change", moves)
		}
	}
}
