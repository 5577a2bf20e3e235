package quorum

import (
	"reflect"
	"testing"

	"weir/ops/internal/drive/state"
	"weir/provision/inventory"
	"weir/provision/kafka/procedure/recovery"
	"weir/provision/remote"
)

func TestUndeclaredMachines(t *testing.T) {
	saved, err := state.Parse([]byte(`{"checkpoint": {"latest": {"resources": [
		{"type": "weir:index:Host", "inputs": {"machine": "m1", "connection": {"address": "a"}}},
		{"type": "weir:index:Host", "inputs": {"machine": "renamed", "connection": {"address": "a"}}},
		{"type": "weir:index:Host", "inputs": {"connection": {"address": "b", "password": {"ciphertext": "x"}, "port": 2222}, "machine": "m2"}},
		{"type": "weir:index:Kafka", "outputs": {"lost": [{"machine": "m3", "connection": {"address": "c"}, "services": ["weir-kafka.service"]}]}},
		{"type": "weir:index:Monitoring", "outputs": {"lost": [{"machine": "m4", "connection": {"address": "d"}, "services": ["other.service"]}]}}]}}}`))
	c := inventory.Cluster{Machines: []inventory.Machine{{Name: "m1", Host: remote.Host{Address: "a", Password: "secret"}}}}
	want := []recovery.Undeclared{
		{Machine: inventory.Machine{Name: "m2", Address: "b", Host: remote.Host{Name: "m2", Address: "b", Port: 2222, Password: "secret"}}},
		{Machine: inventory.Machine{Name: "m3", Address: "c", Host: remote.Host{Name: "m3", Address: "c", Password: "secret"}}, Removed: true},
	}
	if got := undeclaredMachines(saved, c); err != nil || !reflect.DeepEqual(got, want) {
		t.Errorf("got %+v (%v), want %+v", got, err, want)
	}
}
