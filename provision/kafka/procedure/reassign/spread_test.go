package reassign

import (
	"fmt"
	"math/rand/v2"
	"slices"
	"testing"

	"weir/provision/kafka/cluster"
)

// The --to flag must produce the distribution that verify checks for. Each topic is balanced on its own, so
// that every broker leads some partitions of each topic that has enough of them. The totals are as even as that
// allows.
func TestPlan_BalancesEachTopic(t *testing.T) {
	random := rand.New(rand.NewPCG(3, 4))
	for round := range 200 {
		n := 2 + random.IntN(5)
		v := view(n)
		w := Request{}
		for id := range int32(n) {
			w.To = append(w.To, id)
		}
		for topic := range 1 + random.IntN(4) {
			copies := 1 + random.IntN(n)
			for i := range 1 + random.IntN(12) {
				var replicas []int32
				for _, id := range random.Perm(n)[:copies] {
					replicas = append(replicas, int32(id))
				}
				v.Partitions = append(v.Partitions, cluster.Partition{Topic: fmt.Sprint("t", topic), ID: int32(i), Leader: replicas[0], Replicas: replicas, ISR: replicas})
			}
		}
		moves, err := Plan(v, w)
		if err != nil {
			t.Fatal(err)
		}
		for _, m := range moves {
			i := slices.IndexFunc(v.Partitions, func(p cluster.Partition) bool { return p.Topic == m.Topic && p.ID == m.ID })
			v.Partitions[i].Replicas = m.To
		}
		replicas, leads := newTally(), newTally()
		for _, p := range v.Partitions {
			leads.add(p.Topic, p.Replicas[0], 1)
			for _, id := range p.Replicas {
				replicas.add(p.Topic, id, 1)
			}
		}
		for topic := range replicas.of {
			for what, count := range map[string]map[int32]int{"replicas": replicas.of[topic], "preferred leaders": leads.of[topic]} {
				if uneven(count, n) {
					t.Fatalf("round %d: the %s of %s on %d brokers are %v", round, what, topic, n, count)
				}
			}
		}
	}
}

func uneven(count map[int32]int, brokers int) bool {
	var all []int
	for id := range int32(brokers) {
		all = append(all, count[id])
	}
	return slices.Max(all)-slices.Min(all) > 1
}
