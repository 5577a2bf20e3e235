package cluster_test

import (
	"errors"
	"fmt"
	"testing"

	"weir/provision/kafka"
	"weir/provision/kafka/cluster"
	"weir/provision/kafka/kafkatest"
)

func topicAdmin(t *testing.T) (*kafkatest.TopicBroker, *cluster.Admin) {
	t.Helper()
	b := kafkatest.StartTopicBroker(t)
	admin, err := cluster.NewAdmin([]string{b.Address}, kafka.VersionOrDefault(kafka.DefaultVersion), nil, nil)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = admin.Close() })
	return b, admin
}

func numberedTopics(count int, partitions int32) (all []kafka.Topic) {
	for i := range count {
		all = append(all, kafka.Topic{Name: fmt.Sprint("topic-", i), Partitions: partitions, ReplicationFactor: 1})
	}
	return all
}

func TestTopicRequests_DoNotGrowWithOtherTopics(t *testing.T) {
	b, admin := topicAdmin(t)
	topics := numberedTopics(100, 2)
	for _, topic := range topics {
		if _, err := admin.Describe(t.Context(), topic.Name); !errors.Is(err, kafka.ErrNoTopic) {
			t.Fatalf("%s before its creation: got %v, want %v", topic.Name, err, kafka.ErrNoTopic)
		}
		if err := errors.Join(admin.Create(t.Context(), topic), admin.TopicReady(t.Context(), topic), admin.SpreadLeaders(t.Context(), topic.Name)); err != nil {
			t.Fatal(err)
		}
		if got, err := admin.Describe(t.Context(), topic.Name); err != nil || !kafka.Compare(topic, got).Empty() {
			t.Fatalf("got %+v and %v, want %+v", got, err, topic)
		}
	}
	const perTopic = 12 // four calls, each with the topic's metadata and config, and the sentinel topic
	if got := b.Described(); got > perTopic*len(topics) {
		t.Errorf("the broker described %d topics, want at most %d for each of %d", got, perTopic, len(topics))
	}
}

func TestDescribe_DistrustsRestartedBroker(t *testing.T) {
	b, admin := topicAdmin(t)
	topic := numberedTopics(1, 1)[0]
	if err := errors.Join(admin.Create(t.Context(), topic), admin.TopicReady(t.Context(), topic)); err != nil {
		t.Fatal(err)
	}
	b.Restart()
	if _, err := admin.Describe(t.Context(), topic.Name); err == nil || errors.Is(err, kafka.ErrNoTopic) {
		t.Errorf("got %v, want an error other than %v", err, kafka.ErrNoTopic)
	}
}

func TestBrokerProbe_ListsNoTopics(t *testing.T) {
	b, admin := topicAdmin(t)
	for _, topic := range numberedTopics(10, 1) {
		if err := admin.Create(t.Context(), topic); err != nil {
			t.Fatal(err)
		}
	}
	before := b.Described()
	_, err := admin.ExcludeUnreachable(t.Context(), cluster.View{Brokers: map[int32]string{1: b.Address}}, 2)
	if described := b.Described() - before; err != nil || described > 1 {
		t.Errorf("got %d described topics and %v, want at most one", described, err)
	}
	if v, err := admin.View(t.Context()); err != nil || len(v.Partitions) != 10 {
		t.Errorf("got %d partitions and %v afterward, want the same 10", len(v.Partitions), err)
	}
}
