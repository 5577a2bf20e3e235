//go:build soak

package e2e

import (
	"cmp"
	"fmt"
	"os"
	"os/exec"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/IBM/sarama"

	"weir/testenv"
)

// recreatedConfig makes a broker apply its retention within seconds of a start, and take a snapshot only when the test asks for one.
const recreatedConfig = `config:
  weir:cluster:
    machines:
      - {name: k-1, address: NET.11, container: true}
      - {name: k-2, address: NET.12, container: true}
      - {name: k-3, address: NET.13, container: true}
    containers: {subnet: NET.0/24}
    kafka:
      mode: kraft
      version: VERSION
      heap: 320m
      jvmOptions: "-XX:+UseSerialGC -XX:TieredStopAtLevel=1 -XX:SharedArchiveFile=/var/cache/weir/kafka-VERSION.jsa"
      config: {log.cleaner.dedupe.buffer.size: 4194304, offsets.topic.num.partitions: 3, log.initial.task.delay.ms: 1000,
        log.retention.check.interval.ms: 1000, metadata.log.max.record.bytes.between.snapshots: 1000000}
      brokers: {k-1: 1, k-2: 2, k-3: 3}
    topics:
      - {name: filler, partitions: 1, replicationFactor: 3}
`

const (
	recreatedNet     = "172.30.171"
	recreatedRecords = 100
)

// recreatedCluster remembers the topics whose records must survive.
type recreatedCluster struct {
	reassignCluster
	filled *[]string
}

// startRecreatedCluster installs the version in WEIR_SOAK_KAFKA, or 4.4.0.
func startRecreatedCluster(t *testing.T) recreatedCluster {
	config := strings.NewReplacer("NET", recreatedNet, "VERSION", cmp.Or(os.Getenv("WEIR_SOAK_KAFKA"), "4.4.0")).Replace(recreatedConfig)
	c := recreatedCluster{reassignCluster{project: newTestProject(t), stack: stackName + "-recreated", config: config}, new([]string)}
	for i := range 3 {
		c.brokers = append(c.brokers, fmt.Sprintf("%s.%d:9092", recreatedNet, 11+i))
	}
	sweep := func() {
		if _, err := testenv.Sweep(cleanupContext(t), c.stack); err != nil {
			t.Error(err)
		}
	}
	sweep()
	t.Cleanup(sweep)
	c.apply(t, c.config)
	return c
}

