package cluster

import (
	"fmt"
	"testing"

	"weir/provision/kafka/client/adminapi"
)

func TestAssignNewPartitions_PrefersLeastLoadedBrokers(t *testing.T) {
	of := func(replicas ...[]int32) (all []Partition) {
		for i, r := range replicas {
			all = append(all, Partition{Topic: "t", ID: int32(i), Leader: r[0], Replicas: r, ISR: r})
		}
		return all
	}
	three := map[int32]string{0: "a", 1: "b", 2: "c"}
	for _, c := range []struct {
		name string
		view View
		more int
		want string
	}{
		{"a broker leads no partition", View{Brokers: three, Partitions: of([]int32{0, 1, 2}, []int32{1, 2, 0})}, 2, "[[2 0 1] [0 1 2]]"},
		{"one replica each", View{Brokers: three, Partitions: of([]int32{1}, []int32{1})}, 3, "[[0] [2] [0]]"},
		{"replicas span racks", View{
			Brokers: map[int32]string{0: "a", 1: "b", 2: "c", 3: "d"}, Racks: map[int32]string{0: "x", 1: "x", 2: "y", 3: "y"}, Partitions: of([]int32{0, 2}),
		}, 3, "[[1 3] [2 0] [3 1]]"},
		{"a cordoned broker gets none", View{Brokers: three, Cordons: map[int32]adminapi.Cordon{2: {All: true}}, Partitions: of([]int32{0, 1})}, 2, "[[1 0] [0 1]]"},
		{"a broker is down", View{Brokers: map[int32]string{0: "a", 1: "b"}, Partitions: of([]int32{0, 1, 2})}, 1, "[]"},
	} {
		if got, err := c.view.assignNewPartitions("t", c.more, true); err != nil || fmt.Sprint(got) != c.want {
			t.Errorf("%s: got %v, %v, want %s", c.name, got, err, c.want)
		}
	}
}
