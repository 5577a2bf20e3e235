//go:build soak

package e2e

import (
	"fmt"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/IBM/sarama"

	"weir/testenv"
)

const (
	hostNet    = "172.30.178"
	hostConfig = `config:
  weir:cluster:
    machines:
      - {name: k-1, address: NET.11, container: true}
      - {name: k-2, address: NET.12, container: true}
      - {name: k-3, address: NET.13, container: true}
    containers: {subnet: NET.0/24}
    monitoring: {machines: [k-1], interval: 5s}
    kafka:
      mode: kraft
      version: 4.4.0
      heap: 320m
      jvmOptions: "-XX:+UseSerialGC -XX:TieredStopAtLevel=1 -XX:SharedArchiveFile=/var/cache/weir/kafka-4.4.0.jsa"
      config: {log.cleaner.dedupe.buffer.size: 4194304, log.cleaner.backoff.ms: 500, offsets.topic.num.partitions: 3}
      receipt: false
      brokers: {k-1: 1, k-2: 2, k-3: 3}
`
	hostZooKeeperConfig = `config:
  weir:cluster:
    machines:
      - {name: k-1, address: NET.11, container: true}
    containers: {subnet: NET.0/24}
    zookeeper: {heap: 128m, jvmOptions: "-XX:+UseSerialGC -XX:TieredStopAtLevel=1"}
    kafka:
      mode: zookeeper
      version: 3.9.2
      heap: 256m
      jvmOptions: "-XX:+UseSerialGC -XX:TieredStopAtLevel=1"
      config: {log.cleaner.dedupe.buffer.size: 4194304, log.cleaner.backoff.ms: 500, log.cleaner.threads: 2, offsets.topic.num.partitions: 3}
      brokers: {k-1: 1}
`
	// withoutCleanerMetrics is a release whose agents do not report on the log cleaner.
	withoutCleanerMetrics = "d5d3e1b4"
)

type hostCluster struct{ reassignCluster }

func newHostCluster(t *testing.T, config string) hostCluster {
	c := hostCluster{reassignCluster{project: newTestProject(t), stack: stackName + "-host", config: strings.ReplaceAll(config, "NET", hostNet), brokers: []string{hostNet + ".11:9092"}}}
	sweep := func() {
		if _, err := testenv.Sweep(cleanupContext(t), c.stack); err != nil {
			t.Error(err)
		}
	}
	sweep()
	t.Cleanup(sweep)
	return c
}

// apply runs ops up with further keys in the kafka section.
func (c hostCluster) apply(t *testing.T, keys ...string) {
	t.Helper()
	config := c.config
	for _, key := range keys {
		config += "      " + key + "\n"
	}
	if err := c.write(c.stack, config); err != nil {
		t.Fatal(err)
	}
	c.run(t, 0, "up --yes --no-verify")
}

func (c hostCluster) on(t *testing.T, n int, script string) string {
	t.Helper()
	return strings.TrimSpace(on(t, testenv.Machine{Stack: c.stack, Name: fmt.Sprint("k-", n)}, script))
}

func (c hostCluster) brokerPIDs(t *testing.T) (all [3]string) {
	for i := range all {
		all[i] = c.on(t, i+1, "systemctl show --value -p MainPID weir-kafka")
	}
	return all
}

func (c hostCluster) awaitJournal(t *testing.T, n int, pattern string) {
	t.Helper()
	c.on(t, n, `timeout 90 sh -c 'until journalctl -u weir-kafka | grep -q "`+pattern+`"; do sleep 1; done'`)
}

// corruptSegment creates the compacted topic c, and damages its first segment on the last of the replicas.
func (c hostCluster) corruptSegment(t *testing.T, replicas ...int32) {
	admin, producer := c.admin(t), c.producer(t)
	detail := &sarama.TopicDetail{NumPartitions: -1, ReplicationFactor: -1, ReplicaAssignment: map[int32][]int32{0: replicas}, ConfigEntries: map[string]*string{"segment.ms": new("1000")}}
	if err := admin.CreateTopic("c", detail, false); err != nil {
		t.Fatal(err)
	}
	for i := range 4 { // the timestamps give each record its own segment
		if _, _, err := producer.SendMessage(&sarama.ProducerMessage{Topic: "c", Key: sarama.StringEncoder("k"), Value: sarama.StringEncoder("v"), Timestamp: time.Now().Add(time.Duration(i-10) * time.Minute)}); err != nil {
			t.Fatal(err)
		}
	}
	n := int(replicas[len(replicas)-1])
	c.on(t, n, "dd if=/dev/zero of=/var/lib/weir/kafka/c-0/00000000000000000000.log bs=64 count=1 conv=notrunc")
	compact := map[string]sarama.IncrementalAlterConfigsEntry{"cleanup.policy": {Value: new("compact")}}
	if err := admin.IncrementalAlterConfig(sarama.TopicResource, "c", compact, false); err != nil {
		t.Fatal(err)
	}
	c.awaitJournal(t, n, "as uncleanable")
}

// killCleaner lets the cleaner read an invalid checkpoint, which raises an exception that it does not catch.
func (c hostCluster) killCleaner(t *testing.T, n int) {
	const checkpoint = "/var/lib/weir/kafka/cleaner-offset-checkpoint"
	c.on(t, n, `printf '0\n1\nc x 0\n' >`+checkpoint)
	c.awaitJournal(t, n, "log-cleaner-thread.*Stopped")
	c.on(t, n, ": >"+checkpoint)
}

// replaceJava replaces the JVM's files as a package manager does.
func (c hostCluster) replaceJava(t *testing.T, n int) {
	c.on(t, n, `java=$(readlink -f /usr/bin/java); for f in "$java" "${java%/bin/java}/lib/server/libjvm.so"; do cp -p "$f" "$f.new"; mv "$f.new" "$f"; done`)
}

