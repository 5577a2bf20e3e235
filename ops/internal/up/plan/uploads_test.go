package plan

import (
	"strings"
	"testing"

	"weir/ops/internal/ui/table"
	"weir/provision/fleet"
	"weir/provision/machine"
)

func TestWriteSummary_CountsSharedReleaseOncePerMachine(t *testing.T) {
	on := func(names ...string) fleet.Plan {
		var p fleet.Plan
		for _, name := range names {
			step := machine.Step{Action: machine.Create, Kind: "release", Target: "kafka 3.9.2", Bytes: 56 << 20}
			steps := machine.Plan{Machine: name, Steps: []machine.Step{step}}
			p.Machines = append(p.Machines, fleet.MachinePlan{Plan: steps})
		}
		return p
	}
	d := Document{Stack: "prod", Changes: true, Resources: []Resource{
		{Type: "ZooKeeper", Action: Create, Plan: on("m1")},
		{Type: "Kafka", Action: Create, Plan: on("m1", "m2", "m3")},
	}}
	var out strings.Builder
	err := WriteSummary(&out, d, table.Style{})
	if want := "\n  uploads up to 168 MiB: kafka 3.9.2 to 3 machines\n"; err != nil || !strings.Contains(out.String(), want) {
		t.Errorf("got %v and:\n%s\nwant %q", err, out.String(), want)
	}
}
