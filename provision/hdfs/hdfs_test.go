package hdfs

import (
	"reflect"
	"strings"
	"testing"

	"weir/provision/inventory"
	"weir/provision/machine"
	"weir/provision/machine/jvm"
	"weir/provision/machine/layout"
	"weir/testenv/golden"
)

// three returns a file system on the article's three machines.
func three() Spec {
	machines := []jvm.Node{{Machine: "m1", Address: "192.168.1.1"}, {Machine: "m2", Address: "192.168.1.2"}, {Machine: "m3", Address: "192.168.1.3"}}
	return Spec{
		Cluster: "article", NameNode: machines[0], DataNodes: machines, Clients: []string{"192.168.1.1", "192.168.1.2", "192.168.1.3"},
		Service: jvm.Service{Release: machine.Release{Name: ReleaseName, Version: Version, Digest: strings.Repeat("ab", 32), Root: "/opt/weir/hdfs"}},
	}
}

func statesOf(t *testing.T, s Spec) map[string]machine.State {
	t.Helper()
	states, err := States(s)
	if err != nil {
		t.Fatal(err)
	}
	for name, state := range states {
		if err := state.Validate(); err != nil {
			t.Errorf("machine %s: %v", name, err)
		}
	}
	return states
}

func TestGeneratedFiles(t *testing.T) {
	states := statesOf(t, three())
	for _, name := range []string{"m1", "m2", "m3"} {
		for _, f := range states[name].Files {
			golden.Compare(t, name+"/"+f.Path[strings.LastIndex(f.Path, "/")+1:], f.Content)
		}
	}
	if again := statesOf(t, three()); !reflect.DeepEqual(again, states) {
		t.Error("the same spec gave two different results")
	}
}

func TestStates_MultipleDisksAndSeparateNameNode(t *testing.T) {
	s := three()
	s.NameNode = jvm.Node{Machine: "m4", Address: "192.168.1.4"}
	s.Layout = layout.Layout{}.On("/srv/a/hdfs", "/srv/b/hdfs")
	states := statesOf(t, s)
	golden.Compare(t, "disks/hdfs-site.xml", states["m4"].Files[1].Content)
	if s.URI() != "hdfs://192.168.1.4:8020" {
		t.Errorf("the file system's address is %s", s.URI())
	}
	if n := len(states["m4"].Services); n != 1 {
		t.Errorf("the machine of the NameNode alone has %d services, want 1", n)
	}
}

func TestStates_SingleMachineRunsAllServers(t *testing.T) {
	s := three()
	s.DataNodes = s.DataNodes[:1]
	state := statesOf(t, s)["m1"]
	if len(state.Services) != 3 || s.WithDefaults().Replication != 1 {
		t.Errorf("got %d services and %d copies, want 3 and 1", len(state.Services), s.WithDefaults().Replication)
	}
}

// Running servers must admit a new machine without restarting.
func TestStates_AddingMachineRestartsNothing(t *testing.T) {
	was := statesOf(t, three())["m3"]
	s := three()
	s.Clients = append(s.Clients, "192.168.1.4")
	s.DataNodes = append(s.DataNodes, jvm.Node{Machine: "m4", Address: "192.168.1.4"})
	is := machine.Observed{
		Facts:     machine.Facts{Systemd: true},
		Manifests: map[string]machine.Manifest{Component: was.Manifest()}, Files: map[string]machine.ObservedFile{}, Services: map[string]machine.ObservedService{},
		Links: map[string]string{was.Releases[0].Link(): was.Releases[0].Dir()}, Releases: map[string]machine.ObservedRelease{was.Releases[0].Dir(): {Digest: was.Releases[0].Digest}},
	}
	for _, f := range was.Files {
		is.Files[f.Path] = machine.ObservedFile{Known: true, Content: f.Content, SHA256: machine.Digest(f.Content), Entry: machine.Entry{Kind: "regular file", Owner: f.Owner, Group: f.Group, Mode: f.Mode}}
	}
	for _, v := range was.Services {
		is.Services[v.Unit] = machine.ObservedService{Load: "loaded", Active: "active", Sub: "running", Enabled: true}
	}
	plan := machine.Diff("m3", statesOf(t, s)["m3"], is)
	changed := false
	for _, step := range plan.Steps {
		changed = changed || step.Kind == "file" && strings.HasSuffix(step.Target, DataNodeUnit)
	}
	if plan.Interrupts() || !changed {
		t.Errorf("the plan is %v; want the unit to be changed, and not restarted", plan.Steps)
	}
	s.DataNodeHeap = "256m"
	if plan := machine.Diff("m3", statesOf(t, s)["m3"], is); !plan.Interrupts() {
		t.Errorf("another heap is not followed: %v", plan.Steps)
	}
}

func TestStates_AlwaysFilterPackets(t *testing.T) {
	for name, c := range map[string]struct {
		clients  []string
		allowed  string
		resolves bool
	}{
		"no clients":  {nil, "", false},
		"a network":   {[]string{"10.0.0.0/8"}, "10.0.0.0/8 ", false},
		"a host name": {[]string{"m4.example.org"}, "", true},
	} {
		s := three()
		s.Clients = c.clients
		state := statesOf(t, s)["m1"]
		want := "IPAddressDeny=any\nIPAddressAllow=localhost " + c.allowed + "192.168.1.1 192.168.1.2 192.168.1.3\n"
		if got := state.Files[4].Content; !strings.Contains(got, want) {
			t.Errorf("%s: got\n%s\nwant %q", name, got, want)
		}
		last := state.Files[len(state.Files)-1]
		if strings.Contains(last.Content, "watch system-weir_hdfs.slice m4.example.org") != c.resolves {
			t.Errorf("%s: got the file %s, want a resolver: %t", name, last.Path, c.resolves)
		}
	}
}

func TestValidate_ReportsProblemPaths(t *testing.T) {
	s := three()
	s.Cluster, s.NameNode.Address, s.DataNodes[1].Machine = "", "a b", "m1"
	s.Replication, s.Heap, s.DataNodeHeap = 4, "much", "1"
	var got []string
	for _, p := range Validate(s) {
		got = append(got, p.Path)
	}
	want := []string{"cluster", "nameNode.address", "dataNodes[1].machine", "replication", "dataNodeHeap", "heap"}
	if !reflect.DeepEqual(got, want) {
		t.Errorf("problems at %v, want %v", got, want)
	}
	if _, err := States(s); err == nil {
		t.Error("a spec with problems has states")
	}
}

func TestOf_ReconstructsSpecFromInventory(t *testing.T) {
	want := three().WithDefaults()
	c := inventory.Cluster{Name: want.Cluster, HDFS: want.Inventory()}
	for _, m := range want.DataNodes {
		c.Machines = append(c.Machines, inventory.Machine{Name: m.Machine, Address: m.Address})
	}
	got := SpecFromInventory(c)
	if got.NameNode != want.NameNode || !reflect.DeepEqual(got.DataNodes, want.DataNodes) || got.Release.Link() != want.Release.Link() || got.Layout.User != want.Layout.User {
		t.Errorf("got %+v, want %+v", got, want)
	}
	if services := Descriptor().Services(c, "m2"); len(services) != 2 || services[1].Name != DataNode || services[1].Port != DataNodePort {
		t.Errorf("the services of m2 are %+v", services)
	}
}
