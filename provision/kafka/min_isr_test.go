package kafka_test

import (
	"testing"

	"weir/provision/kafka"
)

func TestTopic_NeedsAllAndWithSpareReplica(t *testing.T) {
	for _, c := range []struct {
		name, version string
		topic         kafka.Topic
		brokerDefault int
		needsAll      bool
		gets          string // min.insync.replicas given to a new topic
	}{
		{"three replicas, min ISR 2", kafka.Newest, kafka.Topic{ReplicationFactor: 3}, 2, false, ""},
		{"two replicas, min ISR 2", kafka.DefaultVersion, kafka.Topic{ReplicationFactor: 2}, 2, true, "1"},
		{"two replicas, topic override of 1", kafka.DefaultVersion, kafka.Topic{ReplicationFactor: 2, Config: map[string]string{kafka.MinISRKey: "1"}}, 2, false, "1"},
		{"three replicas, topic override of 3", kafka.DefaultVersion, kafka.Topic{ReplicationFactor: 3, Config: map[string]string{kafka.MinISRKey: "3"}}, 2, true, "3"},
		{"min ISR above the replication factor", kafka.Newest, kafka.Topic{ReplicationFactor: 3}, 4, true, "2"},
		{"single replica", kafka.Newest, kafka.Topic{ReplicationFactor: 1}, 2, false, ""},
		{"single replica on Kafka 0.8 with min ISR 2", "0.8.2.1", kafka.Topic{ReplicationFactor: 1}, 2, true, "1"},
	} {
		v, _ := kafka.LookUp(c.version)
		if got := c.topic.NeedsAll(v, c.brokerDefault); got != c.needsAll {
			t.Errorf("%s: needs all replicas: %t", c.name, got)
		}
		if got := c.topic.Spared(v, c.brokerDefault).Config[kafka.MinISRKey]; got != c.gets {
			t.Errorf("%s: a new one gets %q, want %q", c.name, got, c.gets)
		}
	}
}
