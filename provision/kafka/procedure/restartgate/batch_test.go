package restartgate

import (
	"fmt"
	"maps"
	"slices"
	"strings"
	"testing"

	"weir/provision/fleet/rollout"
	"weir/provision/kafka/client/adminapi"
	"weir/provision/kafka/cluster"
	"weir/provision/kafka/kafkatest"
)

func TestInBatches(t *testing.T) {
	add := func(v *cluster.View, topic string, isr int, replicas ...int32) {
		p := kafkatest.Replicated(replicas, replicas[:isr])
		p.Topic = topic
		v.Partitions = append(v.Partitions, p)
	}
	const racks, withoutM1 = "m1 m2; m3 m4; m5 m6", "; m2; m3 m4; m5 m6"
	for _, c := range []struct {
		name   string
		change func(*Roll, *cluster.View)
		want   string
	}{
		{"a batch stays within its rack", func(*Roll, *cluster.View) {}, racks},
		{"the default is one", func(r *Roll, _ *cluster.View) { r.Batching.Max = 0 }, "m1; m2; m3; m4; m5; m6"},
		{"half of the brokers keep running", func(_ *Roll, v *cluster.View) { v.Racks = nil }, "m1 m2 m3; m4 m5 m6"},
		{"the declared limit", func(r *Roll, v *cluster.View) { v.Racks, r.Batching.Max = nil, 2 }, racks},
		{"no racks", func(_ *Roll, v *cluster.View) { v.Racks = nil; add(v, "t", 3, 1, 2, 3); add(v, "u", 3, 4, 5, 6) }, "m1 m4; m2 m5; m3 m6"},
		{"an internal topic", func(_ *Roll, v *cluster.View) { add(v, "__consumer_offsets", 2, 2, 1) }, "m1 (it shares partition __consumer_offsets-0 with m2)" + withoutM1},
		{"the canary", func(_ *Roll, v *cluster.View) { add(v, cluster.ReceiptPrefix+"x", 2, 1, 2) }, "m1 (it shares partition __weir-receipt-x-0 with m2)" + withoutM1},
		{"a replica that is being added", func(_ *Roll, v *cluster.View) { add(v, "t", 3, 1, 3, 5, 2) }, "m1 (it shares partition t-0 with m2)" + withoutM1},
		{"a lagging replica that the gate waits for", func(_ *Roll, v *cluster.View) { add(v, "t", 1, 1, 3) }, racks},
		{"a lagging replica that the gate tolerates", func(r *Roll, v *cluster.View) { r.AllowUnderReplicated = true; add(v, "t", 1, 1, 7) },
			"m1 (its broker has an under-replicated partition)" + withoutM1},
		{"an undeclared voter", func(_ *Roll, v *cluster.View) { v.Quorum = &adminapi.Quorum{Voters: []adminapi.QuorumReplica{{ID: 1}}} }, "m1 (it hosts a voter)" + withoutM1},
		{"a dedicated controller on the machine", func(r *Roll, _ *cluster.View) { r.Controllers = map[string]int32{"m1": 3001} }, "m1 (it hosts a voter)" + withoutM1},
		{"another service", func(r *Roll, _ *cluster.View) { r.Batching.Excluded = map[string]string{"m1": "why"} }, "m1 (why)" + withoutM1},
		{"a broker that is down", func(_ *Roll, v *cluster.View) { delete(v.Brokers, 1) }, "m1 (its broker is not registered)" + withoutM1},
		{"the active controller", func(_ *Roll, v *cluster.View) { v.Controller = 1 }, "m3 m4; m5 m6; m2; m1 (last)"},
	} {
		t.Run(c.name, func(t *testing.T) {
			r := Roll{Mode: FixedControllers, Brokers: map[string]int32{}, Batching: Batching{Max: 10}}
			v := cluster.View{Controller: 3001, Brokers: map[int32]string{}}
			for id := int32(1); id <= 6; id++ {
				r.Brokers[fmt.Sprint("m", id)], v.Brokers[id] = id, "address"
				v.SetRack(id, fmt.Sprint((id+1)/2))
			}
			c.change(&r, &v)
			turns, err := r.OrderBy(v, slices.Collect(maps.Keys(r.Brokers)), "last", nil)
			var all []string
			for _, b := range rollout.Batches(r.inBatches(v, turns)) {
				all = append(all, strings.TrimSuffix(strings.Join(b.Machines(), " ")+" ("+b[0].Why+")", " ()"))
			}
			if got := strings.Join(all, "; "); err != nil || got != c.want {
				t.Errorf("got %q, %v; want %q", got, err, c.want)
			}
		})
	}
}
