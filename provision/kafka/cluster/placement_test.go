package cluster

import (
	"fmt"
	"strings"
	"testing"

	"weir/provision/kafka/client/adminapi"
)

func TestAssign_FollowsThePlacementRule(t *testing.T) {
	maintenance, drained := []Demotion{{Broker: 3, Kind: Maintenance}}, []Demotion{{Broker: 3, Kind: Maintenance, Drained: true}}
	full := map[int32]adminapi.Disk{1: {Dirs: []adminapi.Dir{{TotalBytes: 100, UsableBytes: 90}, {TotalBytes: 100, UsableBytes: 10}}}}
	for name, c := range map[string]struct {
		demotions []Demotion
		disks     map[int32]adminapi.Disk
		racks     map[int32]string
		down      int32
		factor    int
		want      string
	}{
		"no restriction":                     {factor: 2, want: "Kafka chooses"},
		"maintenance is avoided":             {demotions: maintenance, factor: 2, want: "[[1 2] [2 1]]"},
		"maintenance is needed":              {demotions: maintenance, factor: 3, want: "Kafka chooses"},
		"maintenance has the only far rack":  {demotions: maintenance, racks: map[int32]string{1: "a", 2: "a", 3: "b"}, factor: 2, want: "Kafka chooses"},
		"a nearly full disk is avoided":      {disks: full, factor: 2, want: "[[2 3] [3 2]]"},
		"a full disk comes before a suspect": {demotions: maintenance, disks: full, factor: 2, want: "[[1 2] [2 1]]"},
		"drained, despite the racks":         {demotions: drained, racks: map[int32]string{1: "a", 2: "a", 3: "b"}, factor: 2, want: "[[1 2] [2 1]]"},
		"drained, and another is down":       {demotions: drained, down: 2, factor: 2, want: "[[1 2] [2 1]]"},
		"drained, and too few remain":        {demotions: drained, factor: 3, want: "topic t needs 3 brokers, but broker 3 is drained"},
	} {
		t.Run(name, func(t *testing.T) {
			v := View{Brokers: map[int32]string{1: "", 2: "", 3: ""}, Demotions: c.demotions, Racks: c.racks, Partitions: []Partition{{Topic: "other", Replicas: []int32{1, 2, 3}}, {Topic: "other", Replicas: []int32{2, 1, 3}}, {Topic: "other", Replicas: []int32{3, 2, 1}}}}
			delete(v.Brokers, c.down)
			v.MarkNearlyFull(c.disks)
			got := "Kafka chooses"
			if v.restricts(c.factor) {
				assignment, err := v.assign("t", 2, c.factor, true)
				if got = fmt.Sprint(assignment); err != nil {
					got = err.Error()
				}
			}
			if !strings.HasPrefix(got, c.want) {
				t.Errorf("got %s, want %s", got, c.want)
			}
		})
	}
}

func TestReplicaRange(t *testing.T) {
	one, two := Partition{Replicas: []int32{1}}, Partition{Replicas: []int32{1, 2}}
	for want, partitions := range map[string][]Partition{"2": {two, two}, "1-2": {two, one, two}} {
		if lowest, _, _ := Tally(partitions); ReplicaRange(lowest, MaxReplicas(partitions)) != want {
			t.Errorf("%v: got %s, want %s", partitions, ReplicaRange(lowest, MaxReplicas(partitions)), want)
		}
	}
}
