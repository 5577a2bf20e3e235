package verify

import (
	"slices"
	"testing"

	"weir/ops/internal/opsconn"
	"weir/provision/inventory"
	"weir/provision/kafka/procedure/peers"
)

func TestEvalLinks_NamesBrokenDirection(t *testing.T) {
	cluster := article()
	cluster.ZooKeeper, cluster.Kafka.Mode = nil, "kraft"
	delete(cluster.Kafka.Brokers, "node3")
	cluster.Kafka.Controllers = &inventory.Controllers{Members: map[string]int32{"node3": 9}, Port: 9093}
	c := &checker{Session: &opsconn.Session{Cluster: cluster}, cluster: cluster}
	for name, tt := range map[string]struct {
		broken func(from, to string) bool
		want   []string
	}{
		"one way": {func(from, to string) bool { return from == "node1" && to == "node2" }, []string{"node1 cannot reach broker 1 on node2 at 192.168.1.2:9092"}},
		"cut off": {func(from, to string) bool { return (from == "node1") != (to == "node1") }, []string{
			"node1 cannot reach broker 1 on node2 at 192.168.1.2:9092", "node1 cannot reach controller 9 on node3 at 192.168.1.3:9093",
			"node2 cannot reach broker 0 on node1 at 192.168.1.1:9092",
		}},
		"stopped broker":                         {func(_, to string) bool { return to == "node2" }, []string{"no machine can reach broker 1 on node2 at 192.168.1.2:9092"}},
		"a dedicated controller needs no broker": {func(from, to string) bool { return from == "node3" && to != from }, nil},
	} {
		var links []peers.Link
		for _, m := range cluster.Machines {
			for _, e := range c.endpoints(m.Name) {
				links = append(links, peers.Link{From: m.Name, To: e, Open: !tt.broken(m.Name, e.Machine)})
			}
		}
		var got []string
		for _, f := range c.evalLinks(links) {
			got = append(got, f.Found)
		}
		if !slices.Equal(got, tt.want) {
			t.Errorf("%s: got %q, want %q", name, got, tt.want)
		}
	}
}
