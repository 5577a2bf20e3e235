//go:build soak

package e2e

import (
	"strings"
	"testing"

	"weir/testenv"
)

// A machine is permanently lost. A replacement with a different name and address inherits its ZooKeeper ID,
// broker ID and replicas. The cleanup then switches back to the original machine while the replacement is still
// running.
func TestReplaceMachine_UnderLoad_Soak(t *testing.T) {
	p := cluster(t)
	restoreOnCleanup(t, p)
	l := startLoad(t, "kept-for-the-heir", brokers[:2])
	if err := testenv.Remove(t.Context(), stackName, "weir-3"); err != nil {
		t.Fatal(err)
	}
	replaced := strings.Replace(stackConfig, "name: weir-3, address: 172.30.78.13", "name: weir-5, address: 172.30.78.15", 1)
	if err := p.write(stackName, replaced); err != nil {
		t.Fatal(err)
	}
	r := p.mustOps(t, 1, "up", "--stack", stackName, "--no-verify")
	wantAll(t, r.all(), "previously belonged to weir-3", "replaces: weir-3")

	if err := p.write(stackName, strings.Replace(replaced, "name: weir-5,", "name: weir-5, replaces: weir-3,", 1)); err != nil {
		t.Fatal(err)
	}
	r = p.mustOps(t, 0, "up", "--stack", stackName)
	wantAll(t, r.all(), "weir-3", "cluster "+stackName+" is healthy")
	l.finish(t)
	wantAll(t, inside(t, "weir-5", "cat", "/etc/weir/kafka/server.properties"), "\nbroker.id=2\n")
	if myid := strings.TrimSpace(inside(t, "weir-5", "cat", "/var/lib/weir/zookeeper/myid")); myid != "3" {
		t.Errorf("the heir's myid is %s, want 3", myid)
	}
}

// A machine is renamed in the stack file but keeps its address. Nothing on it may be stopped, restarted or
// removed, even with deleteData set.
func TestRenameMachine_KeepsServicesRunning_Soak(t *testing.T) {
	g := newSmall(t, 31)
	m := g.machines[0]
	name := "machines:\n      - {name: " + m.Name + ", "
	config := strings.Replace(fill(t, smallStack, map[string]any{"machine": m, "queued": 500}), "kafka: {", "kafka: {deleteData: true, ", 1)
	declare := func(config string) {
		t.Helper()
		if err := g.write(g.stack, config); err != nil {
			t.Fatal(err)
		}
	}
	declare(config)
	g.mustOps(t, 0, "up", "--yes", "--stack", smallName)
	h := existingCluster{machines: g.machines, brokers: []string{m.Address + ":9092"}}
	h.seedTopic(t, "kept", fewMessages)
	pids := func() string {
		return on(t, m, "systemctl show --property=MainPID,NRestarts weir-zookeeper weir-kafka weir-job-popularity")
	}
	before, end := pids(), endState(t, m)

	renamed := strings.NewReplacer(name, strings.Replace(name, m.Name+",", "db-1, replaces: "+m.Name+",", 1), "machine: "+m.Name, "machine: db-1").Replace(config)
	declare(strings.Replace(renamed, ", replaces: "+m.Name, "", 1))
	r := g.mustOps(t, 1, "up", "--yes", "--stack", smallName, "--no-verify")
	wantAll(t, r.all(), "previously belonged to "+m.Name, "set replaces: "+m.Name+" on machine db-1")

	// Changing the SSH address as well is rejected, because the same machine would be removed through one
	// address and added through the other.
	declare(strings.Replace(renamed, "address: "+m.Address, `sshAddress: "`+ipv6(t, m)+`", address: `+m.Address, 1))
	r = g.mustOps(t, 1, "up", "--yes", "--stack", smallName, "--no-verify")
	wantAll(t, r.all(), "machine db-1: no changes were made: its manifests identify it as machine "+m.Name, "keep its old address")

	declare(renamed)
	r = g.mustOps(t, 0, "preview", "--stack", smallName)
	wantNone(t, r.stdout, "remove file", "remove data", "stop service", "restart service")
	g.mustOps(t, 0, "up", "--yes", "--stack", smallName)
	if now := pids(); now != before {
		t.Errorf("services were disturbed:\n%s", difference(before, now))
	}
	h.wantMessages(t, "kept", fewMessages)
	const manifests = "/var/lib/weir/manifest/"
	if now := endState(t, m); withoutLines(now, manifests) != withoutLines(end, manifests) {
		t.Errorf("the machine is not as it was:\n%s", difference(end, now))
	}
	r = g.mustOps(t, 0, "up", "--yes", "--stack", smallName)
	wantAll(t, r.stdout, ": no changes")
}

// A machine is lost along with its disks and replaced by a new one. It held the only in-sync replica of one
// topic, so the empty replacement must not become that topic's leader.
func TestReplaceMachine_RebuildsReplicasUnderLoad_Soak(t *testing.T) {
	p := cluster(t)
	l := startLoad(t, "kept-by-two", brokers)
	myid := inside(t, "weir-3", "cat", "/var/lib/weir/zookeeper/myid")
	left := newLaggingTopic(t, 2, 1)
	if err := testenv.Remove(t.Context(), stackName, "weir-3"); err != nil {
		t.Fatal(err)
	}
	left.lead(t, p)
	r := p.mustOps(t, 0, "up", "--stack", stackName)
	wantAll(t, r.stdout, "cluster "+stackName+" is healthy")
	l.finish(t)
	left.wantKept(t)
	if again := inside(t, "weir-3", "cat", "/var/lib/weir/zookeeper/myid"); again != myid {
		t.Errorf("the new machine's myid is %q, the old one's was %q", again, myid)
	}
	wantAll(t, inside(t, "weir-3", "cat", "/etc/weir/kafka/server.properties"), "\nbroker.id=2\n")
	if moved := unpreferred(t, brokers); len(moved) > 0 {
		t.Errorf("not led by their preferred leaders: %v", moved)
	}
	bytes := strings.Fields(inside(t, "weir-3", "du", "-sb", "/var/lib/weir/kafka/kept-by-two-0"))[0]
	if len(bytes) < 5 { // expect at least 10,000 bytes
		t.Errorf("the replica on the new machine has %s bytes: it was not rebuilt", bytes)
	}
}
