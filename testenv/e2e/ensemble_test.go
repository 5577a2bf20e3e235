package e2e

import (
	"context"
	"fmt"
	"slices"
	"strings"
	"testing"

	"weir/provision/fleet"
	"weir/provision/kafka"
	provision "weir/provision/machine"
	"weir/provision/machine/jvm"
	"weir/provision/release"
	"weir/provision/remote"
	"weir/provision/zookeeper"
	"weir/testenv"
)

// firstMember is the bare machine number of member 1. The other members use consecutive numbers.
const firstMember = 41

// ensemble is a ZooKeeper ensemble without brokers, running on dedicated bare machines.
type ensemble struct {
	machines []testenv.Machine // indexed by member ID minus 1
	fleet    *fleet.Fleet
	software provision.Release
	packs    provision.Packs
	// declared holds the most recently applied member IDs.
	declared []int
}

// newEnsemble creates machines for the given number of members. They are removed when the test ends.
func newEnsemble(t *testing.T, number int, tree release.Pack) *ensemble {
	t.Helper()
	numbers := make([]int, number)
	for i := range numbers {
		numbers[i] = firstMember + i
	}
	cleanUpBareMachines(t, numbers...)
	pool := remote.NewPool()
	t.Cleanup(func() { _ = pool.Close() })
	return &ensemble{
		machines: bareMachines(t, numbers...), fleet: &fleet.Fleet{Pool: pool, Holder: "a test"},
		software: provision.Release{Name: "kafka", Version: kafka.DefaultVersion, Digest: tree.Digest, Root: "/opt/weir/zookeeper"},
		packs: func(context.Context, provision.Release) (provision.Pack, error) {
			return provision.Pack{Size: tree.Size, Gzip: tree.Encoding == release.Gzip, Open: tree.Open}, nil
		},
	}
}

func (e *ensemble) spec(ids []int) zookeeper.Spec {
	s := zookeeper.Spec{Cluster: plainCluster, Service: jvm.Service{Heap: "64m", JVMOptions: quickJVM, Release: e.software}}
	for _, id := range ids {
		m := e.machines[id-1]
		s.Members = append(s.Members, zookeeper.Member{Machine: m.Name, ID: id, Address: m.Address})
	}
	return s.WithDefaults()
}

// apply reconfigures the ensemble to the given members, as the provider does, and returns the resulting service
// actions in order.
func (e *ensemble) apply(t *testing.T, ids ...int) (switched []string, err error) {
	t.Helper()
	spec, was := e.spec(ids), e.spec(e.declared)
	guard := zookeeper.Ensemble{
		Members: spec.Members, ClientPort: spec.ClientPort, Spec: spec,
		Dialer: func(name string) remote.Dialer { return e.fleet.Pool.On(e.host(name)) },
		Runner: func(name string) remote.Runner { return e.fleet.Pool.On(e.host(name)) },
	}
	change := fleet.Change{Packs: e.packs, Leaving: map[string]fleet.DepartingMachine{}}
	change.Step = func(s provision.Event) {
		if s.Step.Kind == "service" && s.Step.Action != provision.Enable {
			switched = append(switched, fmt.Sprintf("%s %d", s.Step.Action, e.id(s.Machine)))
		}
	}
	for _, m := range was.Members {
		if !slices.Contains(ids, m.ID) {
			guard.Leaving = append(guard.Leaving, zookeeper.DepartingMember{Member: m})
			change.Leaving[m.Machine] = fleet.DepartingMachine{Target: e.targets(t, was)[m.Machine]}
		}
	}
	change.Guard = guard
	if err = e.fleet.Apply(t.Context(), e.targets(t, spec), change); err == nil {
		e.declared = ids
	}
	return switched, err
}

func (e *ensemble) mustApply(t *testing.T, ids ...int) []string {
	t.Helper()
	switched, err := e.apply(t, ids...)
	if err != nil {
		t.Fatalf("changing the members from %v to %v: %v; completed steps: %q", e.declared, ids, err, switched)
	}
	t.Logf("members %v: %s", ids, strings.Join(switched, ", "))
	return switched
}

func (e *ensemble) targets(t *testing.T, s zookeeper.Spec) map[string]fleet.Target {
	t.Helper()
	targets := map[string]fleet.Target{}
	if len(s.Members) == 0 {
		return targets
	}
	states, err := zookeeper.States(s)
	if err != nil {
		t.Fatal(err)
	}
	for name, state := range states {
		targets[name] = fleet.Target{Host: e.host(name), State: state}
	}
	return targets
}

func (e *ensemble) host(name string) remote.Host { return sshHost(e.machines[e.id(name)-1]) }

func (e *ensemble) id(name string) int {
	return 1 + slices.IndexFunc(e.machines, func(m testenv.Machine) bool { return m.Name == name })
}

// zkShell runs a zookeeper-shell command against one member.
func (e *ensemble) zkShell(t *testing.T, id int, command string) string {
	t.Helper()
	m := e.machines[id-1]
	return on(t, m, "/opt/weir/zookeeper/current/bin/zookeeper-shell.sh "+m.Address+":2181 "+command+" 2>&1")
}

// When an ensemble grows from one member to three, the two new members must not start together. They would form
// a quorum without the original member and overwrite its data.
func testEnsemble_GrowsFromOneToThreeWithoutDataLoss(t *testing.T) {
	e := newEnsemble(t, 3, kafkaTree(t))
	e.mustApply(t, 1)
	e.zkShell(t, 1, "create /kept before")
	if got := e.mustApply(t, 1, 2, 3); got[0] != "start 2" || got[1] != "restart 1" || got[2] != "start 3" {
		t.Errorf("got %q, want the second member with the first before the third", got)
	}
	wantAll(t, e.zkShell(t, 3, "get /kept"), "\nbefore")
	if again := e.mustApply(t, 1, 2, 3); len(again) > 0 {
		t.Errorf("second run: got the steps %q, want none", again)
	}
}
