package plan

import (
	"strings"
	"testing"

	"weir/ops/internal/ui/table"
	"weir/provision/fleet"
	"weir/provision/machine"
)

func TestWriteSummary_ShowsSensitiveChanges(t *testing.T) {
	resource := func(kind string, step machine.Step, machines ...string) Resource {
		r := Resource{Type: kind, Name: "orders", Action: Change}
		for _, name := range machines {
			r.Machines = append(r.Machines, fleet.MachinePlan{Plan: machine.Plan{Machine: name, Steps: []machine.Step{step}}})
		}
		return r
	}
	const diff = "--- a\n+++ b\n@@ -1,3 +1,2 @@\n-log.retention.hours=720\n+log.retention.hours=168\n log.retention.bytes=1\n" +
		"-num.io.threads=8\n+num.io.threads=4\n-super.users=User:admin\n"
	d := Document{Stack: "prod", Changes: true, Resources: []Resource{
		resource("Kafka", machine.Step{Action: machine.Change, Kind: "file", Target: "/etc/weir/kafka/server.properties", Diff: diff}, "m1", "m2"),
		resource("Topic", machine.Step{Action: machine.Change, Kind: "topic", Target: "orders", Detail: "set retention.ms=1, was 2"}, ""),
		resource("Topic", machine.Step{Action: machine.Remove, Kind: "topic", Target: "orders", Detail: "including all its records"}, ""),
		resource("User", machine.Step{Action: machine.Remove, Kind: "right", Target: "shop", Detail: "read refunds"}, ""),
	}}
	var out strings.Builder
	if err := WriteSummary(&out, d, table.Style{}); err != nil {
		t.Fatal(err)
	}
	for text, want := range map[string]int{
		"log.retention.hours changes from 720 to 168":        1,
		"super.users changes from User:admin to the default": 1,
		"set retention.ms=1, was 2":                          1,
		"including all its records":                          1,
		"read refunds":                                       1,
		"log.retention.bytes":                                0,
		"num.io.threads":                                     0,
	} {
		if got := strings.Count(out.String(), text); got != want {
			t.Errorf("%q appears %d times, want %d:\n%s", text, got, want, out.String())
		}
	}
}
