//go:build soak

package e2e

import (
	"strings"
	"testing"
)

// These tests replay the simulator's scenario "dedicated snapshot:m1 up repair" after all nodes were killed.

const (
	snapshotSource = "/var/lib/weir/kafka"
	snapshotCopy   = snapshotSource + ".old"
)

// oldSnapshot is a cluster with dedicated controllers. Broker 1 has a copy of its log directory, which is missing the
// records of the topic "later".
type oldSnapshot struct{ procedureCluster }

func newOldSnapshot(t *testing.T) oldSnapshot {
	t.Helper()
	const (
		brokers     = "brokers: {node-1: 1, node-2: 2, node-3: 3}"
		controllers = "controllers: {node-4: 3004, node-5: 3005, node-6: 3006}"
	)
	c := newReplay(t, 6, newestKafka+", "+brokers+", "+controllers)
	c.nodes().assign(t, map[string][]int32{"later": {1, 2, 3}})
	snapshotLogDirs(t, c.machine(1), "later")
	produceNumbered(t, c.addresses(3, 9092), "later", keptMessages)
	return oldSnapshot{c}
}

func (c oldSnapshot) killNodes(t *testing.T, machines ...int) {
	t.Helper()
	const script = "systemctl stop --no-block 'weir-kafka*'; systemctl kill --signal=KILL 'weir-kafka*'; " +
		"systemctl stop 'weir-kafka*'"
	for _, n := range machines {
		on(t, c.machine(n), script)
	}
}

func (c oldSnapshot) restore(t *testing.T) {
	t.Helper()
	on(t, c.machine(1), "rm -r "+snapshotSource+" && mv "+snapshotCopy+" "+snapshotSource)
}

// electAsAdvised requires an update's refusal to start broker 1, and runs the election that it suggests.
func (c oldSnapshot) electAsAdvised(t *testing.T, out string) {
	t.Helper()
	wantAll(t, out, "broker 1 would start on node-1 with stale data")
	advice := uncleanAdvice.FindStringSubmatch(out)
	if advice == nil {
		t.Fatal("got an error without an election command, want one")
	}
	c.mustOps(t, 0, append(strings.Fields(advice[1]), "--yes")...)
}

func (c oldSnapshot) wantAllRecords(t *testing.T) {
	t.Helper()
	c.wantRepaired(t)
	c.run(t, "roll", "--yes")
	existingCluster{brokers: c.addresses(1, 9092)}.wantMessages(t, "later", keptMessages)
}

// The broker with the snapshot fails last, so it is the only candidate once the others have registered again.
func TestReplay_OldSnapshotDoesNotLead_Soak(t *testing.T) {
	c := newOldSnapshot(t)
	c.killNodes(t, 3, 2)
	eventually(t, "broker 1 is the only replica in sync", func() bool {
		first := c.addresses(1, 9092)
		leads := hasReplicasInSync(first, loadConfig(), "later", 1)
		return leads && !hasReplicasInSync(first, loadConfig(), "later", 2)
	})
	c.killNodes(t, 6, 5, 4, 1)
	c.restore(t)
	c.electAsAdvised(t, c.expect(t, 1, "up", "--yes"))
	c.wantAllRecords(t)
}

// The controllers fail first, so all brokers stay in the ISR, and their sessions later expire together. If the others
// register before the controller fences broker 1, it is the only candidate. Otherwise, Kafka elects one of the others.
func TestReplay_OldSnapshotFailsWithOthers_Soak(t *testing.T) {
	c := newOldSnapshot(t)
	c.killNodes(t, 6, 5, 4, 3, 2, 1)
	c.restore(t)
	r, err := c.ops(t.Context(), "up", "--yes")
	check(t, err)
	t.Logf("ops up exited with code %d\n%s", r.code, r.all())
	if r.code != 0 {
		c.electAsAdvised(t, r.all())
	}
	c.wantAllRecords(t)
}
