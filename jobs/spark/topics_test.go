package spark

import (
	"fmt"
	"math/rand/v2"
	"testing"
	"time"

	"github.com/IBM/sarama"

	"weir/jobs/behavior"
	"weir/jobs/popularity/snapshot"
)

var compact = "compact"

var compacted = sarama.TopicDetail{NumPartitions: 2, ReplicationFactor: 1, ConfigEntries: map[string]*string{"cleanup.policy": &compact}}

func createTopics(t *testing.T, client sarama.Client) {
	t.Helper()
	admin, err := sarama.NewClusterAdminFromClient(client)
	if err != nil {
		t.Fatal(err)
	}
	topics := map[string]sarama.TopicDetail{topic: {NumPartitions: partitions, ReplicationFactor: 1}}
	for _, of := range []string{"go", "spark"} {
		topics[of+".popularity"], topics[of+".dead-letter"] = compacted, compacted
	}
	for name, detail := range topics {
		if err := admin.CreateTopic(name, &detail, false); err != nil {
			t.Fatal(err)
		}
	}
}

func send(t *testing.T, client sarama.Client, random *rand.Rand, n int) {
	t.Helper()
	producer, err := sarama.NewSyncProducerFromClient(client)
	if err != nil {
		t.Fatal(err)
	}
	defer producer.Close()
	messages := make([]*sarama.ProducerMessage, n)
	for i := range messages {
		messages[i] = &sarama.ProducerMessage{Topic: topic, Partition: random.Int32N(partitions), Timestamp: time.UnixMilli(1_790_000_000_000 + int64(i))}
		if value := record(random); value != nil {
			messages[i].Value = sarama.ByteEncoder(value)
		}
	}
	if err := producer.SendMessages(messages); err != nil {
		t.Fatal(err)
	}
}

// read returns all messages in a topic, partition by partition.
func read(t *testing.T, client sarama.Client, topic string) (all []*sarama.ConsumerMessage) {
	t.Helper()
	consumer, err := sarama.NewConsumerFromClient(client)
	if err != nil {
		t.Fatal(err)
	}
	defer consumer.Close()
	partitions, err := client.Partitions(topic)
	if err != nil {
		t.Fatal(err)
	}
	for _, partition := range partitions {
		end, err := client.GetOffset(topic, partition, sarama.OffsetNewest)
		if err != nil {
			t.Fatal(err)
		}
		if end == 0 {
			continue
		}
		messages, err := consumer.ConsumePartition(topic, partition, 0)
		if err != nil {
			t.Fatal(err)
		}
		for m := range messages.Messages() {
			if all = append(all, m); m.Offset == end-1 {
				break
			}
		}
		_ = messages.Close() // everything needed has been read
	}
	return all
}

// view returns the materialized snapshot topic and its latest ranking.
func view(t *testing.T, client sarama.Client, topic string) (v snapshot.View, top snapshot.Top) {
	t.Helper()
	for _, m := range read(t, client, topic) {
		message, err := snapshot.Decode(m.Key, m.Value)
		if err != nil {
			t.Fatal(err)
		}
		if v.Add(message); message.Top != nil {
			top = *message.Top
		}
	}
	return v, top
}

// counted reports whether the totals and the ranking in a snapshot topic cover all input records.
func counted(t *testing.T, client sarama.Client, snapshots string) bool {
	t.Helper()
	v, top := view(t, client, snapshots)
	for partition := range int32(partitions) {
		end, err := client.GetOffset(topic, partition, sarama.OffsetNewest)
		if err != nil {
			t.Fatal(err)
		}
		if s, whole := v.Snapshot(partition); !whole || s.NextOffset != end || top.Offsets[partition] != end {
			return false
		}
	}
	return true
}

// deadLetters returns the headers and values of a dead-letter topic, by key.
func deadLetters(t *testing.T, client sarama.Client, topic string) map[string]string {
	t.Helper()
	all := map[string]string{}
	for _, m := range read(t, client, topic) {
		var headers []string
		for _, h := range m.Headers {
			headers = append(headers, fmt.Sprintf("%s=%s", h.Key, h.Value))
		}
		all[string(m.Key)] = fmt.Sprintf("%s %q", headers, m.Value)
	}
	return all
}

// added sums the Added fields of all publications in a topic, by record key.
func added(t *testing.T, client sarama.Client, topic string) map[string]behavior.Sums {
	t.Helper()
	var publications snapshot.Assembler
	next, all := map[int32]int64{}, map[string]behavior.Sums{}
	for _, m := range read(t, client, topic) {
		message, err := snapshot.Decode(m.Key, m.Value)
		if err != nil {
			t.Fatal(err)
		}
		p, complete := publications.Add(message)
		if !complete {
			continue
		}
		if p.From >= 0 && p.From != next[p.Partition] {
			t.Errorf("partition %d: a publication begins at %d, and the one before ended at %d", p.Partition, p.From, next[p.Partition])
		}
		next[p.Partition] = p.NextOffset
		for page, changed := range p.News {
			key := snapshot.PageKey(p.Partition, page)
			sums := all[key]
			if changed.Added == nil {
				sums = changed.Sums
			} else if err := sums.Add(*changed.Added); err != nil {
				t.Fatal(err)
			}
			all[key] = sums
		}
	}
	return all
}
