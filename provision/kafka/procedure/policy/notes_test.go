package policy

import (
	"context"
	"fmt"
	"slices"
	"strings"
	"testing"

	"weir/provision/fleet"
	"weir/provision/fleet/rollout"
	"weir/provision/kafka"
	"weir/provision/kafka/client/registry"
	"weir/provision/kafka/cluster"
	"weir/provision/kafka/data/storage"
	"weir/provision/kafka/procedure/restartgate"
)

// rollOf returns the gates for two brokers of the given version. The tests never connect to them.
func rollOf(t *testing.T, version string) restartgate.Roll {
	t.Helper()
	v, _ := kafka.LookUp(version)
	tool := func(context.Context, string, ...string) (string, error) { return "", nil }
	admin, err := cluster.NewAdmin([]string{"a:9092", "b:9092"}, v, nil, &registry.Registry{ZooKeeper: []string{"a:2181"}, Tool: tool})
	if err != nil {
		t.Fatal(err)
	}
	return restartgate.Roll{Admin: admin, Brokers: map[string]int32{"a": 1, "b": 2}}
}

func TestNotes_AnnouncesCanaryWrites(t *testing.T) {
	restarts := fleet.Order{OneByOne: []rollout.Turn{{Machine: "a"}}}
	probed := func(version string, disabled bool) Guarded {
		return Guarded{Probe: Change{NoReceipt: disabled}.probe(rollOf(t, version))}
	}
	serving := map[int32]string{1: "a:9092", 2: "b:9092"}
	for _, c := range []struct {
		name    string
		guard   Guarded
		order   fleet.Order
		brokers map[int32]string
		want    string
	}{
		{"brokers restart", probed("3.9.2", false), restarts, serving, "a canary writes 10 records per second"},
		{"the only restarting broker is down", probed("3.9.2", false), restarts, map[int32]string{2: "b:9092"}, ""},
		{"no restarts", probed("3.9.2", false), fleet.Order{AtOnce: []string{"a"}}, serving, ""},
		{"brokers unreachable", probed("3.9.2", false), fleet.Order{OneByOne: restarts.OneByOne, Unknown: "no broker answers"}, nil, ""},
		{"receipt disabled", probed("3.9.2", true), restarts, serving, ""},
		{"version without CreateTopics", probed("0.8.2.1", false), restarts, serving, ""},
		{"no guard", Guarded{}, restarts, serving, ""},
	} {
		if _, got := c.guard.notes(c.order, cluster.View{Brokers: c.brokers}); (got == "") != (c.want == "") || !strings.Contains(got, c.want) {
			t.Errorf("%s: got %q, want %q in it", c.name, got, c.want)
		}
	}
}

func TestNotes_ListsBrokersThatLoseLogDirs(t *testing.T) {
	g := Guarded{Probe: Change{}.probe(rollOf(t, "3.9.2")), emptied: emptied(map[string]storage.Disk{
		"a": {Dir: "/new", PreviousDirs: []string{"/old", "/older"}}, "b": {Dir: "/old", ExtraDirs: []string{"/new"}, PreviousDirs: []string{"/old"}}, "c": {Dir: "/new"},
	})}
	if harm, got := g.notes(fleet.Order{OneByOne: []rollout.Turn{{Machine: "a"}}}, cluster.View{Brokers: map[int32]string{1: "a:9092"}}); !strings.HasPrefix(harm, "the brokers on a will restart with different log directories") || !strings.Contains(got, "during the change, a canary writes 10 records") {
		t.Errorf("got %q, want the broker on a, and what is written", got)
	}
	if harm, got := g.notes(fleet.Order{}, cluster.View{}); harm+got != "" {
		t.Errorf("nothing restarts: got %q", got)
	}
}

func TestProbe_AvoidsDepartingAndEmptiedBrokers(t *testing.T) {
	r := rollOf(t, "3.9.2")
	r.Leaving = map[string]restartgate.DepartingBroker{"c": {ID: 3}}
	r.Disks = map[string]storage.Disk{
		"a": {Dir: "/new", PreviousDirs: []string{"/old"}, RemovedDirs: []string{"/old"}},
		"b": {Dir: "/old", PreviousDirs: []string{"/old"}},
		"c": {Dir: "/old"},
	}
	p := Change{}.probe(r)
	if !slices.Equal(p.ExcludedBrokers, []int32{3}) || !slices.Equal(p.EmptyBrokers, []int32{1}) || p.Disabled {
		t.Errorf("spare %v, bare %v, off %t; want [3], [1], false", p.ExcludedBrokers, p.EmptyBrokers, p.Disabled)
	}
}

func TestNotes_NamesNewVoters(t *testing.T) {
	brokers := func(n int32) kafka.Spec {
		s := kafka.Spec{Mode: kafka.KRaft}
		for id := range n {
			s.Brokers = append(s.Brokers, kafka.Broker{Machine: fmt.Sprint("m", id), ID: id})
		}
		return s
	}
	const grown = "new voters in the controller quorum: node 3 on m3, node 4 on m4"
	for name, c := range map[string]struct {
		previous []kafka.Spec
		want     string
	}{
		"new cluster":       {nil, ""},
		"three brokers":     {[]kafka.Spec{brokers(3)}, grown},
		"unfinished change": {[]kafka.Spec{brokers(6), brokers(3)}, grown},
		"five brokers":      {[]kafka.Spec{brokers(5)}, ""},
	} {
		if _, got := (Guarded{newVoters: newVoters(brokers(6), c.previous)}).notes(fleet.Order{}, cluster.View{}); got != c.want {
			t.Errorf("%s: got %q, want %q", name, got, c.want)
		}
	}
}
