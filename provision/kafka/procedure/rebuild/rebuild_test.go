package rebuild

import (
	"slices"
	"testing"

	"weir/provision/kafka/client/adminapi"
	"weir/provision/kafka/cluster"
)

func TestRaisedRate(t *testing.T) {
	for _, c := range []struct {
		name, declared        string
		current, inflow, want int64 // MiB/s
	}{
		{"a declared rate that is slow but finishes", "10MiB/s", 10, 9, 0},
		{"a declared rate that the writes use up", "10MiB/s", 10, 10, 15},
		{"the key was removed", "", 10, 20, 30},
		{"an idle broker keeps the minimum", "auto", minAutoRate, 1, 0},
		{"a derived rate ignores small changes", "auto", 90, 33, 0},
		{"a derived rate follows the writes", "auto", minAutoRate, 40, 120},
	} {
		if got := raisedRate(c.declared, c.current*mebibyte, float64(c.inflow*mebibyte)); got != c.want {
			t.Errorf("%s: got %d MiB/s, want %d", c.name, got, c.want)
		}
	}
}

// Only the replicas of a failed JBOD disk are throttled, so that the others rejoin the ISR at once.
func TestMissing_ListsOnlyReplicasToCopy(t *testing.T) {
	v := cluster.View{Partitions: []cluster.Partition{
		{Topic: "kept", Replicas: []int32{1, 3}}, {Topic: "lost", Replicas: []int32{1, 3}}, {Topic: "other", Replicas: []int32{1, 2}},
		{Topic: "single", Replicas: []int32{3}}, {Topic: cluster.ReceiptPrefix + "x", Replicas: []int32{1, 3}},
	}}
	if got := missing(v, 3, map[string]bool{"kept-0": true}); len(got) != 1 || got[0].Topic != "lost" {
		t.Errorf("got %v, want lost-0", got)
	}
}

func TestUnfinished_IgnoresOtherThrottlesAndMaintenance(t *testing.T) {
	v := cluster.View{
		Topics:    map[string]cluster.Topic{"a": {ThrottledFollowers: "0:1," + adminapi.RebuildMarker + "50,0:3,1:4"}, "b": {ThrottledFollowers: "0:2"}},
		Demotions: []cluster.Demotion{{Broker: 5, Kind: cluster.Rebuild}, {Broker: 6, Kind: cluster.Maintenance}},
	}
	if got, want := unfinished(v), []int32{3, 4, 5}; !slices.Equal(got, want) {
		t.Errorf("got %v, want %v", got, want)
	}
}
