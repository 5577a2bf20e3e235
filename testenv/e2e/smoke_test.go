package e2e

import (
	"fmt"
	"strings"
	"testing"
	"time"
)

const (
	// smokeBrokers declares a secured KRaft cluster on all machines. Frequent heartbeats shorten every restart.
	smokeBrokers = `kafka:
  mode: kraft
  version: 4.4.0
  heap: 384m
  jvmOptions: "` + quickJVM + ` -XX:SharedArchiveFile=/var/cache/weir/kafka-4.4.0.jsa"
  config: {broker.heartbeat.interval.ms: 500, log.cleaner.dedupe.buffer.size: 4194304, offsets.topic.num.partitions: 3, transaction.state.log.num.partitions: 3}
  tls: {}
  security: {}
`
	// smokeComponents adds everything that runs next to the brokers. It ends with the connect section, to which the mirror is appended.
	smokeComponents = `monitoring: {machines: [bare-2], interval: 5s, alerts: {BrokerDown: 5s}}
backups: [{name: main, machine: bare-2, topics: [orders], to: /srv/backup, interval: 3s}]
` + shopUser + `  app: {authentication: mtls, read: ["orders*"]}
` + workerSection + "  machines: [bare-1]\n"

	smokeSpark = `hdfs: {}
spark: {cores: 1, memory: 1g}
topics: [{name: user-behavior-topic, partitions: 3}]
jobs: [{name: popular, kind: spark, machine: bare-6, topic: user-behavior-topic, cores: 1}]
`
)

// smoke moves an application from a ZooKeeper cluster to a secured KRaft cluster, and then operates that cluster.
type smoke struct {
	clusterPair
	// copied holds the records of the mirrored topic, as kcat read them after the cutover.
	copied []string
}

func testSmoke_MigratesAndOperatesSecuredCluster(t *testing.T) {
	s := &smoke{clusterPair: clusterPair{old: newSSHStack(t, "old", 4), next: newSSHStack(t, "next", 1, 2, 3), read: &tally{t: t, seen: map[int]int{}}}}
	step(t, "source cluster", s.installSource)
	step(t, "secured KRaft", s.installSecured)
	step(t, "Connect and mirror", s.cutOver)
	step(t, "backup and restore", s.restore)
	step(t, "alert and repair", s.repairStoppedBroker)
	step(t, "rolling restart", s.roll)
	step(t, "down", s.down)
}

func (s *smoke) installSource(t *testing.T) {
	s.old.up(t, 0, oldSections+"topics: [{name: orders, partitions: 3}]\n")
	s.atOld = newShopClient(t, s.old.machines[0].Address+":9092", nil)
}

func (s *smoke) installSecured(t *testing.T) {
	s.next.up(t, 0, smokeBrokers)
	wantAccessControlAt(t, s.next.machines[0].Address, s.next.ca(t, s.next.name), "a new cluster")
}

// cutOver adds the other components, which must restart no broker, and moves the consumer group.
func (s *smoke) cutOver(t *testing.T) {
	before := s.next.pids(t, "weir-kafka.service")
	s.next.setSecret(t, "password.shop", mirrorPassword)
	s.base, s.fromOld = smokeBrokers+smokeComponents, mirrorOf(s.atOld)
	s.migrate(t)
	if after := s.next.pids(t, "weir-kafka.service"); after != before {
		t.Errorf("adding components restarted brokers: processes %q, were %q", after, before)
	}
	s.next.run(t, 0, "user", "credentials", "app")
	if s.copied = s.asApp().records(t, mirrored); len(s.copied) != s.sent {
		t.Errorf("kcat read %d records, want %d", len(s.copied), s.sent)
	}
}

// asApp returns the new cluster with the helpers that read it as the user app.
func (s *smoke) asApp() backupCluster {
	return backupCluster{project: s.next.project, stack: s.next.name}
}

func (s *smoke) restore(t *testing.T) {
	c := s.asApp()
	c.await(t, 0, "backup verify --live -o json", fmt.Sprintf(`"compared": %d`, s.sent))
	wantAll(t, c.run(t, 0, "backup restore --topic orders --rename orders=orders-restored --yes"), "restored orders-restored")
	wantLines(t, "the restored topic", c.records(t, "orders-restored"), s.copied)
}

func (s *smoke) repairStoppedBroker(t *testing.T) {
	on(t, s.next.machines[2], "systemctl stop weir-kafka.service")
	s.next.alerts(t, s.next.name, 4*time.Minute, "BrokerDown")
	applied := s.next.file(t)
	s.next.declare(t, smokeBrokers+shopUser) // ops up would remove all other components
	wantAll(t, s.next.run(t, 0, "repair", "--yes", "--no-verify").all(), "1 changed", "unapplied edits (backups, connect")
	s.next.setFile(t, applied)
	on(t, s.next.machines[2], "systemctl is-active weir-kafka.service")
}

func (s *smoke) roll(t *testing.T) {
	before := strings.Fields(s.next.pids(t, "weir-kafka.service"))
	s.next.run(t, 0, "roll", "--yes", "--slow", busyHost)
	s.next.wantReceipt(t, s.next.name)
	for i, pid := range strings.Fields(s.next.pids(t, "weir-kafka.service")) {
		if pid == before[i] {
			t.Errorf("the broker on %s was not restarted", s.next.machines[i].Name)
		}
	}
	wantAll(t, s.next.run(t, 0, "verify", "--exit-when-healthy", "--slow", busyHost).stdout, "is healthy")
	wantLines(t, mirrored, s.asApp().records(t, mirrored), s.copied)
}

func (s *smoke) down(t *testing.T) {
	s.next.run(t, 0, "down", "--yes")
	for _, m := range s.next.machines {
		if units := on(t, m, "systemctl list-units --no-legend --plain --state=active 'weir-*.service' 'weir-*.timer'"); units != "" {
			t.Errorf("units are still active on %s:\n%s", m.Name, units)
		}
	}
}

// Kafka, HDFS and Spark share one machine. The suites hdfs and spark use three, and inject faults.
func testSmoke_SparkCountsWithCheckpointsOnHDFS(t *testing.T) {
	stack := newSSHStack(t, "batch", 6)
	stack.up(t, 0, oldSections+smokeSpark)
	s := &spark{project: stack.project, sent: recount{}}
	s.connect(t, stack.machines[0].Address+":9092", loadConfig())
	s.send(t, 1000)
	s.awaitTotals(t)
	wantAll(t, on(t, stack.machines[0], "HADOOP_USER_NAME=spark /opt/weir/hdfs/current/bin/hdfs dfs -ls -R /spark/popular"), "/offsets/0")
	stack.run(t, 0, "verify", "--only", "hdfs,spark,jobs", "--slow", busyHost)
}
