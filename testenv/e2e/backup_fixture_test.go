package e2e

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/IBM/sarama"
)

// backupSlow extends the timeouts of the backup commands for a busy host.
const backupSlow = "WEIR_SLOW=4"

// backupCluster is a secured cluster whose user "app" may do anything with topics.
type backupCluster struct {
	project
	network string
	brokers int
	version string
}

// backupTopics have three partitions each, of which the last stays empty. The second one is compacted.
var backupTopics = []string{"orders", "orders.table"}

func newBackupCluster(t *testing.T, stack, network string, brokers int) backupCluster {
	return backupCluster{newProject(t, stack).withContainers(t, "m", brokers).withEnv(backupSlow), network, brokers, "4.4.0"}
}

// stackFile returns the stack file with more sections. Secrets can follow them, with an indentation of two spaces.
func (c backupCluster) stackFile(sections string) string {
	text := "config:\n  weir:cluster:\n    machines:\n"
	for i := 1; i <= c.brokers; i++ {
		text += fmt.Sprintf("      - {name: m%d, address: %s.1%[1]d, container: true}\n", i, c.network)
	}
	return text + fmt.Sprintf(`    containers: {subnet: %s.0/24}
    kafka:
      mode: kraft
      version: %s
      heap: 384m
      jvmOptions: %q
      config: {log.cleaner.dedupe.buffer.size: 4194304, log.cleaner.backoff.ms: 1000, offsets.topic.num.partitions: 3, transaction.state.log.num.partitions: 1, group.initial.rebalance.delay.ms: 0,
        producer.id.expiration.check.interval.ms: 100}
      tls: {}
      security: {}
    users: {app: {authentication: mtls, acls: [{allow: [All], topics: ["*"], groups: ["*"], transactionalIds: ["*"]}]}}
    %s
`, c.network, c.version, quickJVM, sections)
}

func (c backupCluster) createTopics(t *testing.T) {
	c.mustOps(t, 0, "topic", "create", "orders", "--partitions", "3", "--config", "retention.ms=86400000", "--yes")
	c.mustOps(t, 0, "topic", "create", "orders.table", "--partitions", "3", "--config", "cleanup.policy=compact", "--config", "message.timestamp.type=LogAppendTime", "--config", "segment.ms=500", "--config", "min.cleanable.dirty.ratio=0.01", "--yes")
}

func (c backupCluster) client(t *testing.T, user string, change func(*sarama.Config)) sarama.Client {
	t.Helper()
	config := sarama.NewConfig()
	config.Version, config.Metadata.AllowAutoTopicCreation, config.Metadata.Retry.Max = sarama.V3_6_0_0, false, 100
	config.Net.TLS.Enable, config.Net.TLS.Config = true, userTLSConfig(t, c.ca(t), user, time.Now())
	config.Producer.Return.Successes, config.Producer.RequiredAcks, config.Producer.Partitioner = true, sarama.WaitForAll, sarama.NewManualPartitioner
	change(config)
	client, err := newReadingClient([]string{c.network + ".11:9094"}, config)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = client.Close() })
	return client
}

// transact writes three transactions, of which the second is aborted. The round selects the compression type.
func (c backupCluster) transact(t *testing.T, round int) error {
	client := c.client(t, "app", func(config *sarama.Config) {
		p := &config.Producer
		p.Idempotent, p.Transaction.ID, p.Transaction.Retry.Max, config.Net.MaxOpenRequests = true, "load", 600, 1
		p.Compression, p.Retry.Max = sarama.CompressionCodec(round%5), 600
	})
	defer client.Close()
	producer, err := sarama.NewSyncProducerFromClient(client)
	if err != nil {
		return err
	}
	for i, end := range []func() error{producer.CommitTxn, producer.AbortTxn, producer.CommitTxn} {
		if err == nil {
			err = errors.Join(producer.BeginTxn(), producer.SendMessages(backupRecords(fmt.Sprint([]string{"first", "aborted", "last"}[i], round))), end())
		}
	}
	return errors.Join(err, producer.Close())
}

// backupRecords includes null and empty keys, values and header values, and keys that repeat.
func backupRecords(label string) (all []*sarama.ProducerMessage) {
	for _, topic := range backupTopics {
		for i := range 40 {
			text := fmt.Append(nil, label, "-", i)
			m := &sarama.ProducerMessage{Topic: topic, Partition: int32(i % 2), Key: sarama.ByteEncoder([][]byte{text, {}, []byte("same")}[i%3])}
			m.Value = sarama.ByteEncoder([][]byte{nil, {}, text}[min(2, i%7)])
			m.Headers = []sarama.RecordHeader{{Key: []byte("h"), Value: text}, {Key: []byte("h")}, {Key: []byte("e"), Value: []byte{}}}[:i%4]
			if topic == "orders" && i%5 == 0 {
				m.Key = nil
			}
			all = append(all, m)
		}
	}
	return all
}

