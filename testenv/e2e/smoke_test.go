package e2e

import (
	"context"
	"fmt"
	"slices"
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
	step(t, "distant preview", s.previewFromAfar)
	step(t, "down", s.down)
}

func (s *smoke) installSource(t *testing.T) {
	s.old.apply(t, 0, s.old.stackFile(t, oldSections+"topics: [{name: orders, partitions: 3}]\n"))
	s.atOld = newShopClient(t, s.old.machines[0].Address+":9092", nil)
}

func (s *smoke) installSecured(t *testing.T) {
	s.next.apply(t, 0, s.next.stackFile(t, smokeBrokers))
	wantAccessControlAt(t, s.next.machines[0].Address, s.next.ca(t), "a new cluster")
}

// cutOver adds the other components, which must restart no broker, and moves the consumer group.
func (s *smoke) cutOver(t *testing.T) {
	before := s.next.mainPIDs(t, kafkaUnit)
	s.next.setSecret(t, "password.shop", mirrorPassword)
	s.base, s.fromOld = smokeBrokers+smokeComponents, mirrorOf(s.atOld)
	s.migrate(t)
	if after := s.next.mainPIDs(t, kafkaUnit); !slices.Equal(after, before) {
		t.Errorf("after adding components: got broker PIDs %q, want %q", after, before)
	}
	s.next.mustOps(t, 0, "user", "credentials", "app")
	if s.copied = s.asApp().records(t, mirrored); len(s.copied) != s.sent {
		t.Errorf("got %d records from kcat, want %d", len(s.copied), s.sent)
	}
}

// asApp returns the new cluster with the helpers that read it as the user app.
func (s *smoke) asApp() backupCluster {
	return backupCluster{project: s.next.withEnv(backupSlow)}
}

func (s *smoke) restore(t *testing.T) {
	c := s.asApp()
	c.awaitOps(t, 0, fmt.Sprintf(`"compared": %d`, s.sent), "backup", "verify", "--live", "-o", "json")
	wantAll(t, c.mustOps(t, 0, "backup", "restore", "--topic", "orders", "--rename", "orders=orders-restored", "--yes").all(), "restored orders-restored")
	wantLines(t, "the restored topic", c.records(t, "orders-restored"), s.copied)
}

func (s *smoke) repairStoppedBroker(t *testing.T) {
	on(t, s.next.machines[2], "systemctl stop weir-kafka.service")
	s.next.alerts(t, 4*time.Minute, "BrokerDown")
	applied := s.next.file(t)
	s.next.setFile(t, s.next.stackFile(t, smokeBrokers+shopUser)) // ops up would remove all other components
	wantAll(t, s.next.mustOps(t, 0, "repair", "--yes", "--no-verify").all(), "1 changed", "unapplied edits (backups, connect")
	s.next.setFile(t, applied)
	on(t, s.next.machines[2], "systemctl is-active weir-kafka.service")
}

func (s *smoke) roll(t *testing.T) {
	before := s.next.mainPIDs(t, kafkaUnit)
	s.next.atDistance(t, acrossOcean).restartOne(t, 0) // with a delay, all three would take too long
	s.next.wantReceipt(t)
	s.next.mustOps(t, 0, "roll", "--yes", "--slow", busyHost, "--only", "bare-2,bare-3")
	s.next.wantReceipt(t)
	for i, pid := range s.next.mainPIDs(t, kafkaUnit) {
		if pid == before[i] {
			t.Errorf("broker on %s: got the same PID, want a restart", s.next.machines[i].Name)
		}
	}
	wantAll(t, s.next.mustOps(t, 0, "verify", "--exit-when-healthy", "--slow", busyHost).stdout, "is healthy")
	wantLines(t, mirrored, s.asApp().records(t, mirrored), s.copied)
}

// previewFromAfar omits the suite's timeout factor, which would hide a timeout that ignores the round-trip time.
func (s *smoke) previewFromAfar(t *testing.T) {
	r := s.next.atDistance(t, acrossWorld).withEnv("WEIR_SLOW=1").wantOneLogin(t, "preview")
	wantAll(t, r.stdout, "no changes")
	wantNone(t, r.all(), "did not respond", context.DeadlineExceeded.Error())
}

func (s *smoke) down(t *testing.T) {
	s.next.mustOps(t, 0, "down", "--yes")
	for _, m := range s.next.machines {
		if units := on(t, m, "systemctl list-units --no-legend --plain --state=active 'weir-*.service' 'weir-*.timer'"); units != "" {
			t.Errorf("%s: got active units, want none:\n%s", m.Name, units)
		}
	}
}

// Kafka, HDFS and Spark share one machine. The suites hdfs and spark use three, and inject faults.
func testSmoke_SparkCountsWithCheckpointsOnHDFS(t *testing.T) {
	stack := newSSHStack(t, "batch", 6)
	stack.apply(t, 0, stack.stackFile(t, oldSections+smokeSpark))
	s := &spark{project: stack.project, sent: recount{}}
	s.connect(t, stack.machines[0].Address+":9092", loadConfig())
	s.send(t, 1000)
	s.awaitTotals(t)
	wantAll(t, on(t, stack.machines[0], "HADOOP_USER_NAME=spark /opt/weir/hdfs/current/bin/hdfs dfs -ls -R /spark/popular"), "/offsets/0")
	s.verify(t, "hdfs,spark,jobs")
}
