package plan

import (
	"strings"
	"testing"

	"weir/ops/internal/ui/table"
	"weir/provision/fleet"
	"weir/provision/machine"
)

func TestWriteSummary_NamesRemovedBrokerSettings(t *testing.T) {
	r := Resource{Type: "Kafka", Name: "kafka", Action: Change}
	for _, name := range []string{"k-1", "k-2"} {
		var m fleet.MachinePlan
		m.Machine, m.Steps = name, []machine.Step{{Action: machine.Remove, Kind: "setting", Target: "log.retention.ms"}}
		r.Machines = append(r.Machines, m)
	}
	var out strings.Builder
	if err := WriteSummary(&out, Document{Changes: true, Resources: []Resource{r}}, table.Style{}); err != nil {
		t.Fatal(err)
	}
	if want := "removes the dynamic value of log.retention.ms from the running brokers\n"; strings.Count(out.String(), want) != 1 {
		t.Errorf("the summary does not contain %q once:\n%s", want, &out)
	}
}
