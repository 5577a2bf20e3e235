//go:build soak

package e2e

import (
	"crypto/rand"
	"os"
	"path/filepath"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/IBM/sarama"

	"weir/provision/kafka/data/expiry"
	"weir/testenv"
)

const (
	expiryStack  = "e2e-expiry"
	expiryConfig = `config:
  weir:cluster:
    machines:
      - {name: a, address: 172.30.210.11, container: true}
      - {name: b, address: 172.30.210.12, container: true}
      - {name: c, address: 172.30.210.13, container: true}
    containers: {subnet: 172.30.210.0/24}
    requireConfirmation: false
    kafka:
      mode: kraft
      version: 4.4.0
      heap: 320m
      jvmOptions: "-XX:+UseSerialGC -XX:TieredStopAtLevel=1 -XX:SharedArchiveFile=/var/cache/weir/kafka-4.4.0.jsa"
      config: {log.cleaner.dedupe.buffer.size: 4194304, log.retention.check.interval.ms: 1000}
    topics:
      - {name: events, partitions: 2, config: {segment.ms: 3600000, retention.ms: -1}}
`
)

// expiryCluster begins with requireConfirmation: false.
type expiryCluster struct {
	project
	client sarama.Client
}

func TestExpiry_Soak(t *testing.T) {
	c := expiryCluster{project: newTestProject(t)}
	t.Cleanup(func() {
		if _, err := testenv.Sweep(cleanupContext(t), expiryStack); err != nil {
			t.Error(err)
		}
	})
	check(t, c.write(expiryStack, expiryConfig))
	c.up(t, 0, "--yes")
	config := sarama.NewConfig()
	config.Version, config.Producer.Return.Successes, config.Producer.RequiredAcks = sarama.V3_6_0_0, true, sarama.WaitForAll
	config.Producer.Partitioner, config.Metadata.Retry.Max = sarama.NewRoundRobinPartitioner, 40
	var err error
	c.client, err = sarama.NewClient([]string{"172.30.210.11:9092"}, config)
	check(t, err)
	defer c.client.Close()

	t.Run("declaring a name", c.declaringName)
	t.Run("edit", c.editedRetention)
	t.Run("restored topic", c.restoredTopic)
	t.Run("broker drift", c.brokerDrift)
	t.Run("requireConfirmation", c.requireConfirmation)
	t.Run("export during a reassignment", c.exportWhileMoving)
	t.Run("broker drift in a stopped cluster", c.stoppedCluster)
	t.Run("pulumi up", c.pulumiUp)
}

func (c expiryCluster) declaringName(t *testing.T) {
	c.run(t, 0, "topic create balances --partitions 1 --config cleanup.policy=compact --config retention.ms=-1 --yes")
	c.produce(t, "balances", 100, 30, 1)
	c.edit(t, "    topics:\n", "    topics:\n      - {name: balances}\n")
	wantAll(t, c.up(t, 1, "--yes"), "expires up to 100 of 100 records", "cleanup.policy: compact", "retention.ms: -1")
	c.edit(t, "{name: balances}", "{name: balances, config: {cleanup.policy: compact, retention.ms: -1}}")
	wantAll(t, c.up(t, 0, "--yes"), "(state update only)")
	c.wantDeleted(t, "balances", 0)
}

func (c expiryCluster) editedRetention(t *testing.T) {
	c.produce(t, "events", 60, 30, 1)
	c.produce(t, "events", 30, 10, 1)
	c.produce(t, "events", 10, 0, 1)
	c.edit(t, "3600000, retention.ms: -1", "3600000, retention.ms: 1728000000")
	c.wantPredicted(t, "events", 60, false)
	c.up(t, 0, "--yes")
	c.wantDeleted(t, "events", 60)
}

