package kafkatest

import (
	"slices"
	"testing"
	"time"

	"github.com/IBM/sarama"
	"github.com/twmb/franz-go/pkg/kmsg"

	"weir/provision/kafka"
	"weir/provision/kafka/cluster"
)

// recordBytes is the size of each record of a Log.
const recordBytes = 100

// Log is a topic with one partition on a [TopicBroker].
type Log struct {
	Config map[string]string
	// Ages holds the age of each record, by offset. A record has 100 bytes.
	Ages []time.Duration
	// Deleted is the number of records at the start of Ages that the log no longer has.
	Deleted int64
	// MovingTo lists the brokers that replace this one in a reassignment.
	MovingTo []int32
	// Leaderless makes requests for offsets fail.
	Leaderless bool
}

// Put adds or replaces a topic.
func (b *TopicBroker) Put(name string, l Log) {
	b.mu.Lock()
	defer b.mu.Unlock()
	b.partitions[name], b.logs[name] = 1, l
}

// Delete deletes a topic, and reports whether it existed. The next topic with that name has another id.
func (b *TopicBroker) Delete(name string) (existed bool) {
	b.mu.Lock()
	defer b.mu.Unlock()
	existed = b.partitions[name] > 0
	b.remove(name)
	return existed
}

func (b *TopicBroker) remove(name string) {
	delete(b.partitions, name)
	delete(b.logs, name)
	b.deletions[name]++
}

// Configure replaces the broker's settings.
func (b *TopicBroker) Configure(s cluster.SettingSources) {
	b.mu.Lock()
	defer b.mu.Unlock()
	b.settings = s
}

// Admin returns a client that is closed when the test ends.
func (b *TopicBroker) Admin(t *testing.T) *cluster.Admin {
	t.Helper()
	admin, err := cluster.NewAdmin([]string{b.Address}, kafka.VersionOrDefault(kafka.DefaultVersion).In(kafka.ZooKeeper), nil, nil)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = admin.Close() })
	return admin
}

func (b *TopicBroker) configs(of kmsg.DescribeConfigsRequestResource) (all []kmsg.DescribeConfigsResponseResourceConfig) {
	sources := map[kmsg.ConfigSource]map[string]string{kmsg.ConfigSourceDynamicTopicConfig: b.logs[of.ResourceName].Config}
	if of.ResourceType == kmsg.ConfigResourceTypeBroker {
		sources = map[kmsg.ConfigSource]map[string]string{
			kmsg.ConfigSourceDynamicBrokerConfig: b.settings.PerBroker, kmsg.ConfigSourceDynamicDefaultBrokerConfig: b.settings.ClusterWide, kmsg.ConfigSourceStaticBrokerConfig: b.settings.File,
		}
	}
	for source, settings := range sources {
		for name, value := range settings {
			if len(of.ConfigNames) == 0 || slices.Contains(of.ConfigNames, name) {
				synonyms := []kmsg.DescribeConfigsResponseResourceConfigConfigSynonym{{Name: name, Value: &value, Source: source}}
				all = append(all, kmsg.DescribeConfigsResponseResourceConfig{Name: name, Value: &value, Source: source, ConfigSynonyms: synonyms})
			}
		}
	}
	return all
}

func (b *TopicBroker) listOffsets(request *kmsg.ListOffsetsRequest, r *kmsg.ListOffsetsResponse) {
	for _, t := range request.Topics {
		var p kmsg.ListOffsetsResponseTopicPartition
		switch l, when := b.logs[t.Topic], t.Partitions[0].Timestamp; {
		case l.Leaderless:
			p.ErrorCode = int16(sarama.ErrNotLeaderForPartition)
		case when == sarama.OffsetNewest:
			p.Offset = int64(len(l.Ages))
		case when == sarama.OffsetOldest:
			p.Offset = l.Deleted
		default:
			p.Offset = int64(slices.IndexFunc(l.Ages, func(age time.Duration) bool { return age <= time.Since(time.UnixMilli(when)) }))
		}
		r.Topics = append(r.Topics, kmsg.ListOffsetsResponseTopic{Topic: t.Topic, Partitions: []kmsg.ListOffsetsResponseTopicPartition{p}})
	}
}

func (b *TopicBroker) listReassignments(r *kmsg.ListPartitionReassignmentsResponse) {
	for name, l := range b.logs {
		if len(l.MovingTo) > 0 {
			r.Topics = append(r.Topics, kmsg.ListPartitionReassignmentsResponseTopic{Topic: name, Partitions: []kmsg.ListPartitionReassignmentsResponseTopicPartition{
				{Replicas: append([]int32{1}, l.MovingTo...), AddingReplicas: l.MovingTo, RemovingReplicas: []int32{1}},
			}})
		}
	}
}
