package provider

import (
	"strings"
	"testing"

	"weir/provision/fleet"
	"weir/provision/fleet/rollout"
)

func TestOutageNote_OnlyForRestartOfSingleBroker(t *testing.T) {
	one := make([]KafkaBroker, 1)
	one[0].Machine = "a"
	for name, c := range map[string]struct {
		brokers []KafkaBroker
		turn    rollout.Turn
		want    bool
	}{
		"single broker":        {one, rollout.Turn{Machine: "a"}, true},
		"already down":         {one, rollout.Turn{Machine: "a", Down: true}, false},
		"dedicated controller": {one, rollout.Turn{Machine: "c"}, false},
		"two brokers":          {append(one, KafkaBroker{}), rollout.Turn{Machine: "a"}, false},
	} {
		k := KafkaArgs{Brokers: c.brokers}
		var harm string
		if notes := k.withOutageNote(nil); notes != nil {
			harm, _ = notes(t.Context(), fleet.Order{OneByOne: []rollout.Turn{c.turn}})
		}
		if strings.Contains(harm, "outage") != c.want {
			t.Errorf("%s: got %q, want a warning: %t", name, harm, c.want)
		}
	}
}