// restoredTopic gives a declared topic the setting with which a restore protects old records.
func (c expiryCluster) restoredTopic(t *testing.T) {
	c.edit(t, "    topics:\n", "    topics:\n      - {name: restored, config: {retention.ms: 86400000}}\n")
	c.up(t, 0, "--yes")
	c.run(t, 0, "topic alter restored --config retention.ms=-1 --allow-declared --yes")
	c.produce(t, "restored", 40, 3, 1)
	wantAll(t, c.up(t, 1, "--yes"), "up to 40 of 40 records", "retention.ms: -1")
	c.wantDeleted(t, "restored", 0)
	c.up(t, 0, "--yes-delete-data")
	c.wantDeleted(t, "restored", 40)
}

func (c expiryCluster) brokerDrift(t *testing.T) {
	c.run(t, 0, "config set broker all log.retention.ms=-1 --yes")
	c.run(t, 0, "topic create undeclared --partitions 3 --yes")
	c.produce(t, "undeclared", 30, 30, 1)
	c.produce(t, "undeclared", 15, 0, 1)
	wantAll(t, c.run(t, 0, "config set broker all --unset log.retention.ms --dry-run"), "up to 30 of 45 records")
	c.wantPredicted(t, "undeclared", 30, true)
	wantAll(t, c.up(t, 1, "--yes"), "kafka.config", "log.retention.ms: -1")
	c.wantDeleted(t, "undeclared", 0)
	c.up(t, 0, "--yes-delete-data")
	c.wantDeleted(t, "undeclared", 30)
}

func (c expiryCluster) requireConfirmation(t *testing.T) {
	c.edit(t, "    requireConfirmation: false\n", "")
	wantNone(t, c.up(t, 0, ""), "restart") // containers need no --yes
	c.edit(t, "1728000000", "172800000")
	wantAll(t, c.up(t, 1, "--yes"), "up to 30 of 40 records", "--yes-delete-data")
	c.edit(t, "172800000", "1728000000")

	c.run(t, 0, "topic create sized --partitions 1 --config segment.bytes=1048576 --yes")
	c.produce(t, "sized", 10, 0, 600_000) // one for each segment
	const alter = "topic alter sized --config retention.bytes=2000000 "
	wantAll(t, c.run(t, 1, alter+"--yes"), "up to 7 of 10 records")
	c.run(t, 0, alter+"--yes-delete-data")
	c.wantDeleted(t, "sized", 6) // the segment that straddles the limit stays
}

func (c expiryCluster) exportWhileMoving(t *testing.T) {
	admin, err := sarama.NewClusterAdminFromClient(c.client)
	check(t, err)
	check(t, admin.CreateTopic("moving", &sarama.TopicDetail{NumPartitions: -1, ReplicationFactor: -1, ReplicaAssignment: map[int32][]int32{0: {0, 1}}}, false))
	c.produce(t, "moving", 30, 0, 600_000)
	c.run(t, 0, "config set broker 2 follower.replication.throttled.rate=1000 --yes")
	c.run(t, 0, "config set topic moving follower.replication.throttled.replicas=* --yes")
	check(t, admin.AlterPartitionReassignments("moving", [][]int32{{1, 2}}))
	hasReplicas := func(n int) func() bool {
		return func() bool {
			topics, err := admin.DescribeTopics([]string{"moving"})
			return err == nil && len(topics[0].Partitions[0].Replicas) == n
		}
	}
	eventually(t, "the partition moves", hasReplicas(3))
	c.run(t, 0, "stack export moving.yaml --prefix moving")
	text, err := os.ReadFile(filepath.Join(c.dir, "moving.yaml"))
	check(t, err)
	wantAll(t, string(text), "replicationFactor: 2}")
	wantNone(t, c.run(t, 0, "preview"), "replication factor")
	if !hasReplicas(3)() {
		t.Error("got a finished reassignment, want its throttle to keep it running")
	}
	c.run(t, 0, "config set broker 2 --unset follower.replication.throttled.rate --yes")
	eventually(t, "the partition has moved", hasReplicas(2))
	wantAll(t, c.up(t, 0, "--yes"), "create Topic moving (state update only)")
}

