package up

import (
	"slices"
	"testing"

	"weir/ops/internal/up/plan"
	"weir/provision/fleet"
	"weir/provision/rollout"
)

func TestTopicsChangedWithRestart(t *testing.T) {
	restart := plan.Resource{Type: "Kafka", Plan: fleet.Plan{Order: fleet.Order{OneByOne: []rollout.Turn{{}}}}}
	topics := []plan.Resource{{Type: "Topic", Name: "changed", Action: plan.Change}, {Type: "Topic", Name: "new", Action: plan.Create}}
	if got := topicsChangedWithRestart(plan.Document{Resources: topics}); len(got) > 0 {
		t.Errorf("got %q, and no broker restarts", got)
	}
	if got := topicsChangedWithRestart(plan.Document{Resources: append(topics, restart)}); !slices.Equal(got, []string{"changed"}) {
		t.Errorf("got %q, want the topic that changes", got)
	}
}
