package state

import (
	"fmt"
	"reflect"
	"slices"
	"testing"

	"weir/provision/kafka/procedure"
)

func TestAttempt(t *testing.T) {
	const (
		brokers   = `"mode": "kraft", "release": {"version": "4.4.0"}, "tls": {}, "brokers": [{"machine": "m1", "id": 0}, {"machine": "m2", "id": 1}]`
		combined  = brokers + `, "voters": ["m2"]`
		dedicated = brokers + `, "controllers": [{"machine": "m4", "id": 3005}]`
		pending   = `{"type": "updating", "resource": {"type": "weir:index:Kafka", "inputs": {` + dedicated + `}}}`
		encrypted = `{"type": "updating", "resource": {"type": "weir:index:Kafka", "inputs": {"brokers": {"ciphertext": "x"}}}}`
	)
	from := procedure.Layout{Version: "4.4.0", KRaft: true, TLS: true, Brokers: map[string]int32{"m1": 0, "m2": 1}, Voters: map[string]int32{"m2": 1}}
	to := from
	to.Dedicated, to.Voters = true, map[string]int32{"m4": 3005}
	for _, c := range []struct {
		name, pending, outputs string
		failed                 bool
		want                   *procedure.Attempt
	}{
		{"finished", "", combined, false, nil},
		{"another provider's operation", `{"resource": {"type": "aws:ec2:Instance"}}`, combined, false, nil},
		{"killed", pending, combined, false, &procedure.Attempt{Layouts: []procedure.Layout{to, from}}},
		{"failed", "", dedicated + `, "unfinished": "timeout", "before": [{` + combined + `}]`, false, &procedure.Attempt{Layouts: []procedure.Layout{to, from}}},
		{"failed after the brokers", "", dedicated, true, &procedure.Attempt{Layouts: []procedure.Layout{to}}},
		{"deferred", "", combined + `, "waiting": {"m2": "down"}`, false, &procedure.Attempt{Layouts: []procedure.Layout{from}, Deferred: []string{"m2"}}},
		{"adoption", "", combined + `, "adopt": true, "unfinished": "timeout"`, false, &procedure.Attempt{Layouts: []procedure.Layout{from}, Adopts: true}},
		{"encrypted arguments", encrypted, combined, false, &procedure.Attempt{}},
	} {
		t.Run(c.name, func(t *testing.T) {
			s, err := Parse(fmt.Appendf(nil, `{"checkpoint": {"latest": {"pending_operations": [%s], "resources": [{"type": "weir:index:Kafka", "outputs": {%s}}]}}}`, c.pending, c.outputs))
			if got := s.Attempt(c.failed); err != nil || !reflect.DeepEqual(got, c.want) {
				t.Errorf("got %+v (%v), want %+v", got, err, c.want)
			}
		})
	}
}

func TestTouched_IncludesPendingHosts(t *testing.T) {
	s, err := Parse([]byte(`{"checkpoint": {"latest": {"pending_operations": [{"resource": {"type": "weir:index:Host", "inputs": {"machine": "m4"}}}],
		"resources": [{"type": "weir:index:Host", "inputs": {"machine": "m1"}}]}}}`))
	if got, want := s.Touched(), []string{"m1", "m4"}; err != nil || !slices.Equal(got, want) {
		t.Errorf("got %v (%v), want %v", got, err, want)
	}
}
