package restartgate

import (
	"context"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"weir/provision/fleet/health"
	"weir/provision/fleet/progress"
	"weir/provision/kafka/cluster"
)

func TestEvaluateStop_StuckBroker(t *testing.T) {
	partition := func(replicas []int32, isr ...int32) cluster.Partition {
		return cluster.Partition{Topic: "t", Leader: isr[0], Replicas: replicas, ISR: isr, MinISR: 2}
	}
	first, second := []int32{1, 2, 3}, []int32{4, 5, 6}
	lacks1 := partition(first, 2, 3)
	offline := cluster.Partition{Topic: "u", Leader: -1, Replicas: []int32{2}, ISR: []int32{2}}
	canary := cluster.Partition{Topic: cluster.ReceiptPrefix + "x", Leader: -1, Replicas: first, MinISR: 2}
	type partitions = []cluster.Partition
	const blocked = "ISR"
	for _, c := range []struct {
		name       string
		partitions partitions
		// growth is the number of bytes that the lagging replicas copy per second.
		growth int64
		waited time.Duration
		stop   string
		want   string
	}{
		{"stuck", partitions{lacks1}, 0, stuckWindow, "m1", ""},
		{"too early", partitions{lacks1}, 0, stuckWindow / 2, "m1", blocked},
		{"catching up", partitions{lacks1}, 1000, 3 * stuckWindow, "m1", blocked},
		{"another broker", partitions{lacks1}, 0, stuckWindow, "m2", blocked},
		{"an unrelated broker", partitions{lacks1}, 0, stuckWindow, "m4", blocked},
		{"a stuck batch", partitions{lacks1, partition(second, 5, 6)}, 0, stuckWindow, "m1", ""},
		{"another broker is down", partitions{lacks1, partition([]int32{4, 5, 7}, 4, 5)}, 0, stuckWindow, "m1", blocked},
		{"its stop would reject writes", partitions{lacks1, partition(first, 1, 3)}, 0, stuckWindow, "m1", blocked},
		{"an offline partition", partitions{lacks1, offline}, 0, stuckWindow, "m1", blocked},
		{"a canary is being deleted", partitions{lacks1, canary}, 0, stuckWindow, "m1", ""},
		{"its followers are stuck", partitions{partition(first, 1)}, 0, stuckWindow, "m1", "systemctl stop"},
	} {
		t.Run(c.name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				r := Roll{Brokers: map[string]int32{"m1": 1, "m2": 2, "m4": 4}, lag: &lagMeter{}}
				v := cluster.View{Controller: 2, Brokers: map[int32]string{}, Partitions: c.partitions}
				for id := range int32(6) {
					v.Brokers[id+1] = "a:1"
				}
				for second := range int64(c.waited/time.Second) + 1 {
					r.lag.sample(t.Context(), v, func(context.Context) []progress.Work {
						item := progress.Item{Done: second * c.growth, Total: 1 << 30}
						return []progress.Work{{Items: map[string]progress.Item{"t-0": item}}}
					})
					time.Sleep(time.Second)
				}
				var early health.Findings
				r.Warn = func(_ string, f health.Findings) { early = append(early, f...) }
				_, _ = r.evaluateStop(v, c.stop)
				warn, err := r.evaluateStop(v, c.stop)
				if (len(early) == 1) != (c.want == "systemctl stop") {
					t.Errorf("got the warnings %v, want one only if the operator must act", early)
				}
				if (err == nil) != (c.want == "") || (err != nil && !strings.Contains(err.Error(), c.want)) {
					t.Fatalf("got %v, want %q", err, c.want)
				}
				if err != nil {
					return
				}
				turns, _ := r.OrderBy(v, []string{"m2", "m1"}, "", nil)
				if len(warn) != 1 || turns[0].Machine != "m1" || !turns[0].First {
					t.Errorf("got the warnings %v and the order %v, want one warning and m1 first", warn, turns)
				}
			})
		})
	}
}
