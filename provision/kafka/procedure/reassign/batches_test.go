package reassign

import (
	"reflect"
	"testing"
)

func TestBatches_GroupsSmallPartitions(t *testing.T) {
	same := func(n int, size int64) (all []int64) {
		for range n {
			all = append(all, size)
		}
		return all
	}
	for _, c := range []struct {
		name  string
		sizes []int64
		small int64
		want  []int
	}{
		{"64 that are nearly empty", same(64, 1), 1000, []int{64}},
		{"large ones", same(12, 1000), 1000, []int{5, 5, 2}},
		{"a large one after small ones", append(same(9, 1), 1000, 1), 1000, []int{9, 2}},
		{"hundreds of empty ones", same(250, 0), 1000, []int{100, 100, 50}},
		{"explicit batch size", same(12, 0), 0, []int{5, 5, 2}},
		{"none", nil, 1000, nil},
	} {
		var got []int
		for _, b := range batches(c.sizes, 5, c.small, func(n int64) int64 { return n }) {
			got = append(got, len(b))
		}
		if !reflect.DeepEqual(got, c.want) {
			t.Errorf("%s: got batches of %v, want %v", c.name, got, c.want)
		}
	}
}
