package reassign

import (
	"fmt"
	"testing"

	"weir/provision/kafka/cluster"
)

// grown returns a cluster of 12 brokers in three racks. The last three brokers are new and empty.
func grown(topics, partitions int) (cluster.View, Request) {
	v, w := racked("abcabcabcabc"), Request{}
	for id := range int32(len(v.Brokers)) {
		w.To = append(w.To, id)
	}
	for topic := range topics {
		for i := range partitions {
			first := topic + i
			replicas := []int32{int32(first % 9), int32((first + 1) % 9), int32((first + 2) % 9)}
			v.Partitions = append(v.Partitions, cluster.Partition{Topic: fmt.Sprint("t", topic), ID: int32(i), Leader: replicas[0], Replicas: replicas, ISR: replicas})
		}
	}
	return v, w
}

func BenchmarkPlan(b *testing.B) {
	for _, size := range [][2]int{{250, 10}, {500, 10}, {1000, 10}, {10, 1000}} {
		b.Run(fmt.Sprintf("%d topics of %d partitions", size[0], size[1]), func(b *testing.B) {
			v, w := grown(size[0], size[1])
			for b.Loop() {
				if _, err := Plan(v, w); err != nil {
					b.Fatal(err)
				}
			}
		})
	}
}
