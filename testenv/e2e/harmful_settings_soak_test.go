//go:build soak

package e2e

import (
	"fmt"
	"os/exec"
	"strings"
	"testing"
	"time"

	"github.com/IBM/sarama"

	"weir/testenv"
)

const harmfulSettingsConfig = `config:
  weir:cluster:
    machines: [{name: k-1, address: 172.30.172.11, container: true}]
    containers: {subnet: 172.30.172.0/24}
    kafka:
      mode: kraft
      version: 4.3.2
      heap: 384m
      jvmOptions: "` + quickJVM + `"
      plugins: [` + tieredPlugin + `]
      config: {` + tieredSettings + tieredClassPath + `rlmm.config.remote.log.metadata.topic.replication.factor: 1,
        log.retention.ms: 604800000, log.cleaner.dedupe.buffer.size: 4194304, log.cleaner.backoff.ms: 500, offsets.topic.num.partitions: 3, log.retention.check.interval.ms: 1000, log.initial.task.delay.ms: 1000}
    topics:
      - {name: frozen, config: {cleanup.policy: compact, segment.ms: 1000}}
      - {name: plain}
      - {name: connect-offsets, partitions: 2, config: {cleanup.policy: compact}}
`

// harmfulSettings is a cluster whose stack file each subtest edits and restores.
type harmfulSettings struct{ reassignCluster }

func TestHarmfulSettings_Soak(t *testing.T) {
	c := harmfulSettings{reassignCluster{project: newTestProject(t), stack: stackName + "-harmful", config: harmfulSettingsConfig, brokers: []string{"172.30.172.11:9092"}}}
	t.Cleanup(func() {
		if _, err := testenv.Sweep(cleanupContext(t), c.stack); err != nil {
			t.Error(err)
		}
	})
	check(t, c.write(c.stack, c.config))
	if c.ops(t, 0, "up --yes"); t.Failed() { // its health check creates __consumer_offsets
		return
	}
	c.produce(t, "plain", 100, 1)
	for i := 1; i <= 5; i++ {
		c.ops(t, 0, fmt.Sprintf("group reset g%d --topic plain --to-offset %[1]d0 --yes", i))
	}

	t.Run("commands on internal topics", c.internalTopicCommands)
	t.Run("declared internal topic", c.declaredInternalTopic)
	t.Run("default that reaches an internal topic", c.defaultReachesInternalTopic)
	t.Run("compaction freeze", c.compactionFreeze)
	t.Run("manual broker retention", c.manualBrokerRetention)
	t.Run("offset retention", c.offsetRetention)
	t.Run("tiered storage", c.tieredStorage)
	t.Run("positions survive a restart", func(t *testing.T) {
		c.ops(t, 0, "roll --yes")
		out := on(t, c.machine(), "/opt/weir/kafka/current/bin/kafka-consumer-groups.sh --describe --all-groups --bootstrap-server "+c.brokers[0])
		for i := 1; i <= 5; i++ {
			wantAll(t, strings.Join(strings.Fields(out), " "), fmt.Sprintf("g%d plain 0 %[1]d0 100", i))
		}
	})
}

func (c harmfulSettings) internalTopicCommands(t *testing.T) {
	for _, line := range []string{
		"topic alter __consumer_offsets --partitions 61 --yes-delete-data",
		"topic alter __consumer_offsets --config cleanup.policy=delete --dry-run",
		"config set topic __consumer_offsets --unset cleanup.policy --yes-delete-data",
		"config set topic __consumer_offsets retention.ms=1000 --yes-delete-data",
		"config set topic __remote_log_metadata --unset retention.ms --yes-delete-data",
		"topic delete connect-offsets --allow-declared --yes",
		"topic create mm2-offset-syncs.old.internal --partitions 1 --yes",
	} {
		wantAll(t, c.ops(t, 2, line), "internal topic")
	}
	c.ops(t, 0, "config set topic __consumer_offsets segment.bytes=2000000 min.insync.replicas=1 --yes")
	c.ops(t, 0, "topic create mm2-offset-syncs.old.internal --partitions 1 --config cleanup.policy=compact --yes")
	c.ops(t, 0, "topic delete mm2-offset-syncs.old.internal --allow-internal --yes")
}

func (c harmfulSettings) declaredInternalTopic(t *testing.T) {
	c.edit(t, "partitions: 2", "partitions: 3")
	wantAll(t, c.ops(t, 1, "up --yes-delete-data"), "cannot add partitions to internal topic connect-offsets")
	c.edit(t, "partitions: 2, config: {cleanup.policy: compact}", "partitions: 2")
	wantAll(t, c.ops(t, 1, "up --yes-delete-data"), "cannot apply cleanup.policy=delete to internal topic connect-offsets")
}

func (c harmfulSettings) defaultReachesInternalTopic(t *testing.T) {
	const limit, exempt = "config set broker all log.retention.bytes=1000000000 ", "topic __remote_log_metadata retention.bytes=-1"
	wantAll(t, c.ops(t, 2, limit+"--yes-delete-data"), exempt)
	c.edit(t, "log.cleaner.backoff.ms", "log.retention.bytes: 1000000000, log.cleaner.backoff.ms")
	wantAll(t, c.ops(t, 1, "up --yes-delete-data"), exempt)
	c.ops(t, 0, "config set "+exempt+" --yes")
	c.ops(t, 0, limit+"--dry-run")
}

