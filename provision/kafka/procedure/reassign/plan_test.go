package reassign

import (
	"errors"
	"fmt"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"

	"weir/provision/kafka"
	"weir/provision/kafka/cluster"
)

// view returns a cluster of brokers 0 to n-1 in which topic "t" has the given replica assignments.
func view(n int, replicas ...[]int32) cluster.View {
	v := cluster.View{Brokers: map[int32]string{}}
	for id := range int32(n) {
		v.Brokers[id] = fmt.Sprintf("b%d:9092", id)
	}
	for i, r := range replicas {
		v.Partitions = append(v.Partitions, cluster.Partition{Topic: "t", ID: int32(i), Leader: r[0], Replicas: r, ISR: r})
	}
	return v
}

// racked is like view, with one broker per character of racks, which names that broker's rack.
func racked(racks string, replicas ...[]int32) cluster.View {
	v := view(len(racks), replicas...)
	v.Racks = map[int32]string{}
	for id, rack := range racks {
		v.Racks[int32(id)] = string(rack)
	}
	return v
}

func TestPlan_MinimizesMoves(t *testing.T) {
	three := [][]int32{{0, 1, 2}, {1, 2, 0}, {2, 0, 1}}
	for _, c := range []struct {
		name string
		view cluster.View
		req  Request
		want string
	}{
		{"nothing to do", view(3, three...), Request{To: []int32{0, 1, 2}}, ""},
		{"a drain moves only that broker's replicas", view(4, []int32{0, 1, 2}, []int32{3, 1, 2}, []int32{1, 2, 0}), Request{Remove: []int32{0}},
			"t-0 [0 1 2] -> [2 1 3]; t-2 [1 2 0] -> [1 2 3]"},
		{"a drain spreads leadership over the remaining brokers", view(4, []int32{1, 2, 0}, []int32{2, 0, 1}, []int32{3, 1, 2}), Request{Remove: []int32{3}},
			"t-0 [1 2 0] -> [0 1 2]; t-2 [3 1 2] -> [1 2 0]"},
		{"a new broker gets its share", view(4, three...), Request{To: []int32{0, 1, 2, 3}},
			"t-0 [0 1 2] -> [1 3 2]; t-1 [1 2 0] -> [3 2 0]"},
		{"more replicas", view(3, []int32{0}, []int32{1}), Request{Replicas: 2}, "t-0 [0] -> [0 2]; t-1 [1] -> [1 0]"},
		{"fewer replicas: the preferred leader stays", view(3, three...), Request{Replicas: 2},
			"t-0 [0 1 2] -> [0 1]; t-1 [1 2 0] -> [1 2]; t-2 [2 0 1] -> [2 0]"},
		{"to other brokers altogether", view(4, []int32{0, 1}), Request{To: []int32{2, 3}}, "t-0 [0 1] -> [2 3]"},
		{"a drain prefers a rack without a replica", racked("aabb", []int32{0, 2}), Request{Remove: []int32{2}}, "t-0 [0 2] -> [0 3]"},
		{"more replicas go to other racks", racked("aabb", []int32{0}), Request{Replicas: 2}, "t-0 [0] -> [0 2]"},
		{"one of two replicas in a rack is removed", racked("aab", []int32{0, 1, 2}), Request{Replicas: 2}, "t-0 [0 1 2] -> [0 2]"},
		{"replicas are spread across newly added racks", racked("aabb", []int32{0, 1}, []int32{2, 3}), Request{To: []int32{0, 1, 2, 3}},
			"t-0 [0 1] -> [0 3]; t-1 [2 3] -> [2 1]"},
		{"an even load does not crowd a rack", racked("aab", []int32{0, 2}, []int32{1, 2}, []int32{0, 2}, []int32{1, 2}), Request{To: []int32{0, 1, 2}},
			"t-0 [0 2] -> [2 0]"},
		{"leaders are spread, without moving data", view(2, []int32{0, 1}, []int32{0, 1}), Request{To: []int32{0, 1}}, "t-0 [0 1] -> [1 0]"},
	} {
		moves, err := Plan(c.view, c.req)
		var got []string
		for _, m := range moves {
			got = append(got, fmt.Sprintf("%s %v -> %v", m, m.From, m.To))
		}
		if text := strings.Join(got, "; "); err != nil || text != c.want {
			t.Errorf("%s: of %v, %+v came %q, %v; want %q", c.name, c.view.Partitions, c.req, text, err, c.want)
		}
	}
}

