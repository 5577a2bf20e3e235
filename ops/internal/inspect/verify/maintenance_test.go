package verify

import (
	"slices"
	"testing"

	"weir/ops/internal/inspect/status"
	"weir/provision/kafka/cluster"
)

func TestDemotedBrokerIsExempt(t *testing.T) {
	c, all := &checker{cluster: article()}, []int32{0, 1, 2}
	demotions := cluster.View{Demotions: []cluster.Demotion{{Broker: 2}}}
	found := []cluster.Partition{
		{ID: 0, Leader: 0, Replicas: []int32{0, 1, 2}, ISR: all}, {ID: 1, Leader: 1, Replicas: []int32{1, 0, 2}, ISR: all}, {ID: 2, Leader: 0, Replicas: []int32{0, 1, 2}, ISR: all},
	}
	probe, topic := probeTopicOf(found), status.Topic{Name: "t", Observed: found}
	count := func(demoted ...int32) []int {
		return []int{len(evalLeaders(c.cluster, topic, false, demoted...)), len(c.idleBrokers(probe)), len(c.missingAssignments(found, cluster.Sharing{}, probe.demotions))}
	}
	if got := count(); !slices.Equal(got, []int{1, 1, 1}) {
		t.Errorf("without a demotion: got %v findings and new partitions, want one each", got)
	}
	probe.demotions = demotions
	if got := count(2); !slices.Equal(got, []int{0, 0, 0}) {
		t.Errorf("with a demotion: got %v findings and new partitions, want none", got)
	}
}
