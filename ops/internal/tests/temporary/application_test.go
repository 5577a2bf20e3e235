package temporary

import (
	"encoding/json"
	"fmt"
	"strings"
	"testing"

	"weir/ops/internal/drive/state"
	"weir/ops/internal/tests/keeper"
	"weir/provision/kafka"
)

const applicationState = `[
{"type": "weir:index:Topic", "outputs": {"clusterId": "a"}, "inputs": {"name": "shop.orders", "partitions": 4,
	"replicationFactor": 3, "config": {"retention.ms": "60000", "segment.ms": {"ciphertext": "x"}}}},
{"type": "weir:index:Topic", "outputs": {"clusterId": "a"}, "external": true},
{"type": "weir:index:Topic", "outputs": {"clusterId": "a"}, "delete": true, "inputs": {"name": "shop.old"}},
{"type": "weir:index:User", "outputs": {"clusterId": "a"}, "inputs": {"name": "CN=till", "passwordless": true}},
{"type": "weir:index:User", "outputs": {"clusterId": "a"}, "inputs": {"name": "shop", "password": {"ciphertext": "x"},
	"quotas": {"producer_byte_rate": 1024}, "rights": [
	{"resource": "topic", "name": "shop.", "prefix": true, "operation": "Write"},
	{"resource": "topic", "name": "prices", "operation": "Read"},
	{"resource": "topic", "name": "shop.audit", "operation": "Write", "deny": true}]}}]`

func readApplicationState(t *testing.T, resources string) (*model, error) {
	t.Helper()
	var s state.State
	if err := json.Unmarshal([]byte(resources), &s.Resources); err != nil {
		t.Fatal(err)
	}
	return readApplication("dev", "dev.json", s)
}

func TestReadApplication_CopiesTopicsAndUsers(t *testing.T) {
	m, err := readApplicationState(t, applicationState)
	if err != nil {
		t.Fatal(err)
	}
	var notes []string
	o := keeper.Options{Like: "dev", User: "shop", Brokers: 1, Version: kafka.Newest}
	o.Say = func(note string) { notes = append(notes, note) }
	d := small(o)
	if err := m.copyTo(&d, o); err != nil {
		t.Fatal(err)
	}
	shop := d.Users["shop"]
	got := fmt.Sprint(d.Topics, shop.Write, shop.Read, shop.ACLs, shop.Quotas, notes)
	for _, want := range []string{
		"[{shop.orders 4 1 map[retention.ms:60000] false false } {prices 0 0 map[] false false }] [shop.*] [prices] ",
		"[{[] [Write] [shop.audit] [] [] false []}] map[producer_byte_rate:1024]",
		`"CN=till" to CN-till`, "omits the secret settings of shop.orders", "uses SCRAM passwords for CN-till",
	} {
		if !strings.Contains(got, want) {
			t.Errorf("got %s, want %s in it", got, want)
		}
	}
}

func TestReadApplication_RefusesSeveralClusters(t *testing.T) {
	_, err := readApplicationState(t, strings.Replace(applicationState, `"a"`, `"b"`, 1))
	if !strings.Contains(fmt.Sprint(err), "several clusters") {
		t.Errorf("got %v, want a refusal", err)
	}
}
