package rollcmd

import (
	"strings"
	"testing"

	"weir/ops/internal/inspect/status"
	"weir/provision/inventory"
)

func TestPreventElection(t *testing.T) {
	three := map[string]int32{"a": 1, "b": 2, "c": 3}
	combined := inventory.Kafka{Mode: "kraft", Unit: "broker", Brokers: map[string]int32{"a": 1, "b": 2, "c": 3, "d": 4}, BrokerOnly: []string{"d"}}
	dedicated := inventory.Kafka{Mode: "kraft", Unit: "broker", Brokers: three, Controllers: &inventory.Controllers{Unit: "controller", Members: three}}
	for _, c := range []struct {
		kafka   inventory.Kafka
		expired string
		want    bool
	}{
		{combined, "", false},
		{combined, "a:broker d:broker", false},
		{combined, "a:broker b:broker", true},
		{dedicated, "a:broker b:broker c:broker a:controller", false},
		{dedicated, "a:controller c:controller", true},
	} {
		var nodes []status.RaftCertificate
		for node := range strings.FieldsSeq(c.expired) {
			machine, unit, _ := strings.Cut(node, ":")
			nodes = append(nodes, status.RaftCertificate{Machine: machine, Unit: unit})
		}
		if got := preventElection(c.kafka, nodes); got != c.want {
			t.Errorf("%q: got %t, want %t", c.expired, got, c.want)
		}
	}
}
