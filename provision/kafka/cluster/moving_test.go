package cluster_test

import (
	"testing"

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