func TestRecreatedTopics_Soak(t *testing.T) {
	c := startRecreatedCluster(t)
	c.snapshot(t)

	t.Run("restart_without_weir", func(t *testing.T) {
		c.run(t, 0, "topic create deleted-by-ops --config retention.ms=1000 --yes")
		c.run(t, 0, "topic delete deleted-by-ops --yes")
		c.plainCreate(t, "deleted-by-ops")
		for _, topic := range []string{"created-by-ops", "declared", "created-later"} {
			c.leave(t, topic, "retention.ms=1000", "cleanup.policy=compact,delete", "min.insync.replicas=3")
		}
		c.run(t, 0, "topic create created-by-ops --yes")
		c.apply(t, c.config+"      - {name: declared, partitions: 1, replicationFactor: 3}\n")
		c.fill(t, "deleted-by-ops", "created-by-ops", "declared")
		c.leave(t, "regained", "retention.ms=3600000")
		c.plainCreate(t, "regained")
		c.leave(t, "old-records", "retention.ms=-1")
		c.plainCreate(t, "old-records", "min.insync.replicas=1")
		wantAll(t, c.run(t, 0, "verify --only topics"), "a broker that restarts without weir may apply", "retention.ms to topic regained")

		c.restart(t, "k-3")
		c.wantSettings(t, "regained", "", "", "retention.ms=3600000") // Kafka still has the defect
		for _, topic := range []string{"deleted-by-ops", "created-by-ops", "declared"} {
			c.wantSettings(t, topic, "", "", "")
		}
		c.snapshot(t) // only broker 3's snapshot has the leftovers from now on
		c.run(t, 0, "topic create created-later --config cleanup.policy=delete --yes")
		c.wantSettings(t, "created-later", "cleanup.policy=delete", "cleanup.policy=delete", "cleanup.policy=delete")
		c.fill(t, "created-later", "regained")
	})
	t.Run("repair", func(t *testing.T) {
		c.produce(t, "old-records", time.Now().AddDate(-1, 0, 0))
		*c.filled = append(*c.filled, "old-records")
		const found = "topic regained has retention.ms=3600000 from a deleted topic on k-3"
		wantAll(t, c.run(t, 10, "verify --only topics"), found)
		wantAll(t, c.run(t, 10, "doctor"), found)
		wantAll(t, c.run(t, 0, "repair --yes --no-verify"), "removed retention.ms=3600000 from topic regained", "topic old-records keeps retention.ms=-1")
		c.wantSettings(t, "regained", "", "", "")
		c.wantSettings(t, "old-records", slices.Repeat([]string{"min.insync.replicas=1 retention.ms=-1"}, 3)...)
		c.run(t, 0, "topic elect filler declared --yes") // the restart may have moved their leaders
		c.run(t, 0, "verify --only topics")
	})
	t.Run("broker_down", func(t *testing.T) {
		c.on(t, "k-2", "systemctl stop weir-kafka.service")
		c.leave(t, "missed", "retention.ms=1000")
		c.plainCreate(t, "missed")
		c.fill(t, "missed")
		c.leave(t, "absent", "retention.ms=1000", "max.message.bytes=2000")
		c.snapshot(t, "k-2") // only broker 2 replays these records
		c.run(t, 0, "repair --yes --no-verify")
		c.plainCreate(t, "absent") // fails if a placeholder remains
		c.fill(t, "absent")
		c.wantSettings(t, "missed", "", "", "")
		c.wantSettings(t, "absent", "", "", "")
	})
	t.Run("only_replica_down", func(t *testing.T) {
		c.leave(t, "offline", "retention.ms=-1")
		c.plainCreate(t, "offline", "min.insync.replicas=1")
		c.restart(t, "k-3")
		c.produce(t, "offline", time.Now().AddDate(-1, 0, 0))
		*c.filled = append(*c.filled, "offline")
		c.on(t, "k-3", "systemctl stop weir-kafka.service")
		wantAll(t, c.run(t, 0, "repair --yes --no-verify"), "topic offline keeps retention.ms=-1")
		c.wantSettings(t, "offline", slices.Repeat([]string{"min.insync.replicas=1 retention.ms=-1"}, 3)...)
	})
	t.Run("cluster_stopped", func(t *testing.T) {
		c.leave(t, "stopped", "retention.ms=1000", "cleanup.policy=compact,delete")
		c.plainCreate(t, "stopped")
		c.plainCreate(t, "compacted", "cleanup.policy=compact") // the end of the delay must not count as an expiry of its records
		c.fill(t, "stopped", "compacted")
		c.on(t, "k-1", "systemctl stop weir-kafka.service")
		for _, name := range []string{"k-2", "k-3"} { // a controlled shutdown needs a quorum
			c.on(t, name, "systemctl stop --no-block weir-kafka.service; systemctl kill -s KILL weir-kafka.service; systemctl stop weir-kafka.service")
		}
		wantAll(t, c.run(t, 0, "repair --yes --no-verify"), "retention and compaction are postponed")
		c.wantSettings(t, "stopped", "", "", "")
		wantNone(t, c.on(t, "k-1", "systemctl cat weir-kafka.service"), "--override")
		c.run(t, 0, "drift")
		wantAll(t, c.run(t, 0, "repair --yes --no-verify"), "no changes")
	})
	t.Run("roll", func(t *testing.T) {
		c.leave(t, "rolled", "retention.ms=1000", "min.insync.replicas=3")
		c.plainCreate(t, "rolled")
		c.fill(t, "rolled")
		c.run(t, 0, "roll --yes")
		c.wantSettings(t, "rolled", "", "", "")
		c.plainCreate(t, "expiring", "retention.ms=1000")
		c.produce(t, "expiring", time.Now())
		eventually(t, "the brokers apply their retention", func() bool { return c.count(t, "expiring") == 0 })
		wantNone(t, c.run(t, 0, "verify --only topics"), "deleted topic")
	})
	for _, topic := range *c.filled {
		if n := c.count(t, topic); n != recreatedRecords {
			t.Errorf("topic %s has %d of %d records", topic, n, recreatedRecords)
		}
	}
}

func (c recreatedCluster) apply(t *testing.T, config string) {
	t.Helper()
	if err := c.write(c.stack, config); err != nil {
		t.Fatal(err)
	}
	c.run(t, 0, "up --yes --no-verify")
}

func (c recreatedCluster) on(t *testing.T, machine, script string) string {
	t.Helper()
	return on(t, testenv.Machine{Stack: c.stack, Name: machine}, script)
}

// restart restarts a broker without weir.
func (c recreatedCluster) restart(t *testing.T, machine string) {
	t.Helper()
	c.on(t, machine, "systemctl restart weir-kafka.service")
	eventually(t, "all replicas are in sync", func() bool { _, lagging := c.kcatLeaders(t, ""); return lagging == 0 })
}

