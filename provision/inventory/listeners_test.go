package inventory_test

import (
	"fmt"
	"strings"
	"testing"

	"weir/provision/inventory"
)

func TestClientBootstrap(t *testing.T) {
	c := inventory.Cluster{Name: "prod", Machines: []inventory.Machine{{Name: "b", Address: "10.0.0.2"}, {Name: "a", Address: "10.0.0.1"}}, Kafka: &inventory.Kafka{
		Brokers: map[string]int32{"a": 0, "b": 1}, TLS: &inventory.TLS{Port: 9094, PasswordsPort: 9096},
		ExternalListeners: []inventory.ExternalListener{
			{Name: "LB", Authentication: []string{"scram"}, Bootstrap: "lb:9092"},
			{Name: "NAT", Authentication: []string{"mtls"}, Advertised: map[string]string{"a": "a:1", "b": "b:1"}},
		},
	}}
	for _, row := range [][3]string{
		{"", "oauth", "[10.0.0.2:9096 10.0.0.1:9096]"}, {"", "mtls", "[10.0.0.2:9094 10.0.0.1:9094]"}, {"lb", "scram", "[lb:9092]"}, {"NAT", "mtls", "[b:1 a:1]"},
		{"LB", "mtls", "does not accept mtls"}, {"other", "oauth", `no external listener "other"`},
	} {
		if got := fmt.Sprint(c.ClientBootstrap(row[0], row[1])); !strings.Contains(got, row[2]) {
			t.Errorf("%q with %s: got %s, want %s", row[0], row[1], got, row[2])
		}
	}
}
