//go:build soak

package e2e

import (
	"context"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/IBM/sarama"

	"weir/provision/connect/mirror"
	"weir/provision/kafka/client/adminapi"
)

// kafkaEnd reads and changes one end of a mirror without weir's code.
type kafkaEnd struct {
	shopClient
	client sarama.Client
	admin  sarama.ClusterAdmin
}

func must[T any](value T, err error) func(*testing.T) T {
	return func(t *testing.T) T {
		t.Helper()
		check(t, err)
		return value
	}
}

func check(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

func newKafkaEnd(t *testing.T, address string, login *adminapi.Login) kafkaEnd {
	e := kafkaEnd{shopClient: newShopClient(t, address, login)}
	e.config.Producer.Partitioner, e.config.Producer.MaxMessageBytes = sarama.NewManualPartitioner, 8<<20
	e.client = must(newReadingClient(e.brokers, e.config))(t)
	e.admin = must(sarama.NewClusterAdminFromClient(e.client))(t)
	t.Cleanup(func() { _ = e.admin.Close() })
	return e
}

func (e kafkaEnd) exists(t *testing.T, topic string) bool {
	t.Helper()
	check(t, e.client.RefreshMetadata())
	return slices.Contains(must(e.client.Topics())(t), topic)
}

// create creates a topic with settings of the form key=value.
func (e kafkaEnd) create(t *testing.T, topic string, partitions int32, settings ...string) {
	t.Helper()
	detail := &sarama.TopicDetail{NumPartitions: partitions, ReplicationFactor: 1, ConfigEntries: map[string]*string{}}
	for _, setting := range settings {
		key, value, _ := strings.Cut(setting, "=")
		detail.ConfigEntries[key] = &value
	}
	eventuallyWithin(t, time.Minute, "the creation of "+topic, func() bool { // with ZooKeeper, a deletion may still be pending
		return e.admin.CreateTopic(topic, detail, false) == nil
	})
	eventuallyWithin(t, time.Minute, "a leader for "+topic, func() bool {
		_, err := e.client.GetOffset(topic, partitions-1, sarama.OffsetNewest)
		return err == nil
	})
}

func (e kafkaEnd) delete(t *testing.T, topic string) {
	t.Helper()
	if err := e.admin.DeleteTopic(topic); !errors.Is(err, sarama.ErrUnknownTopicOrPartition) {
		check(t, err)
	}
	eventuallyWithin(t, time.Minute, "the deletion of "+topic, func() bool { return !e.exists(t, topic) })
}

func (e kafkaEnd) setting(t *testing.T, topic, key string) string {
	t.Helper()
	return must(describeSetting(e.admin, sarama.TopicResource, topic, key))(t)
}

func (e kafkaEnd) alter(t *testing.T, topic, key, value string) {
	t.Helper()
	change := map[string]sarama.IncrementalAlterConfigsEntry{key: {Operation: sarama.IncrementalAlterConfigsOperationSet, Value: &value}}
	check(t, e.admin.IncrementalAlterConfig(sarama.TopicResource, topic, change, false))
	eventuallyWithin(t, time.Minute, key+" of "+topic, func() bool { return e.setting(t, topic, key) == value })
}

// describeSetting returns one setting of a topic or broker, or "" if it has no such setting.
func describeSetting(admin sarama.ClusterAdmin, kind sarama.ConfigResourceType, name, key string) (string, error) {
	found, err := admin.DescribeConfigs([]*sarama.ConfigResource{{Type: kind, Name: name, ConfigNames: []string{key}}}, sarama.DescribeConfigsOptions{})
	switch {
	case err != nil:
		return "", err
	case found[0].ErrorCode != sarama.ErrNoError:
		return "", found[0].ErrorCode
	case len(found[0].Configs) == 0:
		return "", nil
	}
	return found[0].Configs[0].Value, nil
}

// numbers returns records for partition 0 whose values are the numbers from first to last.
func numbers(topic string, first, last int) (all []*sarama.ProducerMessage) {
	for n := first; n <= last; n++ {
		all = append(all, &sarama.ProducerMessage{Topic: topic, Value: sarama.StringEncoder(strconv.Itoa(n))})
	}
	return all
}

// keyed gives each record its value as its key.
func keyed(records []*sarama.ProducerMessage) []*sarama.ProducerMessage {
	for _, r := range records {
		r.Key = r.Value
	}
	return records
}

// join starts a member of a group that commits nothing.
func (e kafkaEnd) join(t *testing.T, group, topic string) (leave func()) {
	t.Helper()
	member := exec.CommandContext(t.Context(), "kcat", "-b", e.brokers[0], "-q", "-X", "enable.auto.offset.store=false", "-G", group, topic)
	check(t, member.Start())
	await := func(state ...string) {
		eventuallyWithin(t, time.Minute, group+" to be "+state[0], func() bool {
			found, err := e.admin.DescribeConsumerGroups([]string{group})
			return err == nil && slices.Contains(state, found[0].State)
		})
	}
	await("Stable")
	return func() {
		check(t, errors.Join(member.Process.Signal(os.Interrupt), member.Wait()))
		await("Empty", "Dead")
	}
}

// send writes records, with changes to the producer's settings.
func (e kafkaEnd) send(t *testing.T, records []*sarama.ProducerMessage, changes ...func(*sarama.Config)) {
	t.Helper()
	config := *e.config
	for _, change := range changes {
		change(&config)
	}
	producer := must(sarama.NewSyncProducer(e.brokers, &config))(t)
	check(t, errors.Join(producer.SendMessages(records), producer.Close()))
}

// transact writes records in one transaction.
func (e kafkaEnd) transact(t *testing.T, records []*sarama.ProducerMessage, commit bool) {
	t.Helper()
	config := *e.config
	config.Producer.Transaction.ID = "shop"
	producer := must(sarama.NewSyncProducer(e.brokers, &config))(t)
	end := producer.AbortTxn
	if commit {
		end = producer.CommitTxn
	}
	check(t, errors.Join(producer.BeginTxn(), producer.SendMessages(records), end(), producer.Close()))
}

func (e kafkaEnd) bounds(t *testing.T, topic string) (start, end int64) {
	t.Helper()
	return must(e.client.GetOffset(topic, 0, sarama.OffsetOldest))(t), must(e.client.GetOffset(topic, 0, sarama.OffsetNewest))(t)
}

func (e kafkaEnd) commit(t *testing.T, group, topic string, partition int32, offset int64) {
	t.Helper()
	request := &sarama.OffsetCommitRequest{Version: 2, ConsumerGroup: group, ConsumerGroupGeneration: -1, RetentionTime: -1}
	request.AddBlock(topic, partition, offset, 0, "")
	eventuallyWithin(t, time.Minute, "a commit for "+group, func() bool {
		coordinator, err := e.client.Coordinator(group)
		if err != nil {
			return false
		}
		response, err := coordinator.CommitOffset(request)
		return err == nil && response.Errors[topic][partition] == sarama.ErrNoError
	})
}

// committed returns a group's offset in partition 0, or -1.
func (e kafkaEnd) committed(t *testing.T, group, topic string) int64 {
	t.Helper()
	return must(e.admin.ListConsumerGroupOffsets(group, map[string][]int32{topic: {0}}))(t).GetBlock(topic, 0).Offset
}

// kcatValues returns the committed values of partition 0 from an offset on.
func kcatValues(t *testing.T, topic string, from int64, connection ...string) []string {
	t.Helper()
	ctx, cancel := context.WithTimeout(t.Context(), time.Minute)
	defer cancel()
	var stderr strings.Builder
	cmd := exec.CommandContext(ctx, "kcat", append(connection, "-C", "-e", "-q", "-t", topic, "-p", "0", "-o", strconv.FormatInt(from, 10), "-X", "auto.offset.reset=error")...)
	cmd.Stderr = &stderr
	out, err := cmd.Output()
	if err != nil {
		t.Fatalf("read %s from offset %d: %v\n%s", topic, from, err, &stderr)
	}
	return strings.Fields(string(out))
}

// mirrorLab is a Kafka 3.9 source with a retention of 90 days and large records, and a secured 4.4 target.
type mirrorLab struct {
	old, next      sshStack
	source, target kafkaEnd
	base           string
}

func newMirrorLab(t *testing.T) *mirrorLab {
	m := &mirrorLab{old: newSSHStack(t, "old", 4), next: newSSHStack(t, "next", 5)}
	m.old.up(t, 0, strings.Replace(oldSections, "config: {", "config: {log.cleaner.backoff.ms: 1000, log.retention.hours: 2160, message.max.bytes: 5000000, ", 1))
	m.base = strings.Replace(fmt.Sprintf(securedBroker, m.next.machines[0].Name), "config: {", "config: {log.retention.check.interval.ms: 5000, ", 1) +
		"users:\n  shop: {acls: [{allow: [All], topics: [\"*\"], groups: [\"*\"]}, {allow: [All], transactionalIds: [shop]}]}\n  auditor: {authentication: mtls, read: [\"*\"]}\nconnect:\n  jvmOptions: \"" + quickJVM + "\"\n"
	m.next.declare(t, m.base)
	m.next.setSecret(t, "password.shop", mirrorPassword)
	m.next.up(t, 0, m.base)
	m.next.mustOps(t, 0, "user", "credentials", "auditor")
	ca := m.next.ca(t).Certificate
	m.source = newKafkaEnd(t, m.old.machines[0].Address+":9092", nil)
	m.target = newKafkaEnd(t, m.next.machines[0].Address+":9096", &adminapi.Login{User: "shop", Password: mirrorPassword, Mechanism: "SCRAM-SHA-512", Authority: ca})
	return m
}

// mirrorOf declares a mirror that refreshes every few seconds.
func (m *mirrorLab) mirrorOf(name, keys string) string {
	return fmt.Sprintf("    - {name: %s, from: {bootstrap: %q}, %s, config: {refresh.topics.interval.seconds: 3, refresh.groups.interval.seconds: 3}}\n", name, m.source.brokers[0], keys)
}

func (m *mirrorLab) with(mirrors ...string) string {
	return m.base + "  mirrors:\n" + strings.Join(mirrors, "")
}

func (m *mirrorLab) copied(t *testing.T, topic string, from int64, flags ...string) []string {
	t.Helper()
	return kcatValues(t, topic, from, append(flags, "-F", filepath.Join(m.next.dir, "client-auditor", "librdkafka.conf"))...)
}

func (m *mirrorLab) original(t *testing.T, topic string, from int64, flags ...string) []string {
	t.Helper()
	return kcatValues(t, topic, from, append(flags, "-b", m.source.brokers[0])...)
}

func (m *mirrorLab) awaitSafe(t *testing.T) {
	t.Helper()
	m.next.awaitMirror(t, "a safe cutover", func(s mirror.Status) bool { return s.Safe })
}

// awaitBlockers waits until the status names all of the reasons, and requires that it is never safe until then.
func (m *mirrorLab) awaitBlockers(t *testing.T, reasons ...string) {
	t.Helper()
	m.next.awaitMirror(t, strings.Join(reasons, "; "), func(s mirror.Status) bool {
		if s.Safe {
			t.Fatalf("got safe, want the reasons %q", reasons)
		}
		return !slices.ContainsFunc(reasons, func(reason string) bool { return !strings.Contains(strings.Join(s.Blockers, "\n"), reason) })
	})
}

// wantEqual requires the same values in partition 0 of both clusters.
func (m *mirrorLab) wantEqual(t *testing.T, topic string, count int) {
	t.Helper()
	start, _ := m.source.bounds(t, topic)
	if there, here := m.original(t, topic, start), m.copied(t, topic, 0); len(there) != count || !slices.Equal(there, here) {
		t.Errorf("topic %s: got %d records in the source and %d in the copy, want %d equal ones", topic, len(there), len(here), count)
	}
}

// createTable creates a topic in the source whose tombstones expire within seconds.
func (m *mirrorLab) createTable(t *testing.T, topic, policy string) {
	t.Helper()
	m.source.create(t, topic, 1, "cleanup.policy="+policy, "delete.retention.ms=500", "segment.ms=500", "min.cleanable.dirty.ratio=0")
}

// expireTombstone deletes a key while the mirror is paused, and calls produce until the source has dropped the tombstone.
func (m *mirrorLab) expireTombstone(t *testing.T, topic, key string, produce func()) {
	t.Helper()
	pace(t.Context(), 2*time.Second) // the broker holds the task's last fetch for 500 ms
	m.source.send(t, []*sarama.ProducerMessage{{Topic: topic, Key: sarama.StringEncoder(key)}})
	eventuallyWithin(t, 2*time.Minute, "the expiry of the tombstone", func() bool {
		produce() // the cleaner skips the active segment
		start, _ := m.source.bounds(t, topic)
		return pace(t.Context(), time.Second) && !slices.Contains(m.original(t, topic, start, "-f", "%k\n"), key)
	})
}
