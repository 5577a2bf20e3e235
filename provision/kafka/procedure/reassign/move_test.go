package reassign

import (
	"fmt"
	"testing"

	"weir/provision/kafka/cluster"
)

func TestRemainderOf(t *testing.T) {
	view := cluster.View{Brokers: map[int32]string{1: "", 2: "", 3: ""}, Partitions: []cluster.Partition{
		{Topic: "late", Leader: 1, Replicas: []int32{1, 3}, ISR: []int32{1, 3}},
	}}
	for _, c := range []struct {
		name string
		wish Request
		want string
	}{
		{"a late partition keeps its replication factor", Request{Remove: []int32{3}, Replicas: 1}, "late-0 [1 2]"},
		{"a deleted topic does not select all topics", Request{Topics: []string{"deleted"}, Remove: []int32{3}}, ""},
		{"a dead broker is drained", Request{Remove: []int32{4}}, ""},
		{"one of two brokers is drained", Request{Topics: []string{"deleted", "late"}, Remove: []int32{3, 4}}, "late-0 [1 2]"},
	} {
		t.Run(c.name, func(t *testing.T) {
			moves, err := remainderOf(c.wish)(t.Context(), view)
			got := ""
			for _, m := range moves {
				got += fmt.Sprint(m, " ", m.To)
			}
			if err != nil || got != c.want {
				t.Errorf("got %q, %v; want %q", got, err, c.want)
			}
		})
	}
}

func TestInternalFactor(t *testing.T) {
	for _, c := range []struct{ before, joined, want int }{{1, 1, 2}, {1, 3, 3}, {2, 1, 3}, {3, 1, 0}, {2, 0, 0}} {
		if got := InternalFactor(c.before+c.joined, c.joined); got != c.want {
			t.Errorf("%+v: got %d", c, got)
		}
	}
}
