package topic

import (
	"strings"
	"testing"

	"weir/provision/kafka/cluster"
)

// In Kafka 4, a leaderless partition has an empty ISR. The brokers that may have more records are in its
// eligible leader replicas (ELR).
func TestLost_ReportsRecordsOnStoppedBroker(t *testing.T) {
	p := cluster.Partition{Topic: "clicks", Leader: 2, Replicas: []int32{1, 2, 3}, ELR: []int32{1}}
	copies := map[int32]cluster.Copy{2: {End: 1000}, 3: {End: 900}}
	for _, c := range []struct {
		name  string
		marks map[int32]map[string]int64
		want  string
	}{
		{"its disk is there", map[int32]map[string]int64{1: {"clicks-0": 1500}}, "broker 1 still has its data, and 500 records more that were acknowledged: start it instead"},
		{"its disk is gone", nil, "what only broker 1 had is lost"},
	} {
		if got := lost(p, copies, c.marks); !strings.Contains(got, c.want) {
			t.Errorf("%s: got %q, want %q in it", c.name, got, c.want)
		}
	}
}