func (c harmfulSettings) compactionFreeze(t *testing.T) {
	c.ops(t, 0, "topic alter frozen --config min.cleanable.dirty.ratio=1 --allow-declared --yes")
	c.ops(t, 0, "topic alter plain --config max.message.bytes=2000000 --allow-declared --yes")
	c.produce(t, "frozen", 100, 1)
	const skipped = "does not revert topic frozen: the revert expires up to 100 of 100 records"
	wantAll(t, c.ops(t, 0, "repair --revert-topics --dry-run"), skipped)
	wantAll(t, c.ops(t, 1, "repair --revert-topics --yes"), skipped, "the manual changes to frozen were kept")
	wantNone(t, c.ops(t, 0, "config get topic plain"), "2000000")
	wantAll(t, c.ops(t, 1, "up --yes"), "min.cleanable.dirty.ratio: 1")
	if n := c.count(t, "frozen"); n != 100 {
		t.Errorf("%d of 100 records are left", n)
	}
	c.ops(t, 0, "up --yes-delete-data --no-verify")
	eventually(t, "compaction has resumed", func() bool { return c.count(t, "frozen") < 100 })
}

func (c harmfulSettings) manualBrokerRetention(t *testing.T) {
	c.ops(t, 0, "config set broker 0 log.retention.ms=-1 --yes")
	c.ops(t, 0, "topic create old --partitions 1 --yes")
	_, _, err := c.producer(t).SendMessage(&sarama.ProducerMessage{Topic: "old", Timestamp: time.Now().AddDate(0, 0, -30)})
	check(t, err)
	const kept = "the repair keeps the brokers' manual retention settings, because the revert expires up to 1 of 1 record"
	wantAll(t, c.ops(t, 0, "repair --yes --no-verify"), kept)
	on(t, c.machine(), "systemctl stop weir-kafka.service") // a stopped broker cannot report its settings before the repair
	wantAll(t, c.ops(t, 0, "repair --yes --no-verify"), "the repair keeps the brokers' manual retention settings")
	if n := c.count(t, "old"); n != 1 {
		t.Errorf("%d of 1 records are left", n)
	}
	c.ops(t, 0, "up --yes-delete-data --no-verify")
	eventually(t, "the record has expired", func() bool { return c.count(t, "old") == 0 })
}

func (c harmfulSettings) offsetRetention(t *testing.T) {
	c.edit(t, "log.cleaner.backoff.ms", "offsets.retention.minutes: 1, log.cleaner.backoff.ms")
	wantAll(t, c.ops(t, 1, "up --yes"), "cannot count the committed offsets", "offsets.retention.minutes: 10080")
	c.edit(t, "log.cleaner.backoff.ms", "offsets.retention.minutes: 20000, log.cleaner.backoff.ms")
	c.ops(t, 0, "up --yes --no-verify")
	check(t, c.write(c.stack, c.config))
	wantAll(t, c.ops(t, 1, "up --yes"), "offsets.retention.minutes from 20000 to 10080")
	c.ops(t, 0, "up --yes-delete-data --no-verify")
}

func (c harmfulSettings) tieredStorage(t *testing.T) {
	c.ops(t, 0, "topic create events --partitions 1 --config remote.storage.enable=true --config segment.bytes=1048576 --yes")
	c.produce(t, "events", 10, 600_000) // one for each segment
	c.ops(t, 0, "topic alter events --config local.retention.ms=1000 --yes")
	eventually(t, "the first segment has left the disk", func() bool {
		return !strings.Contains(on(t, c.machine(), "ls /var/lib/weir/kafka/events-0"), "00000000000000000000.log\n") || !pace(t.Context(), time.Second)
	})
	const disable = "topic alter events --config remote.storage.enable=false --config remote.log.delete.on.disable=true "
	wantAll(t, c.ops(t, 1, disable+"--yes"), "cannot count the offloaded records")
	if n := c.count(t, "events"); n != 10 {
		t.Errorf("%d of 10 records are left", n)
	}
	c.ops(t, 0, disable+"--yes-delete-data")
	eventually(t, "the offloaded records are gone", func() bool { return c.count(t, "events") < 10 })
}

func (c harmfulSettings) machine() testenv.Machine {
	return testenv.Machine{Stack: c.stack, Name: "k-1"}
}

func (c harmfulSettings) ops(t *testing.T, code int, line string) string {
	t.Helper()
	return c.loggedOps(t, code, append(strings.Fields(line), "--stack", c.stack)...)
}

// edit writes the original stack file with one replacement, until the subtest ends.
func (c harmfulSettings) edit(t *testing.T, from, to string) {
	t.Helper()
	wantAll(t, c.config, from)
	check(t, c.write(c.stack, strings.Replace(c.config, from, to, 1)))
	t.Cleanup(func() { check(t, c.write(c.stack, c.config)) })
}

// produce writes n records with one key, whose timestamps are 200 ms apart and end a minute ago.
func (c harmfulSettings) produce(t *testing.T, topic string, n, size int) {
	t.Helper()
	producer, first := c.producer(t), time.Now().Add(-time.Minute-time.Duration(n)*200*time.Millisecond)
	for i := range n {
		_, _, err := producer.SendMessage(&sarama.ProducerMessage{
			Topic: topic, Key: sarama.StringEncoder("k"), Value: make(sarama.ByteEncoder, size), Timestamp: first.Add(time.Duration(i) * 200 * time.Millisecond),
		})
		check(t, err)
	}
}

// count returns the number of records that kcat reads.
func (c harmfulSettings) count(t *testing.T, topic string) int {
	t.Helper()
	out, err := exec.CommandContext(t.Context(), "timeout", "60", "kcat", "-b", c.brokers[0], "-C", "-e", "-q", "-t", topic, "-X", "auto.offset.reset=earliest", "-f", `%o\n`).Output()
	check(t, err)
	n := len(strings.Fields(string(out)))
	t.Logf("kcat read %d records of %s", n, topic)
	return n
}