func TestPlan_RejectsImpossibleRequests(t *testing.T) {
	offline := view(3, []int32{0, 1})
	offline.Partitions[0].Leader = -1
	strict := view(3, []int32{0, 1, 2})
	strict.Partitions[0].MinISR = 2
	for _, c := range []struct {
		name string
		view cluster.View
		req  Request
		want string
		// unready is true if the error is caused by the cluster's state rather than by the request.
		unready bool
	}{
		{"removing an unknown broker", view(3, []int32{0, 1, 2}), Request{Remove: []int32{7}}, "broker 7 is not registered and has no replicas assigned; registered brokers: [0 1 2]", false},
		{"too few brokers are left", view(3, []int32{0, 1, 2}), Request{Remove: []int32{2}}, "not enough brokers for partition t-0: need 3, have 2", false},
		{"an unknown target broker", view(3, []int32{0}), Request{To: []int32{7}}, "broker 7 is not registered", false},
		{"an unknown topic", view(3, []int32{0}), Request{Topics: []string{"x"}, Replicas: 1}, "no such topic", false},
		{"fewer replicas than min.insync.replicas", strict, Request{Replicas: 1}, "has min.insync.replicas=2, so it would reject writes with replication factor 1", false},
		{"a partition without a leader", offline, Request{Remove: []int32{0}}, "has no leader", true},
		{"a broker that has lost its session", view(2, []int32{0, 1}), Request{To: []int32{0, 2}, Declared: []int32{0, 1, 2}}, "broker 2 is unavailable; check it with `ops status`", true},
		{"an empty broker that is down", view(2, []int32{0, 1}), Request{Remove: []int32{2}, Declared: []int32{0, 1, 2}}, "broker 2 is not registered and has no replicas", true},
		{"too few brokers because one is down", view(2, []int32{0, 1, 2}), Request{Replicas: 3, Declared: []int32{0, 1, 2}}, "unavailable brokers: [2]; start them first", true},
	} {
		if _, err := Plan(c.view, c.req); err == nil || !strings.Contains(err.Error(), c.want) || errors.As(err, new(NotReadyError)) != c.unready {
			t.Errorf("%s: got %v, want %q, unready %t", c.name, err, c.want, c.unready)
		}
	}
}

func TestPlan_AllowsReplicasBelowMinISRSinceKafka37(t *testing.T) {
	v := view(3, []int32{0, 1, 2})
	v.Partitions[0].MinISR = 2
	today, _ := kafka.LookUp("3.9.2")
	if moves, err := Plan(v, Request{Replicas: 1, Kafka: today}); err != nil || len(moves) != 1 {
		t.Errorf("got %v, %v; want one move", moves, err)
	}
}

// For any request, the plan produces the requested placement, and planning again yields no moves.
func TestPlan_IsCorrectAndIdempotent(t *testing.T) {
	random := rand.New(rand.NewPCG(1, 2))
	for range 300 {
		n := 2 + random.IntN(5)
		v := view(n)
		for i := range 1 + random.IntN(12) {
			var replicas []int32
			for _, id := range random.Perm(n)[:1+random.IntN(n)] {
				replicas = append(replicas, int32(id))
			}
			v.Partitions = append(v.Partitions, cluster.Partition{Topic: "t", ID: int32(i), Leader: replicas[0], Replicas: replicas, ISR: replicas})
		}
		w := Request{Replicas: 1 + random.IntN(n)}
		if random.IntN(2) == 0 {
			for id := range int32(n) {
				w.To = append(w.To, id)
			}
		}
		moves, err := Plan(v, w)
		if err != nil {
			t.Fatalf("%+v of %+v: %v", w, v, err)
		}
		for _, m := range moves {
			v.Partitions[m.ID].Replicas, v.Partitions[m.ID].ISR = m.To, m.To
			distinct := slices.Compact(slices.Sorted(slices.Values(m.To)))
			if len(m.To) != w.Replicas || len(distinct) != len(m.To) {
				t.Fatalf("%+v: %s gets %v", w, m, m.To)
			}
		}
		if again, err := Plan(v, w); err != nil || len(again) > 0 {
			t.Fatalf("%+v: a second plan moves %v, %v, after %v", w, again, err, moves)
		}
	}
}