func TestHost_Soak(t *testing.T) {
	const uncleanable, died = "marked 1 partition as uncleanable: c-0", "the log cleaner has died: 0 of 1 threads"
	c := newHostCluster(t, hostConfig)
	c.usePrograms(t, programsAt(t, withoutCleanerMetrics))
	c.apply(t)
	c.usePrograms(t, filepath.Join(repositoryOf(t), "bin"))
	started := c.brokerPIDs(t)

	t.Run("healthy", func(t *testing.T) {
		out := c.run(t, 0, "verify --only cleaner,limits --slow 3")
		wantAll(t, out, "3 threads running")
		wantNone(t, out, "may be missed")
		wantAll(t, c.run(t, 0, "roll --if-required --slow 3"), "no restart is required")
	})
	t.Run("cleaner_fails_without_metrics", func(t *testing.T) {
		c.corruptSegment(t, 1, 3, 2)
		c.killCleaner(t, 3)
		wantAll(t, c.run(t, 10, "doctor --slow 3"), "k-2: the log cleaner has "+uncleanable, "k-3: "+died)
	})
	t.Run("upgrade_restarts_no_broker", func(t *testing.T) {
		c.apply(t)
		if now := c.brokerPIDs(t); now != started {
			t.Errorf("the brokers' processes are %v, were %v", now, started)
		}
	})
	t.Run("alert", func(t *testing.T) { // the agents reload their rules
		eventually(t, "LogCleanerFailed fires for k-2 and k-3", func() bool {
			out, _ := c.ops(t.Context(), "status", "--stack", c.stack)
			return strings.Contains(out.all(), "The log cleaner on k-2") && strings.Contains(out.all(), "The log cleaner on k-3")
		})
		wantAll(t, c.run(t, 10, "verify --only cleaner --slow 3"), uncleanable, died)
	})
	t.Run("java_replaced", func(t *testing.T) {
		c.replaceJava(t, 3)
		wantAll(t, c.run(t, 10, "doctor --slow 3"), "weir-kafka.service on k-3 runs a JVM whose files were replaced", "--if-required")
		c.run(t, 0, "roll --if-required --yes --slow 3")
		if now := c.brokerPIDs(t); now[0] != started[0] || now[1] != started[1] || now[2] == started[2] {
			t.Errorf("the brokers' processes are %v, were %v; want only the last to differ", now, started)
		}
		wantAll(t, c.run(t, 0, "roll --if-required --slow 3"), "no restart is required")
	})
	t.Run("runbook", func(t *testing.T) {
		c.run(t, 0, "topic reassign c --to 1,3 --replication-factor 2 --yes")
		c.run(t, 0, "topic reassign c --replication-factor 3 --yes")
		eventually(t, "the cleaners are healthy", func() bool {
			out, err := c.ops(t.Context(), "verify", "--only", "cleaner", "--stack", c.stack)
			return err == nil && out.code == 0
		})
	})
	t.Run("hook_prompts", func(t *testing.T) {
		c.apply(t, `beforeRestart: "read x </dev/tty"`, "hookTimeoutSeconds: 60")
		roll := exec.CommandContext(t.Context(), "script", "-qec", "bin/ops roll --yes --stack "+c.stack, "/dev/null")
		roll.Dir, roll.Env = c.dir, c.environ()
		out, _ := c.link.Wrap(roll).CombinedOutput() // the output shows the failure
		wantAll(t, string(out), "/dev/tty: No such device or address")
	})
	t.Run("open_files", func(t *testing.T) {
		before := c.brokerPIDs(t)
		c.apply(t, "openFiles: 500000")
		for i, pid := range c.brokerPIDs(t) {
			if limit := c.on(t, i+1, "systemctl show --value -p LimitNOFILE weir-kafka"); limit != "500000" || pid == before[i] {
				t.Errorf("k-%d: got the limit %s and process %s, want 500000 and a restart", i+1, limit, pid)
			}
		}
		c.run(t, 0, "verify --only cleaner,limits --slow 3")
	})
}

func TestHost_ZooKeeper_Soak(t *testing.T) {
	c := newHostCluster(t, hostZooKeeperConfig)
	c.apply(t)
	t.Run("uncleanable", func(t *testing.T) {
		wantAll(t, c.run(t, 0, "verify --only cleaner --slow 3"), "2 threads running")
		c.corruptSegment(t, 1)
		wantAll(t, c.run(t, 10, "verify --only cleaner --slow 3"), "marked 1 partition as uncleanable: c-0")
		c.run(t, 0, "topic delete c --yes")
		c.on(t, 1, "timeout 60 sh -c 'while [ -d /var/lib/weir/kafka/c-0 ]; do sleep 1; done'")
		wantNone(t, c.run(t, 0, "verify --only cleaner --slow 3"), "may be missed")
	})
	t.Run("died", func(t *testing.T) {
		c.killCleaner(t, 1)
		wantAll(t, c.run(t, 10, "verify --only cleaner --slow 3"), "the log cleaner has died")
	})
	t.Run("java_replaced", func(t *testing.T) {
		wantAll(t, c.run(t, 0, "roll --if-required --zookeeper --slow 3"), "no restart is required")
		c.replaceJava(t, 1)
		wantAll(t, c.run(t, 10, "doctor --slow 3"), "weir-zookeeper.service on k-1 runs a JVM", "--if-required --zookeeper")
		c.run(t, 0, "roll --if-required --zookeeper --yes --slow 3")
		wantNone(t, c.run(t, 0, "doctor --slow 3"), "runs a JVM")
	})
}
