package zookeeper

import (
	"reflect"
	"testing"

	"weir/provision/machine"
	"weir/provision/machine/jvm"
	"weir/provision/machine/layout"
)

func readable(change func(*Spec)) Spec {
	s := Spec{
		Cluster: "prod", Members: []Member{{Machine: "c", ID: 3, Address: "10.0.0.3"}, {Machine: "a", ID: 1, Address: "a.example"}, {Machine: "b", ID: 20, Address: "fd00::2"}},
		Service: jvm.Service{Release: machine.Release{Name: "kafka", Version: "3.9.2", Digest: machine.Digest("x"), Root: "/opt/weir/zookeeper"}, Config: map[string]string{}},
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
	for name, change := range map[string]func(*Spec){
		"with all defaults": nil,
		"with custom values": func(s *Spec) {
			s.ClientPort, s.PeerPort, s.ElectionPort, s.TickTime, s.InitLimit, s.SyncLimit = 2182, 2889, 3889, 2500, 6, 3
			s.Heap, s.JVMOptions = "200m", "-XX:+UseSerialGC"
			s.Layout = layout.Layout{User: "keeper", ConfigDir: "/srv/conf/zookeeper", DataDir: "/srv/data/zookeeper"}
		},
		"with custom settings, including a default value": func(s *Spec) {
			s.Config = map[string]string{"maxClientCnxns": "60", "autopurge.purgeInterval": "1", "snapCount": "5000"}
		},
		"on all interfaces": func(s *Spec) { s.Config[AddressSetting] = "0.0.0.0" },
		"adopted":           func(s *Spec) { s.Adopt = true },
		"in plain files":    func(s *Spec) { s.Plain, s.Config = true, map[string]string{"maxClientCnxns": "9"} },
		"alone":             func(s *Spec) { s.Members = s.Members[:1] },
	} {
		t.Run(name, func(t *testing.T) {
			want := readable(change)
			states, err := States(want)
			if err != nil {
				t.Fatal(err)
			}
			expected := want
			expected.Cluster, expected.Release = "", machine.Release{}
			expected.Layout = layout.Layout{User: want.Layout.User, ConfigDir: want.Layout.ConfigDir, DataDir: want.Layout.DataDir}
			expected.Members = nil
			for _, m := range want.Members {
				expected.Members = append(expected.Members, Member{ID: m.ID, Address: m.Address})
			}
			for _, m := range want.Members {
				got, id, err := Read(textsOf(states[m.Machine]))
				if err != nil {
					t.Fatal(err)
				}
				if id != m.ID || !reflect.DeepEqual(got, expected) {
					t.Errorf("%s: got %d\n%+v\nwant %d\n%+v", m.Machine, id, got, m.ID, expected)
				}
			}
		})
	}
}

func TestRead_RejectsMissingFiles(t *testing.T) {
	want := readable(nil)
	states, err := States(want)
	if err != nil {
		t.Fatal(err)
	}
	for _, path := range []string{machine.UnitDir + "/" + Unit, want.ConfigFile(), want.Layout.DataDir + "/myid"} {
		texts := textsOf(states["a"])
		delete(texts, path)
		if s, _, err := Read(texts); err == nil {
			t.Errorf("without %s: got %+v, want an error", path, s)
		}
	}
}
