package cluster

import (
	"cmp"
	"slices"
)

// Sharing records which brokers have replicas of the same partition, and therefore cannot restart together.
type Sharing struct {
	racks map[int32]string
	// first holds the first common partition of each pair of brokers, with the lower ID first.
	first map[[2]int32]Partition
}

// Sharing covers all partitions, including internal ones. During a reassignment, Kafka lists both the old and the new
// replicas (KIP-455).
func (v View) Sharing() Sharing {
	s := Sharing{v.Racks, map[[2]int32]Partition{}}
	for _, p := range slices.Backward(v.Partitions) {
		for _, a := range p.Replicas {
			for _, b := range p.Replicas {
				if a < b {
					s.first[[2]int32{a, b}] = p
				}
			}
		}
	}
	return s
}

// Shared returns a partition that has replicas on two different brokers, if there is one.
func (s Sharing) Shared(a, b int32) (p Partition, found bool) {
	p, found = s.first[[2]int32{min(a, b), max(a, b)}]
	return p, found
}

// Assign returns the replica assignment for one of weir's own topics, in which each broker leads one partition. Its
// followers are the next brokers with the lowest [Sharing.Cost], so that the topic does not prevent restarts in batches.
// Among equal brokers, it spreads the followers evenly.
func (s Sharing) Assign(brokers []int32, replicas int) [][]int32 {
	all, followed, share := make([][]int32, len(brokers)), map[int32]int{}, min(replicas, len(brokers))-1
	for i, leader := range brokers {
		chosen, candidates := []int32{leader}, slices.Concat(brokers[i+1:], brokers[:i])
		for len(chosen) < replicas && len(candidates) > 0 {
			best := slices.MinFunc(candidates, func(a, b int32) int {
				return cmp.Or(cmp.Compare(s.addedCost(chosen, a), s.addedCost(chosen, b)), cmp.Compare(followed[a]/share, followed[b]/share))
			})
			followed[best]++
			chosen, candidates = append(chosen, best), slices.DeleteFunc(candidates, func(id int32) bool { return id == best })
		}
		all[i] = chosen
	}
	return all
}

// The costs of two replicas in the same rack. Brokers without racks count as one rack.
const (
	// costShared applies if another partition already keeps the brokers from restarting together.
	costShared = 1
	// costUnshared exceeds costShared for all pairs of a partition together.
	costUnshared = 1000
)

// Cost rates how much a new partition with these replicas would restrict restarts in batches. It is 0 if all replicas
// are in different racks.
func (s Sharing) Cost(replicas []int32) (cost int) {
	for i, id := range replicas {
		cost += s.addedCost(replicas[:i], id)
	}
	return cost
}

func (s Sharing) addedCost(replicas []int32, added int32) (cost int) {
	for _, id := range replicas {
		switch _, shared := s.Shared(id, added); {
		case s.racks[id] != s.racks[added]:
		case shared:
			cost += costShared
		default:
			cost += costUnshared
		}
	}
	return cost
}
