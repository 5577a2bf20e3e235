package restartgate

import (
	"slices"
	"strings"
	"testing"

	"weir/provision/fleet/rollout"
	"weir/provision/kafka/cluster"
	"weir/provision/kafka/kafkatest"
)

var roll = Roll{Brokers: map[string]int32{"m1": 1, "m2": 2, "m3": 3}}

func TestOrderBy_UnregisteredFirstAndControllerLast(t *testing.T) {
	without := func(id int32) cluster.View {
		v := kafkatest.View()
		delete(v.Brokers, id)
		return v
	}
	inRacks := func(racks ...string) cluster.View {
		v := kafkatest.View()
		for i, rack := range racks {
			v.SetRack(int32(i+1), rack)
		}
		return v
	}
	controller := rollout.Turn{Machine: "m2", Why: "its broker is the active controller"}
	for _, test := range []struct {
		name    string
		view    cluster.View
		pending []string
		want    []rollout.Turn
	}{
		{"ties are ordered by name", kafkatest.View(), []string{"m3", "m1"}, []rollout.Turn{{Machine: "m1"}, {Machine: "m3"}}},
		{"the controller goes last", kafkatest.View(), []string{"m2", "m3"}, []rollout.Turn{{Machine: "m3"}, controller}},
		{"only the controller is pending", kafkatest.View(), []string{"m2"}, []rollout.Turn{controller}},
		{"a missing broker goes first", without(3), []string{"m1", "m2", "m3"}, []rollout.Turn{{Machine: "m3", Why: "its broker is not registered", First: true, Down: true}, {Machine: "m1"}, controller}},
		{"one rack follows another", inRacks("b", "a", "b"), []string{"m1", "m2", "m3"}, []rollout.Turn{{Machine: "m1"}, {Machine: "m3"}, controller}},
		{"the rack of the controller is the last", inRacks("a", "a", "b"), []string{"m1", "m2", "m3"}, []rollout.Turn{{Machine: "m3"}, {Machine: "m1"}, controller}},
		{"a missing broker that is not pending is skipped", without(3), []string{"m1", "m2"}, []rollout.Turn{{Machine: "m1"}, controller}},
	} {
		got, err := roll.OrderBy(test.view, test.pending, "its broker is the active controller", nil)
		if err != nil || !slices.Equal(got, test.want) {
			t.Errorf("%s: got %v, %v; want %v", test.name, got, err, test.want)
		}
	}
	if _, err := roll.OrderBy(kafkatest.View(), []string{"z"}, "", nil); err == nil {
		t.Error("a machine without a broker was ordered")
	}
}

// While a broker is down, no other may stop, even one whose controller needs to be started.
func TestOrderBy_UnregisteredBrokerBeforeLaggingController(t *testing.T) {
	r := Roll{Brokers: map[string]int32{"m1": 1, "m2": 2, "m3": 3}}
	follows := func(machine string) bool { return machine != "m1" }
	v := kafkatest.View()
	delete(v.Brokers, 3)
	got, err := r.OrderBy(v, []string{"m1", "m2", "m3"}, "its controller is the quorum leader", follows)
	if err != nil || len(got) != 3 || got[0].Machine != "m3" || got[1] != (rollout.Turn{Machine: "m1", Why: "its controller is not caught up", First: true}) {
		t.Errorf("got %v, %v; want m3, and m1 behind it", got, err)
	}
}

func TestEvaluateStop(t *testing.T) {
	lagging := kafkatest.View(kafkatest.Partition(func(p *cluster.Partition) { p.ISR = []int32{1, 2} }))
	unrelated := kafkatest.View(kafkatest.Partition(nil), kafkatest.Partition(func(p *cluster.Partition) { p.Topic, p.Replicas, p.ISR, p.MinISR = "u", []int32{2, 3}, []int32{2}, 1 }))
	missing := kafkatest.View(kafkatest.Partition(func(p *cluster.Partition) { p.ISR = []int32{1, 2} }))
	delete(missing.Brokers, 3)
	allow := roll
	allow.AllowUnderReplicated = true
	for _, test := range []struct {
		name    string
		roll    Roll
		view    cluster.View
		machine string
		open    bool
	}{
		{"any broker can stop in a healthy cluster", roll, kafkatest.View(kafkatest.Partition(nil)), "m1", true},
		{"a lagging replica blocks the other replicas", roll, lagging, "m1", false},
		{"an unrelated lagging replica blocks all brokers", roll, unrelated, "m1", false},
		{"AllowUnderReplicated ignores unrelated partitions", allow, unrelated, "m1", true},
		{"AllowUnderReplicated still enforces min ISR", allow, lagging, "m1", false},
		{"a missing broker may always be changed", roll, missing, "m3", true},
	} {
		_, err := test.roll.evaluateStop(test.view, test.machine)
		if (err == nil) != test.open {
			t.Errorf("%s: got %v", test.name, err)
		}
	}
}

func TestEvaluateStop_NamesLaggingBrokerFirst(t *testing.T) {
	v := kafkatest.View(kafkatest.Partition(func(p *cluster.Partition) { p.ISR = []int32{1, 3} }))
	if _, err := roll.evaluateStop(v, "m1"); err == nil || !strings.HasPrefix(err.Error(), "broker 2 on m2: not in the ISR") {
		t.Errorf("got %v, want broker 2 as the cause", err)
	}
}