func (c backupCluster) mustTransact(t *testing.T, round int) {
	t.Helper()
	if err := c.transact(t, round); err != nil {
		t.Fatal(err)
	}
}

// kcat returns a line for each committed record, ordered by partition. It has everything except the offset.
func (c backupCluster) kcat(t *testing.T, args ...string) []string {
	t.Helper()
	ctx, cancel := context.WithTimeout(t.Context(), 3*time.Minute)
	defer cancel()
	common := []string{"-F", filepath.Join(c.dir, "client-app", "librdkafka.conf"), "-e", "-E", "-m", "60", "-q", "-f", `%p %T %K:%k %S:%s %h\n`, "-X", "auto.offset.reset=earliest"}
	cmd, stderr := exec.CommandContext(ctx, "kcat", append(common, args...)...), new(bytes.Buffer)
	cmd.Stderr = stderr
	out, err := cmd.Output()
	if err != nil {
		t.Fatalf("kcat %q: %v\n%s", args, err, stderr)
	}
	return slices.SortedStableFunc(strings.Lines(string(out)), func(a, b string) int { return int(a[0]) - int(b[0]) })
}

func (c backupCluster) records(t *testing.T, topic string) []string {
	return c.kcat(t, "-C", "-t", topic)
}

// remaining reads the rest of a topic as the group "shop", and commits.
func (c backupCluster) remaining(t *testing.T, topic string) []string {
	return c.kcat(t, "-G", "shop", topic)
}

// backupState holds the records of each topic, and those that the group has not read.
type backupState struct {
	at                 string
	records, remaining map[string][]string
}

// snapshot leaves the group in the middle of the topics, records the state, and then moves the group on.
func (c backupCluster) snapshot(t *testing.T) backupState {
	client := c.client(t, "app", func(*sarama.Config) {})
	s := backupState{records: map[string][]string{}, remaining: map[string][]string{}}
	for _, topic := range backupTopics {
		eventually(t, "the group commits", func() bool { return commitInGaps(client, topic) })
		s.records[topic] = c.records(t, topic)
	}
	s.at = time.Now().UTC().Format(time.RFC3339Nano)
	for _, topic := range backupTopics {
		if s.remaining[topic] = c.remaining(t, topic); len(s.remaining[topic]) == 0 || len(s.remaining[topic]) >= len(s.records[topic]) {
			t.Fatalf("%s: got %d of %d records unread, want some but not all", topic, len(s.remaining[topic]), len(s.records[topic]))
		}
	}
	return s
}

// commitInGaps puts the group into the last aborted transaction of one partition, and at an overwritten key of another.
func commitInGaps(client sarama.Client, topic string) bool {
	end, err1 := client.GetOffset(topic, 0, sarama.OffsetNewest)
	err2 := client.RefreshCoordinator("shop")
	coordinator, err3 := client.Coordinator("shop")
	if errors.Join(err1, err2, err3) != nil {
		return false
	}
	request := &sarama.OffsetCommitRequest{Version: 5, ConsumerGroup: "shop", ConsumerGroupGeneration: -1}
	request.AddBlock(topic, 0, end-30, 0, "")
	request.AddBlock(topic, 1, 5, 0, "")
	response, err := coordinator.CommitOffset(request)
	return err == nil && response.Errors[topic][0] == sarama.ErrNoError && response.Errors[topic][1] == sarama.ErrNoError
}

func (c backupCluster) wantState(t *testing.T, s backupState, source, target string) {
	t.Helper()
	wantLines(t, target, c.records(t, target), s.records[source])
	wantLines(t, "the group's rest of "+target, c.remaining(t, target), s.remaining[source])
}

func wantLines(t *testing.T, what string, got, want []string) {
	t.Helper()
	i := 0
	for i < min(len(got), len(want)) && got[i] == want[i] {
		i++
	}
	if t.Logf("%s: %d records", what, len(got)); i < max(len(got), len(want)) {
		t.Errorf("%s: got %d records, want %d; record %d is %.200q, want %.200q", what, len(got), len(want), i, got[i:min(i+1, len(got))], want[i:min(i+1, len(want))])
	}
}
