package provider

import (
	"maps"
	"slices"
	"strings"
	"testing"

	"weir/provision/kafka"
	"weir/provision/kafka/procedure/policy"
)

// withControllers returns the arguments for one broker and a set of dedicated controllers. ids maps machine
// names to node IDs.
func withControllers(ids map[string]int) *KafkaArgs {
	k := &KafkaArgs{Cluster: "test", Brokers: []KafkaBroker{{Server: Server{Machine: "m1", ID: 1, Address: "10.0.0.1"}}}}
	mode := "kraft"
	k.Mode = &mode
	for _, machine := range slices.Sorted(maps.Keys(ids)) {
		k.Controllers = append(k.Controllers, KafkaController{Server{Machine: machine, ID: ids[machine], Address: "address-of-" + strings.TrimSuffix(machine, "-renamed")}})
	}
	return k
}

func TestDepartingControllers(t *testing.T) {
	three := map[string]int{"a": 11, "b": 12, "c": 13}
	for _, c := range []struct {
		name    string
		now     map[string]int
		leave   []string
		refused string
	}{
		{"no change", three, nil, ""},
		{"one removed", map[string]int{"a": 11, "b": 12}, []string{"c"}, ""},
		{"one replaced", map[string]int{"a": 11, "b": 12, "d": 14}, []string{"c"}, ""},
		{"machine renamed", map[string]int{"a": 11, "b": 12, "c-renamed": 13}, nil, ""},
		{"node id reused", map[string]int{"a": 11, "b": 12, "d": 13}, nil, "node id 13 still belongs to the controller being removed from c"},
		{"all removed", nil, nil, "cannot move the controller role to other nodes with Kafka 3.9.2"},
	} {
		t.Run(c.name, func(t *testing.T) {
			now, was := withControllers(c.now), []kafka.Spec{withControllers(three).Spec()}
			err := policy.CheckControllerMode(now.Spec(), was)
			leaving, other := policy.DepartingControllers(now.Spec(), was)
			if err == nil {
				err = other
			}
			if (err == nil) != (c.refused == "") || err != nil && !strings.Contains(err.Error(), c.refused) {
				t.Fatalf("got %v, want %q", err, c.refused)
			}
			if got := slices.Sorted(maps.Keys(leaving)); err == nil && !slices.Equal(got, c.leave) {
				t.Errorf("%v leave, want %v", got, c.leave)
			}
		})
	}
}
