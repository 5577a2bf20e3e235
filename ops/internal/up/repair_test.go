package up

import (
	"strings"
	"testing"

	"weir/ops/internal/up/plan"
	"weir/provision/fleet"
	"weir/provision/kafka/procedure/rebuild"
	"weir/provision/machine"
)

func TestManualReverts_NameEmergencyMeasuresAndDeletedTopics(t *testing.T) {
	for _, c := range []struct {
		resource plan.Resource
		step     machine.Step
		want     string
	}{
		{plan.Resource{Type: "Kafka"}, machine.Step{Action: machine.Change, Kind: "setting", Target: "num.io.threads"}, "num.io.threads"},
		{plan.Resource{Type: "Kafka"}, machine.Step{Action: machine.Change, Kind: "file", Target: "server.properties"}, ""},
		{plan.Resource{Type: "User"}, machine.Step{Action: machine.Create, Kind: "right", Target: "shop"}, "shop"},
		{plan.Resource{Type: "User"}, machine.Step{Action: machine.Create, Kind: "password", Target: "shop"}, "password"},
		{plan.Resource{Type: "Topic"}, machine.Step{Action: machine.Create, Kind: "topic", Target: "orders"}, "topic orders was deleted"},
		{plan.Resource{Type: "Topic", Note: "if the topic already exists, it will be adopted"}, machine.Step{Action: machine.Create, Kind: "topic", Target: "orders"}, ""},
	} {
		c.resource.Machines = []fleet.MachinePlan{{Plan: machine.Plan{Machine: "a", Steps: []machine.Step{c.step}}}}
		got := strings.Join(manualReverts(plan.Document{Resources: []plan.Resource{c.resource}}), "\n")
		if !strings.Contains(got, c.want) || (got == "") != (c.want == "") {
			t.Errorf("%s of a %s: got %q, want %q", c.step, c.resource.Type, got, c.want)
		}
	}
	rebuilt := plan.Resource{Type: "Kafka"}
	rebuilt.Machines = []fleet.MachinePlan{{Plan: machine.Plan{Steps: []machine.Step{rebuild.FinalStep(2)}}}}
	if got := manualReverts(plan.Document{Resources: []plan.Resource{rebuilt}}); len(got) > 0 {
		t.Errorf("the end of a rebuild: got %q, want no warning", got)
	}
}
