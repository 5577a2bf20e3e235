package recovery

import (
	"fmt"
	"strings"
	"testing"

	"weir/provision/remote/remotetest"
)

// halfway returns a cluster that is moving from combined mode on m1 to m3 to dedicated controllers on m4 to m6.
func halfway(t *testing.T, voters []int32, nodes ...fakeNode) (applied, declared Cluster) {
	t.Helper()
	for i := range nodes {
		nodes[i].voters = voters
	}
	return fakeCluster(t, "4.4.0", nodes[:3]...), fakeCluster(t, "4.4.0", nodes...)
}

func TestPlan_DuringRoleChange(t *testing.T) {
	type nodes = []fakeNode
	const brokerOnly = "process.roles=broker\n"
	ok, empty, gone, notYet := fakeNode{end: 50}, fakeNode{}, fakeNode{unreachable: true}, fakeNode{uninstalled: true}
	demoted := fakeNode{end: 50, config: brokerOnly}
	for _, c := range []struct {
		name       string
		voters     []int32
		nodes      nodes
		lost, want string
	}{
		{"no new controller is installed", []int32{1, 2, 3}, nodes{ok, empty, empty, notYet, notYet, gone}, "m2 m3 m6", "phase 0 seed m1 controllers [1 2 3]"},
		{"new controller is unreachable", []int32{1, 2, 3}, nodes{ok, empty, empty, notYet, notYet, gone}, "m2 m3", "controller 6 on m6 is unreachable and may have newer metadata"},
		{"new controller has the best log", []int32{1, 2, 3, 4}, nodes{ok, empty, empty, {end: 60}, notYet, notYet}, "m2 m3", "phase 0 seed m4 controllers [1 2 3 4]"},
		{"old and new voters have a majority", []int32{1, 2, 3, 4, 5, 6}, nodes{ok, empty, empty, ok, ok, ok}, "m2 m3", "phase 2 seed none controllers [1 2 3 4 5 6]"},
		{"a broker has given up the role", []int32{4, 5, 6}, nodes{demoted, ok, ok, empty, empty, {end: 60}}, "m4 m5", "phase 0 seed m6 controllers [2 3 4 5 6]"},
		{"new voter is unreachable", []int32{1, 2, 3, 4}, nodes{ok, ok, empty, gone, notYet, notYet}, "m3", "controller 4 on m4 is unreachable and may have newer metadata"},
		{"new voter is lost", []int32{1, 2, 3, 4}, nodes{{end: 60}, ok, empty, gone, notYet, notYet}, "m3 m4", "phase 0 seed m1 controllers [1 2 3 4]"},
		{"voter is in neither description", []int32{1, 2, 3, 7}, nodes{ok, empty, empty, notYet, notYet, notYet}, "m2 m3", "node 7 is a voter and may have newer metadata"},
	} {
		t.Run(c.name, func(t *testing.T) {
			applied, declared := halfway(t, c.voters, c.nodes...)
			p, err := applied.WithPlanned(declared).Plan(t.Context(), strings.Fields(c.lost))
			got := fmt.Sprint(err)
			if err == nil {
				seed := "none"
				if p.Seed != nil {
					seed = p.Seed.Machine
				}
				got = fmt.Sprintf("phase %d seed %s controllers %v", p.Phase, seed, idsOf(filter(p.Nodes, isController)))
			}
			if !strings.Contains(got, c.want) {
				t.Errorf("got %q, want %q", got, c.want)
			}
		})
	}
}

func TestRedirectToSeed_RestartsOnlyNodesThatDoNotKnowIt(t *testing.T) {
	knowsSeed := fakeNode{end: 50, config: "controller.quorum.bootstrap.servers=m4:9093\n"}
	applied, declared := halfway(t, []int32{1, 2, 3, 4, 5, 6}, fakeNode{end: 50}, knowsSeed, fakeNode{}, fakeNode{end: 60}, fakeNode{unreachable: true}, fakeNode{unreachable: true})
	p, err := applied.WithPlanned(declared).Plan(t.Context(), []string{"m3", "m5", "m6"})
	if err != nil {
		t.Fatal(err)
	}
	machines := map[string]*remotetest.Runner{}
	for _, n := range p.Nodes {
		machines[n.Machine] = remotetest.New(n.Machine).On(remotetest.Any(), remotetest.Stdout(""))
		n.disk.Machine = machines[n.Machine]
	}
	if err := (&run{Plan: p, Options: Options{Step: func(string, string) {}}}).redirectToSeed(t.Context()); err != nil {
		t.Fatal(err)
	}
	for name, m := range machines {
		scripts := m.Scripts()
		redirected := len(scripts) > 1 && strings.Contains(scripts[len(scripts)-1].Text, "m4:9093")
		if want := name == "m1" || name == "m3"; redirected != want || !want && len(scripts) > 0 {
			t.Errorf("%s: got %d scripts, want it stopped and redirected: %t", name, len(scripts), want)
		}
	}
}
