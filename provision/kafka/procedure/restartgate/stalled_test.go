package restartgate

import (
	"slices"
	"testing"

	"weir/provision/fleet/rollout"
	"weir/provision/kafka/cluster"
)

// A stalled leader may restart even though its partition is under-replicated. Any other broker must wait.
func TestEvaluateStop_AllowsOnlyStalledLeaderWhileUnderReplicated(t *testing.T) {
	v := cluster.View{Controller: 3, Brokers: map[int32]string{1: "a:1", 2: "b:1", 3: "c:1"}, Partitions: []cluster.Partition{
		{Topic: "t", ID: 0, Leader: 2, Replicas: []int32{1, 2, 3}, ISR: []int32{2, 3}, MinISR: 2},
		{Topic: "t", ID: 1, Leader: 3, Replicas: []int32{1, 2, 3}, ISR: []int32{1, 2, 3}, MinISR: 2},
	}}
	r := Roll{Brokers: map[string]int32{"m1": 1, "m2": 2, "m3": 3}}
	if _, err := r.evaluateStop(v, "m2"); err == nil {
		t.Error("a broker whose replica may catch up restarts")
	}
	r.stalled = map[int32]bool{2: true}
	if _, err := r.evaluateStop(v, "m2"); err != nil {
		t.Errorf("a stalled broker does not restart: %v", err)
	}
	if !v.Partitions[0].UnderReplicated() {
		t.Error("the view itself was changed")
	}
}

func TestStalledFirst(t *testing.T) {
	r := Roll{Brokers: map[string]int32{"m0": 0, "m1": 1, "m2": 2}}
	turns := []rollout.Turn{{Machine: "gone"}, {Machine: "m0"}, {Machine: "m2", Why: "its broker is the active controller"}}
	if got := r.StalledFirst(slices.Clone(turns)); !slices.Equal(got, turns) {
		t.Errorf("none is stalled: got %v", got)
	}
	r.stalled = map[int32]bool{0: true}
	got := r.StalledFirst(slices.Clone(turns))
	if len(got) != 3 || got[0].Machine != "m0" || !got[0].First || got[1].Machine != "gone" {
		t.Errorf("broker 0 is stalled: got %v", got)
	}
}
