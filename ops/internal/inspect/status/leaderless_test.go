package status

import (
	"slices"
	"strings"
	"testing"

	"weir/ops/internal/opsconn"
	"weir/ops/internal/ui/table"
	"weir/provision/inventory"
	"weir/provision/kafka"
	"weir/provision/kafka/cluster"
	"weir/provision/kafka/kafkatest"
	"weir/provision/network/networktest"
)

func TestBrokers_ReportsLeaderlessQuorum(t *testing.T) {
	for _, c := range []struct {
		name       string
		leader     int32
		mode       kafka.Mode
		leaderless bool
	}{
		{"with a leader", 0, kafka.KRaft, false},
		{"without a leader", -1, kafka.KRaft, true},
		{"ZooKeeper mode", -1, kafka.ZooKeeper, false},
	} {
		t.Run(c.name, func(t *testing.T) {
			host, port := kafkatest.BrokerWithQuorumLeader(t, c.leader)
			s, err := opsconn.Open(t.Context(), inventory.Cluster{
				Machines: []inventory.Machine{{Name: "a", Address: host}},
				Kafka:    &inventory.Kafka{Version: "4.4.0", Mode: string(c.mode), Brokers: map[string]int32{"a": 0}, Port: port, Listeners: []inventory.Listener{{Name: kafka.ControllerListener, Port: port}}},
			}, opsconn.Options{Network: networktest.New(t)})
			if err != nil {
				t.Fatal(err)
			}
			defer s.Close()
			k, _ := Brokers(t.Context(), s)
			if k.Err() != nil || k.Leaderless != c.leaderless {
				t.Errorf("got %+v, want leaderless %t", k, c.leaderless)
			}
			found := Status{Kafka: k}
			var out strings.Builder
			if err := WriteTable(&out, found, table.Style{}); err != nil {
				t.Fatal(err)
			}
			if reported := strings.Contains(out.String(), cluster.NoLeader); reported != c.leaderless || slices.Contains(found.unavailable(), "the active controller") != c.leaderless {
				t.Errorf("got %q and away %q, want it said: %t", out.String(), found.unavailable(), c.leaderless)
			}
		})
	}
}
