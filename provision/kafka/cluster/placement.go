package cluster

import (
	"cmp"
	"context"
	"fmt"
	"slices"

	"weir/provision/hint"
)

// checkNotMoving returns an error if a partition of the topic is being reassigned. A KRaft controller requires as many replicas for
// new partitions as an existing one lists, which includes those that it is about to lose. Call it after reading the replicas.
func (a *Admin) checkNotMoving(ctx context.Context, topic string, partitions int) error {
	moving, err := a.Reassigning(ctx)
	for id := range int32(partitions) {
		p := Partition{Topic: topic, ID: id}
		if _, found := slices.BinarySearch(moving, p.String()); found {
			return hint.Wrap(fmt.Errorf("cannot add partitions to topic %s while %s is being reassigned", topic, p),
				"run the command again once `ops status` no longer lists the reassignment")
		}
	}
	return err
}

// assignNewPartitions returns the replica assignment for new partitions of a topic, with the preferred leader
// first. It favors distinct racks and the brokers with the fewest replicas of the topic. Kafka's default
// assignment continues from the first partition, which can leave a broker with none. The result is nil if too
// few brokers are running, so that Kafka reports the error itself.
func (v View) assignNewPartitions(topic string, partitions int) [][]int32 {
	leads, replicas, all := map[int32]int{}, map[int32]int{}, map[int32]int{}
	factor := 0
	for _, p := range v.Partitions {
		for i, id := range p.Replicas {
			all[id]++
			if p.Topic != topic {
				continue
			}
			replicas[id]++
			if i == 0 {
				leads[id]++
			}
			factor = max(factor, i+1)
		}
	}
	if factor == 0 || factor > len(v.Assignable()) {
		return nil
	}
	var added [][]int32
	for range partitions {
		var to []int32
		for range factor {
			free := slices.DeleteFunc(v.Assignable(), func(id int32) bool { return slices.Contains(to, id) })
			id := slices.MinFunc(free, func(a, b int32) int {
				first := 0
				if len(to) == 0 {
					first = cmp.Compare(leads[a], leads[b])
				}
				return cmp.Or(first, cmp.Compare(v.sameRackCount(a, to), v.sameRackCount(b, to)), cmp.Compare(replicas[a], replicas[b]), cmp.Compare(all[a], all[b]), cmp.Compare(a, b))
			})
			to = append(to, id)
			replicas[id]++
			all[id]++
		}
		leads[to[0]]++
		added = append(added, to)
	}
	return added
}

// sameRackCount returns how many of brokers are in the same rack as the given broker.
func (v View) sameRackCount(of int32, brokers []int32) (n int) {
	for _, id := range brokers {
		if v.Racks[of] != "" && v.Racks[id] == v.Racks[of] {
			n++
		}
	}
	return n
}
