package verify

import (
	"slices"
	"testing"

	"weir/ops/internal/inspect/status"
	"weir/provision/inventory"
	"weir/provision/kafka/cluster"
)

// grown returns the article's cluster with a fourth broker, and a topic with as many partitions as brokers.
func grown() (inventory.Cluster, []status.Topic) {
	c := article()
	c.Machines = append(c.Machines, inventory.Machine{Name: "node4", Address: "192.168.1.4"})
	c.Kafka.Brokers["node4"] = 3
	c.Topics[0].Partitions = 4
	t := topicOf("user-behavior-topic")
	t.Observed = append(t.Observed, cluster.Partition{ID: 3, Leader: 0, Replicas: []int32{0, 1, 2}, ISR: []int32{0, 1, 2}})
	return c, []status.Topic{t}
}

func TestRebalanceHint_ListsNewBroker(t *testing.T) {
	c, topics := grown()
	none := settings{topics: map[string]topicSettings{}}
	wantFinding(t, evalTopics(c, topics, none), "", "")
	want := "; broker 3 has no replicas of user-behavior-topic yet; next: `ops topic reassign user-behavior-topic --to 0,1,2,3`"
	if got := rebalanceHint(c, topics); got != want {
		t.Errorf("got %q\nwant %q", got, want)
	}
	topics[0].Observed[3].Replicas = []int32{0, 1, 3}
	if got := rebalanceHint(c, topics); got != "" {
		t.Errorf("of a broker that has its share: %q", got)
	}
	wantFinding(t, evalTopics(c, topics, none), "node4", "broker 3 is not the preferred leader for any partition")
}

// A drained broker loses its probe partition to another broker. When it returns, it gets a new partition
// regardless of how many the probe topic already has.
func TestMissingAssignments_CoversEveryBroker(t *testing.T) {
	c, _ := grown()
	var found []cluster.Partition
	for i, leader := range []int32{0, 1, 2, 0} {
		found = append(found, cluster.Partition{ID: int32(i), Replicas: []int32{leader, (leader + 1) % 3}})
	}
	got := (&checker{cluster: c}).missingAssignments(found, cluster.Sharing{}, cluster.View{})
	if len(got) != 1 || !slices.Equal(got[0], []int32{3, 0}) {
		t.Errorf("got %v, want a partition that broker 3 leads, with the topic's two replicas", got)
	}
	if got := (&checker{cluster: c}).missingAssignments(nil, cluster.Sharing{}, cluster.View{}); len(got) != 4 {
		t.Errorf("of no topic: got %v, want a partition for each broker", got)
	}
}

// After a broker is removed, the remaining brokers also lead its probe partitions.
func TestLeading_CountsDistinctBrokers(t *testing.T) {
	if got := leading([]partitionProbe{{partition: 0, leader: 0}, {partition: 1, leader: 1}, {partition: 2, leader: 2}, {partition: 3, leader: 0}}); got != 3 {
		t.Errorf("got %d leaders, want 3", got)
	}
}
