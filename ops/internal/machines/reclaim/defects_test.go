package reclaim

import (
	"errors"
	"slices"
	"testing"

	"weir/provision/kafka/cluster"
	"weir/provision/kafka/data/storage"
)

func TestDefects_NeedAnIntactLeader(t *testing.T) {
	type files = map[int32]storage.Damage
	bad := storage.Damage{{Kind: storage.BadLog, Path: "t-0/0.log"}}
	for name, c := range map[string]struct {
		broker    int32
		files     files
		isr, want []int32
	}{
		"a follower":                 {2, files{1: nil, 2: bad, 3: nil}, []int32{1, 2, 3}, []int32{1, 3}},
		"the leader":                 {1, files{1: bad, 2: nil, 3: bad}, []int32{1, 2, 3}, []int32{2}},
		"the successor is damaged":   {1, files{1: bad, 2: bad, 3: nil}, []int32{1, 3, 2}, nil},
		"the leader is damaged":      {2, files{1: bad, 2: nil, 3: nil}, []int32{1, 2, 3}, nil},
		"the leader was not checked": {2, files{2: bad, 3: nil}, []int32{1, 2, 3}, nil},
		"at the minimum ISR":         {2, files{1: nil, 2: bad, 3: nil}, []int32{1, 2}, nil},
		"the only copy":              {1, files{1: bad, 2: nil, 3: nil}, []int32{1}, nil},
	} {
		p := cluster.Partition{Topic: "t", Leader: 1, Replicas: []int32{1, 2, 3}, ISR: c.isr, MinISR: 2}
		got, err := Defects{files: c.files}.sources(p, c.broker)
		if !slices.Equal(got, c.want) || errors.Is(err, ErrNoSource) != (c.want == nil) {
			t.Errorf("%s: got %v, %v; want %v", name, got, err, c.want)
		}
		p.Leader = 3
		err = copies{view: cluster.View{Partitions: []cluster.Partition{p}}}.checkSources(map[string][]int32{"t-0": got})
		if (err == nil) != slices.Contains(c.want, 3) {
			t.Errorf("%s: got %v after broker 3 was elected, with the sources %v", name, err, got)
		}
	}
}
