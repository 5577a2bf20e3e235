package cluster_test

import (
	"reflect"
	"testing"

	"weir/provision/kafka/cluster"
)

func TestSharing_Assign(t *testing.T) {
	six := []int32{1, 2, 3, 4, 5, 6}
	for _, c := range []struct {
		name     string
		view     cluster.View
		brokers  []int32
		replicas int
		want     [][]int32
	}{
		{"one broker", cluster.View{}, []int32{5}, 3, [][]int32{{5}}},
		{"fewer replicas than brokers", cluster.View{}, []int32{1, 4, 7}, 2, [][]int32{{1, 4}, {4, 7}, {7, 1}}},
		{"no racks and no partitions", cluster.View{}, []int32{1, 5, 8, 9}, 3, [][]int32{{1, 5, 8}, {5, 8, 9}, {8, 9, 1}, {9, 1, 5}}},
		{"followers are in other racks", cluster.View{Racks: map[int32]string{1: "a", 2: "a", 3: "b", 4: "b", 5: "c", 6: "c"}}, six, 3,
			[][]int32{{1, 3, 5}, {2, 3, 5}, {3, 6, 1}, {4, 6, 1}, {5, 2, 4}, {6, 2, 4}}},
		{"followers already share a partition", cluster.View{Partitions: []cluster.Partition{{Replicas: []int32{1, 3, 5}}, {Replicas: []int32{2, 4, 6}}}}, six, 3,
			[][]int32{{1, 3, 5}, {2, 4, 6}, {3, 5, 1}, {4, 6, 2}, {5, 1, 3}, {6, 2, 4}}},
	} {
		if got := c.view.Sharing().Assign(c.brokers, c.replicas); !reflect.DeepEqual(got, c.want) {
			t.Errorf("%s: got %v, want %v", c.name, got, c.want)
		}
	}
}
