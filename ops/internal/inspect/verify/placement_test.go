package verify

import (
	"reflect"
	"testing"

	"github.com/IBM/sarama"

	"weir/provision/inventory"
	"weir/provision/kafka/client/adminapi"
	"weir/provision/kafka/cluster"
)

func TestMisplaced_MovesOnlyPartitionsThatRestrictBatches(t *testing.T) {
	c := &checker{cluster: inventory.Cluster{Kafka: &inventory.Kafka{Brokers: map[string]int32{"a": 1, "b": 2, "c": 3, "d": 4, "e": 5, "f": 6}}}}
	metadata := &sarama.MetadataResponse{}
	for id := range int32(6) {
		metadata.AddBroker("192.0.2.1:9092", id+1)
	}
	for topic, assignment := range map[string][][]int32{"orders": {{1, 3, 5}, {2, 4, 6}}, ProbeTopic: {{1, 2, 3}, {2, 6, 4}}} {
		for i, replicas := range assignment {
			metadata.AddTopicPartition(topic, int32(i), replicas[0], replicas, replicas, nil, sarama.ErrNoError)
		}
	}
	if got, want := c.misplaced(cluster.ViewOf(metadata)), []adminapi.Assignment{{Topic: ProbeTopic, Replicas: []int32{1, 3, 5}}}; !reflect.DeepEqual(got, want) {
		t.Errorf("got %v, want %v", got, want)
	}
	metadata.Brokers = metadata.Brokers[1:]
	if got := c.misplaced(cluster.ViewOf(metadata)); len(got) > 0 {
		t.Errorf("with a broker down: got %v, want no moves", got)
	}
}
