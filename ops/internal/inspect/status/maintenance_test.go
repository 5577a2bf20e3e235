package status

import (
	"strings"
	"testing"
	"time"

	"weir/ops/internal/ui/table"
	"weir/provision/inventory"
	"weir/provision/kafka/cluster"
	"weir/provision/kafka/procedure"
	"weir/provision/kafka/procedure/demotion"
)

func TestWriteTable_Maintenance(t *testing.T) {
	s := Status{Kafka: &Kafka{Controller: -1, Brokers: []Broker{{ID: 3, Machine: "db-3", Answers: true, Registered: true}}, Demotions: []demotion.State{{
		Demotion: cluster.Demotion{Broker: 3, Kind: cluster.Maintenance, By: "ann@desk", Since: time.Unix(0, 0).UTC(), Reason: "slow disk\x1b[2J"},
		Pending:  []string{"new-0"}, Unmovable: []demotion.Blocked{{Partition: "single-0", Reason: "no other replica exists"}},
	}}}}
	facts := procedure.Facts{Applied: inventory.Cluster{Kafka: &inventory.Kafka{Brokers: map[string]int32{"db-3": 3}}}}
	s.AddFacts(&facts)
	s.AddUnfinished(procedure.Observe(facts), nil)
	var out strings.Builder
	if err := WriteTable(&out, s, table.Style{}); err != nil || strings.Contains(out.String(), "\x1b") {
		t.Fatalf("got %q, %v", out.String(), err)
	}
	for _, want := range []string{
		"serving, in maintenance", "broker 3 on db-3 is in maintenance, enabled by ann@desk at 1970-01-01T00:00:00Z: slow disk",
		"it still leads single-0 (no other replica exists)", "the demotion of broker 3 has not finished", "new-0", "`ops maintenance enable db-3`",
	} {
		if !strings.Contains(out.String(), want) {
			t.Errorf("%q is missing from:\n%s", want, out.String())
		}
	}
}
