//go:build soak

package e2e

import (
	"fmt"
	"slices"
	"strings"
	"testing"
)

// Every command that stops a broker or moves a leader meets a damaged broker, and no broker may crash.
func TestGates_Soak(t *testing.T) {
	c := startDefaultStack(t)
	for _, s := range []struct {
		name string
		run  func(*testing.T)
	}{
		{"owner", c.updateWithForeignOwner}, {"renamed", c.rollWithRenamedReplica}, {"unscanned", c.rollWithoutScan},
		{"maintenance", c.maintenanceWithDamage}, {"damaged_leader", c.maintenanceEndsWithDamagedLeader},
		{"two_replicas", c.repairTwoReplicas}, {"slow_member", c.slowMember},
		{"index", c.deletedIndex}, {"roll", c.rollAll},
	} {
		optionalStep(t, s.name, func(t *testing.T) {
			s.run(t)
			c.followAdvice(t)
			c.wantAllRecords(t)
			for _, m := range c.machines {
				wantNone(t, on(t, m, "journalctl --unit weir-kafka _PID=1"), "Scheduled restart job")
			}
		})
	}
}

// damageController runs a script in the log directory of the active controller, and returns its node and another machine.
func (c *filesCluster) damageController(t *testing.T, script string) (node int, other string) {
	c.followAdvice(t)
	node = c.activeController(t)
	on(t, c.machine(node), "cd "+kafkaData+" && "+script)
	return node, c.machine(node%3 + 1).Name
}

// wantUpdateRefused changes the brokers' heap, and reverts that.
func (c *filesCluster) wantUpdateRefused(t *testing.T, fault string) {
	var heap any
	want := c.mainPIDs(t, kafkaUnit)
	c.editCluster(t, func(_, kafka section) { heap, kafka["heap"] = kafka["heap"], "321m" })
	defer c.editCluster(t, func(_, kafka section) { kafka["heap"] = heap })
	wantAll(t, c.must(t, 1, "up --yes --no-verify"), fault)
	if got := c.mainPIDs(t, kafkaUnit); !slices.Equal(got, want) {
		t.Errorf("got the broker PIDs %v, want %v", got, want)
	}
}

func (c *filesCluster) updateWithForeignOwner(t *testing.T) {
	c.damageController(t, "chown -R root: ledger-0")
	c.wantUpdateRefused(t, kafkaData+"/ledger-0")
}

func (c *filesCluster) rollWithRenamedReplica(t *testing.T) {
	c.damageController(t, "mv ledger-0 ledger-0.bak")
	c.wantRefused(t, "roll", "ledger-0.bak")
	c.wantUpdateRefused(t, "ledger-0.bak")
}

func (c *filesCluster) rollWithoutScan(t *testing.T) {
	node, other := c.damageController(t, "{ systemctl stop ssh.socket || true; } && systemctl stop ssh.service")
	defer on(t, c.machine(node), "systemctl start ssh.service")
	wantNone(t, c.must(t, 10, "doctor"), "the topics in ZooKeeper")
	consent := "--allow-unscanned " + c.machine(node).Name
	wantAll(t, c.must(t, 1, "roll --yes --only "+other), consent)
	c.must(t, 0, "roll --yes --only "+other+" "+consent)
}

// The repair that follows finds two brokers with different damaged partitions.
func (c *filesCluster) maintenanceWithDamage(t *testing.T) {
	node, other := c.damageController(t, "rm -r ledger-0 ledger-1")
	c.attempt(t, "maintenance", "enable", other, "--yes") // the result depends on which partitions that machine leads
	c.attempt(t, "maintenance", "disable", other, "--yes")
	on(t, c.machine(node%3+1), "rm -r "+kafkaData+"/ledger-2")
	c.followAdvice(t)
	c.must(t, 0, "maintenance disable --yes "+other)
}

// During the maintenance, the first broker leads both partitions of a topic. Ending the maintenance would move
// one of them away, and leave the other unchanged.
func (c *filesCluster) maintenanceEndsWithDamagedLeader(t *testing.T) {
	leader := c.machine(1)
	other := c.machine(3).Name
	topics := "/opt/weir/kafka/current/bin/kafka-topics.sh --topic pair --bootstrap-server " + c.address(1, 9092)
	on(t, leader, topics+" --create --replica-assignment 0:2,2:0 --config min.insync.replicas=1")
	c.must(t, 0, "maintenance enable --yes "+other)
	on(t, leader, "chown -R root: "+kafkaData+"/pair-?")
	wantAll(t, c.must(t, 1, "maintenance disable --yes "+other), "no changes were made", kafkaData+"/pair-")
	c.followAdvice(t)
	c.must(t, 0, "maintenance disable --yes "+other)
	wantAll(t, on(t, leader, topics+" --describe"), "Leader: 0", "Leader: 2")
	on(t, leader, topics+" --delete")
}

// After the roll, the first check of the retention usually falls into the repair.
func (c *filesCluster) repairTwoReplicas(t *testing.T) {
	c.must(t, 0, "roll --yes")
	node, _ := c.damageController(t, "rm -r ledger-?")
	on(t, c.machine(node%3+1), "rm -r "+kafkaData+"/ledger-?")
	c.editCluster(t, func(_, kafka section) { kafka["startWaitSeconds"] = 1 }) // an invalid edit must not hide the damage
	wantAll(t, c.must(t, 10, "doctor"), "startWaitSeconds", kafkaData+"/ledger-")
	c.editCluster(t, func(_, kafka section) { delete(kafka, "startWaitSeconds") })
	if got := strings.Count(c.must(t, 0, "repair --yes"), "receipt: "); got != 2 {
		t.Errorf("got %d receipts, want one for each rebuilt broker", got)
	}
}

// flushDelay stands in for a slow fsync.
func (c *filesCluster) slowMember(t *testing.T) {
	const file = "/etc/weir/zookeeper/zookeeper.properties"
	node := c.follower(t)
	on(t, c.machine(node), "cp -p "+file+" /root/; printf 'flushDelay=3500\nmaxWriteQueuePollTime=3500\n' >>"+file)
	c.restart(t, node, "weir-zookeeper")
	for i := range 3 {
		c.must(t, 0, fmt.Sprintf("topic create late-%d --yes", i))
		wantNone(t, c.must(t, 0, "roll --zookeeper --dry-run"), "truncated", "is missing")
	}
	on(t, c.machine(node), "cp -p /root/zookeeper.properties "+file)
	c.restart(t, node, "weir-zookeeper")
}

func (c *filesCluster) deletedIndex(t *testing.T) {
	node, _ := c.damageController(t, "rm $(ls ledger-0/*.index | head -n 1)")
	c.must(t, 0, "verify --only brokers")
	c.roll(t, node)
	if got := on(t, c.machine(node), "ls "+kafkaData+"/ledger-0"); strings.Count(got, ".index") != strings.Count(got, ".log") {
		t.Errorf("got the files %q, want an index for each segment", got)
	}
}
