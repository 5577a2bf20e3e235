package cluster_test

import (
	"strings"
	"testing"

	"weir/provision/kafka"
	"weir/provision/kafka/kafkatest"
)

func TestDescribe_CountsTargetReplicasOfMovingPartition(t *testing.T) {
	b := kafkatest.StartTopicBroker(t)
	b.Put("moving", kafkatest.Log{MovingTo: []int32{2, 3}})
	admin := b.Admin(t)
	if got, err := admin.Describe(t.Context(), "moving"); err != nil || got.ReplicationFactor != 2 {
		t.Errorf("Describe: got %+v, %v; want replication factor 2", got, err)
	}
	if got, err := admin.Topics(t.Context(), "moving"); err != nil || got[0].ReplicationFactor != 2 {
		t.Errorf("Topics: got %+v, %v; want replication factor 2", got, err)
	}
}

func TestAddPartitions_RefusedDuringAMove(t *testing.T) {
	b := kafkatest.StartTopicBroker(t)
	b.Put("moving", kafkatest.Log{MovingTo: []int32{2}})
	admin := b.Admin(t)
	for name, err := range map[string]error{
		"Change": admin.Change(t.Context(), "moving", kafka.TopicChange{Partitions: 3}),
		"Extend": admin.Extend(t.Context(), "moving", 1, [][]int32{{1, 2}}),
	} {
		if err == nil || !strings.Contains(err.Error(), "while moving-0 is being reassigned") {
			t.Errorf("%s: got %v, want a refusal", name, err)
		}
	}
}
