package kafka

import (
	"testing"
)

func TestSpec_ReplicationDefaultsScaleWithBrokerCount(t *testing.T) {
	for _, test := range []struct{ brokers, replicas, inSync int }{
		{1, 1, 1}, {2, 2, 1}, {3, 3, 2}, {5, 3, 2},
	} {
		s := Spec{Brokers: make([]Broker, test.brokers)}
		if s.replicas() != test.replicas || s.MinInsyncReplicas() != test.inSync {
			t.Errorf("%d brokers: %d replicas, %d in sync; want %d, %d",
				test.brokers, s.replicas(), s.MinInsyncReplicas(), test.replicas, test.inSync)
		}
	}
}