// plainCreate creates a topic without weir. Broker 3 leads it, and is the only replica if one is enough.
func (c recreatedCluster) plainCreate(t *testing.T, topic string, settings ...string) {
	t.Helper()
	detail := &sarama.TopicDetail{NumPartitions: -1, ReplicationFactor: -1, ReplicaAssignment: map[int32][]int32{0: {3, 1, 2}}, ConfigEntries: map[string]*string{}}
	for _, setting := range settings {
		key, value, _ := strings.Cut(setting, "=")
		if detail.ConfigEntries[key] = &value; setting == "min.insync.replicas=1" {
			detail.ReplicaAssignment[0] = []int32{3}
		}
	}
	if err := c.admin(t).CreateTopic(topic, detail, false); err != nil {
		t.Fatal(err)
	}
}

// leave creates a topic with settings and deletes it, both without weir.
func (c recreatedCluster) leave(t *testing.T, topic string, settings ...string) {
	t.Helper()
	c.plainCreate(t, topic, settings...)
	if err := c.admin(t).DeleteTopic(topic); err != nil {
		t.Fatal(err)
	}
}

func (c recreatedCluster) fill(t *testing.T, topics ...string) {
	t.Helper()
	for _, topic := range topics {
		c.produce(t, topic, time.Now())
		*c.filled = append(*c.filled, topic)
	}
}

func (c recreatedCluster) produce(t *testing.T, topic string, at time.Time) {
	t.Helper()
	var all []*sarama.ProducerMessage
	for range recreatedRecords {
		all = append(all, &sarama.ProducerMessage{Topic: topic, Key: sarama.StringEncoder("key"), Value: sarama.StringEncoder("value"), Timestamp: at})
	}
	if err := c.producer(t).SendMessages(all); err != nil {
		t.Fatal(err)
	}
}

func (c recreatedCluster) count(t *testing.T, topic string) int {
	t.Helper()
	out, err := exec.CommandContext(t.Context(), "kcat", "-b", strings.Join(c.brokers, ","), "-C", "-t", topic, "-e", "-q").Output()
	if err != nil {
		t.Fatal(err)
	}
	return strings.Count(string(out), "\n")
}

// snapshot writes metadata records until the nodes have taken a snapshot, except on the machine that is down.
func (c recreatedCluster) snapshot(t *testing.T, down ...string) {
	t.Helper()
	latest := func(machine string) string {
		return c.on(t, machine, "find /var/lib/weir/kafka/__cluster_metadata-0 -name '*-*.checkpoint' | sort | tail -n 1")
	}
	before := map[string]string{}
	for _, machine := range []string{"k-1", "k-2", "k-3"} {
		if len(down) == 0 || machine != down[0] {
			before[machine] = latest(machine)
		}
	}
	const key, changes = "leader.replication.throttled.replicas", 36 // of 30 kB each
	admin := c.admin(t)
	for i := changes; i >= 0; i-- {
		entry := sarama.IncrementalAlterConfigsEntry{Operation: sarama.IncrementalAlterConfigsOperationDelete}
		if i > 0 {
			var replicas []string
			for partition := range 3400 {
				replicas = append(replicas, fmt.Sprintf("%d:%d", 10000+partition, 10+i))
			}
			entry = sarama.IncrementalAlterConfigsEntry{Value: new(strings.Join(replicas, ","))}
		}
		if err := admin.IncrementalAlterConfig(sarama.TopicResource, "filler", map[string]sarama.IncrementalAlterConfigsEntry{key: entry}, false); err != nil {
			t.Fatal(err)
		}
	}
	for machine, was := range before {
		eventually(t, machine+" takes a snapshot", func() bool { return latest(machine) != was })
	}
}

// wantSettings checks the topic's own settings on each broker. It waits, because brokers apply a change with a delay.
func (c recreatedCluster) wantSettings(t *testing.T, topic string, want ...string) {
	t.Helper()
	var got []string
	for end := time.Now().Add(20 * time.Second); time.Now().Before(end); time.Sleep(100 * time.Millisecond) {
		got = nil
		for _, address := range c.brokers {
			got = append(got, topicSettingsOn(address, topic))
		}
		if fmt.Sprintf("%q", got) == fmt.Sprintf("%q", want) {
			return
		}
	}
	t.Errorf("topic %s has the settings %q, want %q", topic, got, want)
}

func topicSettingsOn(address, topic string) string {
	b := sarama.NewBroker(address)
	_ = b.Open(loadConfig()) // a failure surfaces in the request
	defer b.Close()
	response, err := b.DescribeConfigs(&sarama.DescribeConfigsRequest{Version: 2, Resources: []*sarama.ConfigResource{{Type: sarama.TopicResource, Name: topic}}})
	if err != nil {
		return err.Error()
	} else if code := sarama.KError(response.Resources[0].ErrorCode); code != sarama.ErrNoError {
		return code.Error()
	}
	var all []string
	for _, e := range response.Resources[0].Configs {
		if e.Source == sarama.SourceTopic {
			all = append(all, e.Name+"="+e.Value)
		}
	}
	slices.Sort(all)
	return strings.Join(all, " ")
}
