package plan

import (
	"strings"
	"testing"

	"weir/ops/internal/ui/table"
	"weir/provision/fleet"
	"weir/provision/machine"
)

func TestWriteSummary_GivesReasonForScheduledRestart(t *testing.T) {
	r := Resource{Type: "Kafka", Name: "kafka", Action: Change}
	r.Machines = []fleet.MachinePlan{{Plan: machine.Plan{Machine: "m1", Steps: []machine.Step{
		{Phase: machine.Switch, Action: machine.Restart, Kind: "service", Target: "weir-kafka.service", Detail: "the trust store changed", Scheduled: true},
	}}}}
	var out strings.Builder
	if err := WriteSummary(&out, Document{Stack: "prod", Changes: true, Resources: []Resource{r}}, table.Style{}); err != nil {
		t.Fatal(err)
	}
	if want := "weir-kafka.service on m1 restarts because the trust store changed"; !strings.Contains(out.String(), want) {
		t.Errorf("got\n%swant %q", &out, want)
	}
}
