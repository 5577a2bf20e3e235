package spark

import (
	"path"
	"reflect"
	"strings"
	"testing"

	"weir/provision/machine"
	"weir/provision/machine/jvm"
	"weir/testenv/golden"
)

func three() Spec {
	return Spec{
		Cluster: "forum", Nodes: []jvm.Node{{Machine: "m1", Address: "10.0.0.1"}, {Machine: "m2", Address: "10.0.0.2"}, {Machine: "m3", Address: "10.0.0.3"}},
		Master: "m1", Workers: []string{"m1", "m2"}, Secret: "a secret",
		Service: jvm.Service{Release: machine.Release{Name: ReleaseName, Version: Version, Digest: strings.Repeat("cd", 32), Root: "/opt/weir/spark"}},
	}
}

func TestGeneratedFiles(t *testing.T) {
	states, err := States(three())
	if err != nil {
		t.Fatal(err)
	}
	for name, units := range map[string]int{"m1": 2, "m2": 1, "m3": 0} {
		s := states[name]
		if err := s.Validate(); err != nil {
			t.Error(err)
		}
		if len(s.Services) != units {
			t.Errorf("%s has %d services, want %d", name, len(s.Services), units)
		}
		for _, f := range s.Files {
			if strings.Contains(f.Content, "a secret") && (f.Mode != 0o600 || f.Owner != "weir-spark") {
				t.Errorf("%s: %s has the secret, and mode %o of %s", name, f.Path, f.Mode, f.Owner)
			}
			if name == "m1" { // the other machines have a subset of these files
				golden.Compare(t, path.Base(f.Path), f.Content)
			}
		}
	}
}

func TestStates_WorkerUsesDeclaredResources(t *testing.T) {
	s := three()
	s.Cores, s.Memory, s.Config = 2, "1g", map[string]string{"spark.worker.ui.port": "8091"}
	states, err := States(s)
	if err != nil {
		t.Fatal(err)
	}
	unit := states["m2"].Files[2].Content
	if !strings.Contains(unit, "--cores 2 --memory 1g spark://10.0.0.1:7077") {
		t.Errorf("the worker is started without its limits:\n%s", unit)
	}
	if ports := states["m2"].Services[0].Ports; !reflect.DeepEqual(ports, []int{7078, 8091}) {
		t.Errorf("the worker listens on %v", ports)
	}
}

func TestValidate_ReportsProblemPaths(t *testing.T) {
	for _, test := range []struct {
		name   string
		change func(*Spec)
		paths  []string
	}{
		{"a valid cluster", func(*Spec) {}, nil},
		{"an unknown master", func(s *Spec) { s.Master = "m9" }, []string{"master"}},
		{"no worker", func(s *Spec) { s.Workers = nil }, []string{"workers"}},
		{"a duplicate and an unknown worker", func(s *Spec) { s.Workers = []string{"m1", "m1", "m9"} }, []string{"workers[1]", "workers[2]"}},
		{"an address with a port", func(s *Spec) { s.Nodes[1].Address = "10.0.0.2:22" }, []string{"nodes[1].address"}},
		{"negative cores", func(s *Spec) { s.Cores = -1 }, []string{"cores"}},
		{"memory without a unit", func(s *Spec) { s.Memory = "1024" }, []string{"memory"}},
		{"authentication off", func(s *Spec) { s.Config = map[string]string{"spark.authenticate": "false"} }, []string{`config["spark.authenticate"]`}},
	} {
		s := three()
		test.change(&s)
		var paths []string
		for _, p := range Validate(s) {
			paths = append(paths, p.Path)
		}
		if !reflect.DeepEqual(paths, test.paths) {
			t.Errorf("%s: problems at %v, want %v", test.name, paths, test.paths)
		}
	}
}
