package status

import (
	"strings"
	"testing"

	"weir/ops/internal/ui/table"
	"weir/provision/inventory"
)

func TestWriteTable_StoppingBrokerIsNotServing(t *testing.T) {
	for active, want := range map[string]string{"active": "serving", "deactivating": "stopping"} {
		s := Status{
			Machines: []Machine{{Name: "db-3", Reachable: true, Services: []Service{{Component: inventory.KafkaService, Known: true, Active: active}}}},
			Kafka:    &Kafka{Controller: -1, Brokers: []Broker{{ID: 3, Machine: "db-3", Address: "db-3:9092", Answers: true, Registered: true}}},
		}
		var out strings.Builder
		if err := WriteTable(&out, s, table.Style{}); err != nil || !strings.Contains(out.String(), "db-3:9092  "+want) {
			t.Errorf("with a unit that is %s, got %v and no broker that is %s in:\n%s", active, err, want, out.String())
		}
	}
}
