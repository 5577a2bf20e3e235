package reassign

import (
	"slices"
	"testing"

	"weir/provision/kafka/client/adminapi"
	"weir/provision/kafka/cluster"
)

func TestPlanners_KeepDemotedBrokersLast(t *testing.T) {
	v := cluster.View{Brokers: map[int32]string{1: "", 2: "", 3: "", 4: ""}, Demotions: []cluster.Demotion{{Broker: 1}}}
	for id := range int32(12) {
		replicas := [][]int32{{2, 3}, {3, 2}, {2, 4}, {4, 1}}[id%4]
		v.Partitions = append(v.Partitions, cluster.Partition{Topic: "t", ID: id, Leader: replicas[0], Replicas: replicas, ISR: replicas})
	}
	disks := map[int32]adminapi.Disk{1: {}, 2: {}, 3: {}, 4: {}}
	for name, plan := range map[string]func() ([]Move, error){
		"spread":        func() ([]Move, error) { return Plan(v, Request{To: []int32{1, 2, 3, 4}}) },
		"drain":         func() ([]Move, error) { return Plan(v, Request{Remove: []int32{2}}) },
		"more replicas": func() ([]Move, error) { return Plan(v, Request{Replicas: 4}) },
		"balance":       func() ([]Move, error) { return rebalanceMoves(v, disks, RebalanceOptions{}) },
		"drain by size": func() ([]Move, error) { return rebalanceMoves(v, disks, RebalanceOptions{Remove: []int32{2}}) },
	} {
		t.Run(name, func(t *testing.T) {
			moves, err := plan()
			if err != nil || !slices.ContainsFunc(moves, func(m Move) bool { return slices.Contains(m.To, 1) }) {
				t.Fatalf("got %v, %v; want moves that involve broker 1", moves, err)
			}
			for _, m := range moves {
				if slices.Contains(m.To[:len(m.To)-1], 1) {
					t.Errorf("%s moves to %v", m, m.To)
				}
			}
		})
	}
}