// stoppedCluster hides the drift from the plan.
func (c expiryCluster) stoppedCluster(t *testing.T) {
	c.run(t, 0, "config set broker all log.retention.ms=-1 --yes")
	c.run(t, 0, "topic create hidden --partitions 1 --yes")
	c.produce(t, "hidden", 20, 30, 1)
	for _, name := range []string{"a", "b", "c"} {
		on(t, testenv.Machine{Stack: expiryStack, Name: name}, "systemctl stop --no-block weir-kafka; systemctl kill -s KILL weir-kafka; systemctl stop weir-kafka")
	}
	wantAll(t, c.up(t, 1, "--yes"), "up to 20 of 20 records", "log.retention.ms: -1")
	c.edit(t, "config: {log.", "config: {log.retention.ms: -1, log.")
	c.up(t, 0, "--yes")
	c.wantDeleted(t, "hidden", 0)
}

func (c expiryCluster) pulumiUp(t *testing.T) {
	c.run(t, 0, "topic alter restored --config retention.ms=-1 --allow-declared --yes")
	c.produce(t, "restored", 5, 3, 1)
	shell := c.project.forStack(expiryStack)
	wantAll(t, shell.shell(t, pulumiFailed, "pulumi up --yes --skip-preview").all(), "up to 5 of 5 records", "retention.ms: -1")
	c.wantDeleted(t, "restored", 40)
	shell.shell(t, 0, "WEIR_EXPIRE_RECORDS=restored pulumi up --yes --skip-preview")
	c.wantDeleted(t, "restored", 45)
}

func (c expiryCluster) run(t *testing.T, code int, line string) string {
	t.Helper()
	return c.loggedOps(t, code, append(strings.Fields(line), "--stack", expiryStack)...)
}

func (c expiryCluster) up(t *testing.T, code int, flags string) string {
	t.Helper()
	return c.run(t, code, "up --no-verify "+flags)
}

func (c expiryCluster) edit(t *testing.T, from, to string) {
	t.Helper()
	text, err := os.ReadFile(filepath.Join(c.dir, "Pulumi."+expiryStack+".yaml"))
	check(t, err)
	wantAll(t, string(text), from)
	check(t, c.write(expiryStack, strings.Replace(string(text), from, to, 1)))
}

// produce spreads n records of the given age and size over the partitions.
func (c expiryCluster) produce(t *testing.T, topic string, n, days, size int) {
	t.Helper()
	producer, err := sarama.NewSyncProducerFromClient(c.client)
	check(t, err)
	defer producer.Close()
	var records []*sarama.ProducerMessage
	for i := range n {
		value := make(sarama.ByteEncoder, size)
		rand.Read(value)
		records = append(records, &sarama.ProducerMessage{Topic: topic, Key: sarama.StringEncoder(strconv.Itoa(i)), Value: value, Timestamp: time.Now().AddDate(0, 0, -days)})
	}
	check(t, producer.SendMessages(records))
}

func (c expiryCluster) wantPredicted(t *testing.T, topic string, records int64, needsConsent bool) {
	t.Helper()
	var plan struct{ Expiries []expiry.Expiry }
	c.decode(t, &plan, "preview", "--stack", expiryStack)
	if e := plan.Expiries; len(e) != 1 || e[0].Topic != topic || e[0].Records != records || e[0].Bytes == 0 || e[0].NeedsConsent != needsConsent {
		t.Errorf("got %#v, want %d records of %s, and needsConsent %t", e, records, topic, needsConsent)
	}
}

// wantDeleted waits until the log start offsets of a topic add up to want.
func (c expiryCluster) wantDeleted(t *testing.T, topic string, want int64) {
	t.Helper()
	partitions, err := c.client.Partitions(topic)
	check(t, err)
	var deleted int64
	defer func() { t.Logf("Kafka deleted %d records of %s, want %d", deleted, topic, want) }()
	eventually(t, "Kafka has deleted the expected records", func() bool {
		deleted = 0
		for _, p := range partitions {
			start, err := c.client.GetOffset(topic, p, sarama.OffsetOldest)
			if deleted += start; err != nil {
				return false
			}
		}
		return deleted == want
	})
}
