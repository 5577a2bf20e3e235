package kafka_test

import (
	"reflect"
	"testing"

	"weir/provision/kafka"
	"weir/provision/machine"
	"weir/provision/machine/jvm"
	"weir/provision/machine/layout"
)

// readable returns a spec that can be fully reconstructed from its generated files.
func readable(change func(*kafka.Spec)) kafka.Spec {
	s := kafka.Spec{
		Cluster: "prod", Version: kafka.DefaultVersion, ZooKeeper: []string{"10.0.0.1:2181", "10.0.0.2:2181"},
		Brokers: []kafka.Broker{{Machine: "a", ID: 4, Address: "10.0.0.1"}, {Machine: "b", ID: 7, Address: "fd00::2"}, {Machine: "c", ID: 0, Address: "c.example"}},
		Service: jvm.Service{Release: machine.Release{Name: kafka.ReleaseName, Version: kafka.DefaultVersion, Digest: machine.Digest("x"), Root: "/opt/weir/kafka"}, Config: map[string]string{}},
	}
	if change != nil {
		change(&s)
	}
	return s.WithDefaults()
}

func textsOf(s machine.State) map[string]string {
	texts := map[string]string{}
	for _, f := range s.Files {
		texts[f.Path] = f.Content
	}
	return texts
}

func TestRead_RoundTrip(t *testing.T) {
	for name, change := range map[string]func(*kafka.Spec){
		"with all defaults": nil,
		"with custom values": func(s *kafka.Spec) {
			s.Chroot, s.Heap, s.JVMOptions = "/a/b", "700m", "-XX:+UseSerialGC -XX:TieredStopAtLevel=1"
			s.Listeners = []kafka.Listener{{Name: kafka.Plaintext, Protocol: kafka.Plaintext, Port: 9192}}
			s.ShutdownTimeoutSeconds, s.OpenFiles, s.StartWaitSeconds = 900, 500_000, -1
			s.Layout = layout.Layout{User: "broker", ConfigDir: "/srv/conf/kafka", DataDir: "/srv/kafka"}
			for i := range s.Brokers {
				s.Brokers[i].Bind = "0.0.0.0"
			}
		},
		"with custom settings, including a default value": func(s *kafka.Spec) {
			s.Config = map[string]string{"log.retention.hours": "168", "num.partitions": "7", "num.io.threads": "16", "odd": " a=b\\\n#"}
		},
		"in plain files":    func(s *kafka.Spec) { s.Plain, s.Config = true, map[string]string{"num.partitions": "7"} },
		"without ZooKeeper": func(s *kafka.Spec) { s.Mode, s.Version, s.ZooKeeper = kafka.KRaft, "4.4.0", nil },
		"KRaft, plain files, bound to all interfaces": func(s *kafka.Spec) {
			s.Mode, s.ZooKeeper, s.Plain, s.Brokers = kafka.KRaft, nil, true, bound(s.Brokers)
		},
		"reversible migration from ZooKeeper":             func(s *kafka.Spec) { s.Mode, s.Chroot = kafka.KRaft, "/kafka" },
		"Kafka 0.8":                                       func(s *kafka.Spec) { s.Version, s.Chroot = "0.8.2.1", "/kafka" },
		"Kafka 0.8, plain files":                          func(s *kafka.Spec) { s.Version, s.Plain = "0.8.2.1", true },
		"Kafka 0.8, plain files, bound to all interfaces": func(s *kafka.Spec) { s.Version, s.Plain, s.Brokers = "0.8.2.1", true, bound(s.Brokers) },
	} {
		t.Run(name, func(t *testing.T) {
			want := readable(change)
			states, err := kafka.States(want)
			if err != nil {
				t.Fatal(err)
			}
			for i, b := range want.Brokers {
				got, err := kafka.Read(textsOf(states[b.Machine]), want.Version, b.Address)
				if err != nil {
					t.Fatal(err)
				}
				expected := want
				expected.Cluster, expected.Release = "", machine.Release{}
				expected.Layout = layout.Layout{User: want.Layout.User, ConfigDir: want.Layout.ConfigDir, DataDir: want.Layout.DataDir}
				expected.Brokers = nil
				for j, other := range want.Brokers {
					if other.Machine, other.After = "", nil; i != j {
						other.ID, other.Bind = -1, ""
					}
					expected.Brokers = append(expected.Brokers, other)
				}
				if !reflect.DeepEqual(got, expected) {
					t.Errorf("%s: got\n%+v\nwant\n%+v", b.Machine, got, expected)
				}
			}
		})
	}
}

func bound(brokers []kafka.Broker) []kafka.Broker {
	for i := range brokers {
		brokers[i].Bind = "0.0.0.0"
	}
	return brokers
}

func TestRead_IncludesManualEdits(t *testing.T) {
	want := readable(nil)
	states, err := kafka.States(want)
	if err != nil {
		t.Fatal(err)
	}
	texts := textsOf(states["a"])
	texts[want.ConfigFile()] += "log.retention.hours=2\nnum.io.threads=3\n"
	got, err := kafka.Read(texts, want.Version, "")
	if err != nil {
		t.Fatal(err)
	}
	if expected := map[string]string{"log.retention.hours": "2", "num.io.threads": "3"}; !reflect.DeepEqual(got.Config, expected) {
		t.Errorf("got %v, want %v", got.Config, expected)
	}
}

func TestRead_RejectsMissingFilesAndUnknownVersion(t *testing.T) {
	want := readable(nil)
	states, err := kafka.States(want)
	if err != nil {
		t.Fatal(err)
	}
	for _, path := range []string{machine.UnitDir + "/" + kafka.Unit, want.ConfigFile()} {
		texts := textsOf(states["a"])
		delete(texts, path)
		if s, err := kafka.Read(texts, want.Version, ""); err == nil {
			t.Errorf("without %s: got %+v, want an error", path, s)
		}
	}
	if s, err := kafka.Read(textsOf(states["a"]), "1.0", ""); err == nil {
		t.Errorf("of an unknown version: got %+v, want an error", s)
	}
}
