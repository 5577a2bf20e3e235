package e2e

import (
	"fmt"
	"slices"
	"testing"

	"github.com/IBM/sarama"

	"weir/jobs/popularity/snapshot"
)

// quickCleaner lowers the log cleaner backoff from 15s to 100ms.
func quickCleaner(t *testing.T) {
	t.Helper()
	alterBroker(t, "", "log.cleaner.backoff.ms", "100")
}

// compactable returns a topic configuration that compacts everything except the latest records almost
// immediately.
func compactable() map[string]*string {
	settings := map[string]*string{}
	for key, value := range map[string]string{
		"cleanup.policy": "compact", "segment.ms": "100", "min.cleanable.dirty.ratio": "0.001", "delete.retention.ms": "100",
	} {
		settings[key] = &value
	}
	return settings
}

// compacted waits until a partition has one record per key and returns those records. The key that it writes to
// force segment rolls is exempt.
func (l *floodTopic) compacted(topic string, partition int32) (left []*sarama.ConsumerMessage) {
	l.t.Helper()
	l.until(fmt.Sprintf("%s-%d is compacted", topic, partition), func() bool {
		l.write(topic, partition, &sarama.ProducerMessage{Key: sarama.StringEncoder(snapshot.TopKey)}) // forces a segment roll
		left = nil
		l.read(topic, partition, func(m *sarama.ConsumerMessage) { left = append(left, m) })
		keys := map[string]int{}
		for _, m := range left {
			keys[string(m.Key)]++
		}
		delete(keys, snapshot.TopKey)
		return !slices.ContainsFunc(left, func(m *sarama.ConsumerMessage) bool { return keys[string(m.Key)] > 1 })
	})
	return left
}

// write produces messages to a partition in one batch and waits until they are visible to consumers.
func (l *floodTopic) write(topic string, partition int32, messages ...*sarama.ProducerMessage) {
	l.t.Helper()
	config := *l.client.Config()
	config.Producer.Return.Successes = true
	config.Producer.RequiredAcks = sarama.WaitForAll
	config.Producer.Partitioner = sarama.NewManualPartitioner
	producer, err := sarama.NewSyncProducer(brokers, &config)
	if err != nil {
		l.t.Fatal(err)
	}
	defer producer.Close()
	for _, m := range messages {
		m.Topic, m.Partition = topic, partition
	}
	if err := producer.SendMessages(messages); err != nil {
		l.t.Fatal(err)
	}
}
