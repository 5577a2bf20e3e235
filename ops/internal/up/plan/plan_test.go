package plan

import (
	"bytes"
	"encoding/json"
	"fmt"
	"slices"
	"strings"
	"testing"

	"github.com/pulumi/pulumi/sdk/v3/go/auto/events"
	"github.com/pulumi/pulumi/sdk/v3/go/common/apitype"

	"weir/ops/internal/indent"
	"weir/ops/internal/ui/markdown"
	"weir/ops/internal/ui/table"
	"weir/provision/fleet"
	"weir/provision/fleet/rollout"
	"weir/provision/machine"
	"weir/provision/workstation/runlog"
	"weir/testenv/golden"
)

const properties = "/etc/weir/kafka/server.properties"

// changed returns the plan for a broker whose config file changes.
func changed(unitOn string) fleet.MachinePlan {
	diff := "--- " + properties + "\n+++ " + properties + "\n@@ -1,2 +1,2 @@\n a  =  1\n-b=\x1b[2J\n+b=2\n"
	return fleet.MachinePlan{
		Plan: machine.Plan{Machine: unitOn, Steps: []machine.Step{
			{Phase: machine.Switch, Action: machine.Create, Kind: "mark", Target: "weir-kafka.service", Detail: "restart pending"},
			{Phase: machine.Switch, Action: machine.Change, Kind: "file", Target: properties, Detail: "content", Diff: diff},
			{Phase: machine.Switch, Action: machine.Create, Kind: "file", Target: "/etc/weir/kafka/password", Detail: "0600 root:root", Secret: true},
			{Phase: machine.Switch, Action: machine.Restart, Kind: "service", Target: "weir-kafka.service", Detail: "watches " + properties},
		}},
		Scripts: []machine.ShownScript{{Step: "switch", Text: "set -eu\n  put  x\n", Payloads: []machine.Payload{
			{Name: "file " + properties, Bytes: 14, SHA256: "abcd"}, {Name: "file /etc/weir/kafka/password", Bytes: 5},
		}}},
	}
}

func entry(resource string, removal bool, machines ...fleet.MachinePlan) runlog.Entry {
	return runlog.Entry{Resource: resource, Plan: &runlog.Plan{Removal: removal, Plan: fleet.Plan{Machines: machines}}}
}

func cluster(a machine.Action, detail string) fleet.MachinePlan {
	return fleet.MachinePlan{Plan: machine.Plan{Steps: []machine.Step{{Phase: machine.Switch, Action: a, Kind: "topic", Target: "t", Detail: detail}}}}
}

// document returns a document that exercises every kind of entry.
func document() Document {
	kafka := entry("Kafka kafka", false, changed("m1"), changed("m2"), fleet.MachinePlan{Plan: machine.Plan{Machine: "m3"}, Unreachable: "machine m3 (10.0.0.3:22): unreachable: no route to host"})
	kafka.Plan.Order = fleet.Order{
		AtOnce: []string{"m0"}, OneByOne: []rollout.Turn{{Machine: "m2"}, {Machine: "m1", Why: "its broker is the controller"}},
		Gates: rollout.Conditions{Before: "all are in sync", After: "it is in sync", Healthy: "all are well"},
	}
	made := changed("m9")
	made.Assumed, made.Scripts, made.Steps = "the container is yet to be made", nil, made.Steps[2:3]
	topic := entry("Topic t", false, cluster(machine.Change, "set retention.ms=1"))
	kept := entry("Topic old", true, fleet.MachinePlan{})
	kept.Plan.Note = "the topic stays with its messages"
	job := entry("Job producer", true, fleet.MachinePlan{Plan: machine.Plan{Machine: "m1", Steps: []machine.Step{
		{Phase: machine.Switch, Action: machine.Stop, Kind: "service", Target: "weir-job-producer.service", Detail: "no longer declared"},
	}}})
	unknown := runlog.Entry{Resource: "Host m9", Plan: &runlog.Plan{Unknown: "what it should be is known later"}}
	d := Compose("demo", []Operation{
		{"Job", "producer", Remove}, {"Topic", "t", Change}, {"Topic", "old", Remove}, {"Kafka", "kafka", Change}, {"Job", "late", Create},
		{"Host", "m9", Create}, {"Machine", "gone", Remove}, {"Host", "gone", Remove}, {"ZooKeeper", "zookeeper", Change}, {"Host", "m8", Create},
	}, []runlog.Entry{
		topic, kafka, job, entry("Job producer", false, changed("m1")), kept, unknown, {Warning: "not a plan"},
		entry("Machine gone", true, fleet.MachinePlan{Plan: machine.Plan{Machine: "gone", Steps: []machine.Step{{Action: machine.Remove, Kind: "container", Target: "gone"}}}}),
		entry("Host gone", true, changed("gone")), entry("ZooKeeper zookeeper", false, fleet.MachinePlan{Plan: machine.Plan{Machine: "m1"}}),
		entry("Host m8", false, made),
	})
	d.Warnings = []string{"machine m3 does not answer"}
	return d
}

func TestDocument_Golden(t *testing.T) {
	d := document()
	for name, write := range map[string]func(*bytes.Buffer) error{
		"plan.txt":        func(b *bytes.Buffer) error { return Write(b, d, table.Style{}, false) },
		"plan-colour.txt": func(b *bytes.Buffer) error { return Write(b, d, table.Style{Color: true}, false) },
		"summary.txt":     func(b *bytes.Buffer) error { return WriteSummary(b, d, table.Style{}) },
		"plan.json":       func(b *bytes.Buffer) error { return indent.JSON(b, d) },
		"plan.sh":         func(b *bytes.Buffer) error { return WriteScripts(b, d) },
	} {
		t.Run(name, func(t *testing.T) {
			var b bytes.Buffer
			if err := write(&b); err != nil {
				t.Fatal(err)
			}
			golden.Compare(t, name, b.String())
			if name == "plan.json" {
				var back Document
				if err := json.Unmarshal(b.Bytes(), &back); err != nil || len(back.Resources) != len(d.Resources) {
					t.Errorf("read back: %d resources, %v", len(back.Resources), err)
				}
			}
		})
	}
}

func TestWrite_NoChanges(t *testing.T) {
	var text, object bytes.Buffer
	d := Compose("demo", nil, []runlog.Entry{entry("Job producer", true, changed("m1"))})
	if err := Write(&text, d, table.Style{}, false); err != nil || text.String() != "stack demo: no changes\n" {
		t.Errorf("got %q, %v", text.String(), err)
	}
	want := "{\n  \"stack\": \"demo\",\n  \"changes\": false,\n  \"resources\": []\n}\n"
	if err := indent.JSON(&object, d); err != nil || object.String() != want {
		t.Errorf("got %s, %v; want %s", object.String(), err, want)
	}
}

func TestCollector_ConvertsEventsToOperations(t *testing.T) {
	pre := func(op apitype.OpType, kind, name string) events.EngineEvent {
		return events.EngineEvent{EngineEvent: apitype.EngineEvent{ResourcePreEvent: &apitype.ResourcePreEvent{Metadata: apitype.StepEventMetadata{
			Op: op, Type: kind, URN: "urn:pulumi:demo::weir::" + kind + "::" + name,
		}}}}
	}
	diagnostic := func(severity, text string) events.EngineEvent {
		return events.EngineEvent{EngineEvent: apitype.EngineEvent{DiagnosticEvent: &apitype.DiagnosticEvent{Severity: severity, Message: text}}}
	}
	var c Collector
	for _, e := range []events.EngineEvent{
		pre(apitype.OpRefresh, "weir:index:Kafka", "kafka"), pre(apitype.OpSame, "weir:index:Host", "m1"),
		pre(apitype.OpCreate, "pulumi:pulumi:Stack", "weir-demo"), pre(apitype.OpUpdate, "weir:index:Kafka", "kafka"),
		pre(apitype.OpCreateReplacement, "weir:index:Topic", "t"), pre(apitype.OpReplace, "weir:index:Topic", "t"), pre(apitype.OpDeleteReplaced, "weir:index:Topic", "t"),
		pre(apitype.OpDelete, "weir:index:Job", "x"),
		diagnostic("warning", "<{%fg 3%}>b is slow<{%reset%}>\n"), diagnostic("warning", "b is slow"), diagnostic("warning", "a is slow"), diagnostic("info", "no news"),
	} {
		c.Event(e)
	}
	want := []Operation{{"Kafka", "kafka", Change}, {"Topic", "t", Replace}, {"Job", "x", Remove}}
	if !slices.Equal(c.operations, want) {
		t.Errorf("got %v, want %v", c.operations, want)
	}
	if d := c.Document("demo", nil); !slices.Equal(d.Warnings, []string{"a is slow", "b is slow"}) || len(d.Resources) != 3 {
		t.Errorf("got %+v", d)
	}
}

func TestCompose_RenamedMachineIsNotShownAsRemoved(t *testing.T) {
	claimed := changed("new")
	claimed.Was = "old"
	other := changed("old")
	d := Compose("demo", []Operation{{"Host", "new", Create}, {"Host", "old", Remove}, {"Host", "gone", Remove}, {"Job", "x", Remove}}, []runlog.Entry{
		entry("Host new", false, claimed), entry("Host old", true, changed("old")), entry("Host gone", true, changed("gone")), entry("Job x", true, other),
	})
	notes := map[string]string{"Host old": "nothing is removed, because the machine was renamed to new", "Host new": "", "Host gone": "", "Job x": ""}
	for _, r := range d.Resources {
		if note := notes[r.Type+" "+r.Name]; r.Note != note || (len(r.Machines) == 0) != (note != "") {
			t.Errorf("%s %s %s: got the note %q and %d machines, want %q", r.Action, r.Type, r.Name, r.Note, len(r.Machines), note)
		}
	}
}

func TestWrite_ShowsNewFileContentsOnlyOnRequest(t *testing.T) {
	file := func(a machine.Action, line string) machine.Step {
		return machine.Step{Phase: machine.Switch, Action: a, Kind: "file", Target: properties, Diff: "--- a\n+++ b\n@@ -0,0 +1 @@\n+" + line + "\n"}
	}
	manifest := machine.Step{Action: machine.Create, Kind: "manifest", Target: "/var/lib/weir/manifest/kafka.json"}
	old := fleet.MachinePlan{Plan: machine.Plan{Machine: "old", Steps: []machine.Step{file(machine.Create, "of-old"), file(machine.Change, "changed-on-old")}}}
	added := fleet.MachinePlan{Plan: machine.Plan{Machine: "new", Steps: []machine.Step{manifest, file(machine.Create, "of-new")}}}
	d := Compose("demo", []Operation{{"Kafka", "kafka", Change}}, []runlog.Entry{entry("Kafka kafka", false, old, added)})
	for all, want := range map[bool]map[string]bool{
		false: {"+of-old": true, "+changed-on-old": true, "+of-new": false, "create file " + properties: true, "--diff": true},
		true:  {"+of-old": true, "+changed-on-old": true, "+of-new": true, "create file " + properties: true, "--diff": false},
	} {
		var text bytes.Buffer
		if err := Write(&text, d, table.Style{}, all); err != nil {
			t.Fatal(err)
		}
		for line, shown := range want {
			if strings.Contains(text.String(), line) != shown {
				t.Errorf("all %t: %q shown: %t, want %t in:\n%s", all, line, !shown, shown, text.String())
			}
		}
	}
}

func TestWrite_StartsWithSummary(t *testing.T) {
	var text bytes.Buffer
	if err := Write(&text, document(), table.Style{}, false); err != nil {
		t.Fatal(err)
	}
	const want = `stack demo: 3 to create, 3 to change, 4 to remove; 12 steps on 4 machines (gone, m1, m2, m9)
  restarts weir-kafka.service on m2, then m1 (its broker is the controller)
  stops weir-job-producer.service on m1
`
	if !strings.HasPrefix(text.String(), want) {
		t.Errorf("got:\n%s\nwant it to begin with:\n%s", text.String(), want)
	}
}

func TestWriteSummary_ShowsControllerMove(t *testing.T) {
	on := func(name string, a machine.Action, unit string) fleet.MachinePlan {
		return fleet.MachinePlan{Plan: machine.Plan{Machine: name, Steps: []machine.Step{{Phase: machine.Switch, Action: a, Kind: "service", Target: unit}}}}
	}
	moved := entry("Kafka kafka", false, on("m1", machine.Start, "weir-kafka.service"),
		on("m4", machine.Stop, "weir-kafka-controller.service"), on("m6", machine.Start, "weir-kafka-controller.service"))
	var text bytes.Buffer
	if err := WriteSummary(&text, Compose("demo", []Operation{{"Kafka", "kafka", Change}}, []runlog.Entry{moved}), table.Style{}); err != nil {
		t.Fatal(err)
	}
	const want = "  stops weir-kafka-controller.service on m4\n  starts weir-kafka-controller.service on m6\n"
	if !strings.Contains(text.String(), want) || strings.Contains(text.String(), "weir-kafka.service") {
		t.Errorf("got\n%s\nwant, and of no other service\n%s", text.String(), want)
	}
}

// The state may describe a cluster that has since been wiped from its machines.
func TestWriteSummary_NotesFullReinstall(t *testing.T) {
	machines := func(installed int) (all []fleet.MachinePlan) {
		for i := range 2 {
			m := fleet.MachinePlan{Plan: machine.Plan{Machine: fmt.Sprintf("m%d", i)}}
			if i >= installed {
				m.Steps = []machine.Step{{Phase: machine.Stage, Action: machine.Create, Kind: "manifest", Target: "kafka.json"}}
			}
			all = append(all, m)
		}
		return all
	}
	for installed, want := range []bool{true, false, false} {
		var text bytes.Buffer
		d := Compose("demo", []Operation{{"Kafka", "kafka", Change}}, []runlog.Entry{entry("Kafka kafka", false, machines(installed)...)})
		if err := WriteSummary(&text, d, table.Style{}); err != nil {
			t.Fatal(err)
		}
		if got := strings.Contains(text.String(), "starts empty unless its data still exists"); got != want {
			t.Errorf("%d machines have it: named %t, want %t\n%s", installed, got, want, text.String())
		}
	}
}

// The reason for deferring a machine can mention a command, and a file may contain the same text.
func TestComplete_SkipsFileContents(t *testing.T) {
	m := fleet.MachinePlan{Plan: machine.Plan{Steps: []machine.Step{{Diff: "ops up"}}}, Later: "ops up"}
	d := Document{Resources: []Resource{{Plan: fleet.Plan{Machines: []fleet.MachinePlan{m}}}}}
	d.Complete(func(text string) string { return strings.ReplaceAll(text, "ops up", "ops up --stack demo") })
	if got := d.Resources[0].Machines[0]; got.Later != "ops up --stack demo" || got.Steps[0].Diff != "ops up" {
		t.Errorf("got %+v", got)
	}
}

func TestWriteSummary_DescribesUnmanagedProcesses(t *testing.T) {
	stops := func(pids ...string) fleet.MachinePlan {
		m := fleet.MachinePlan{Plan: machine.Plan{Machine: "m" + pids[0]}}
		for _, pid := range pids {
			m.Steps = append(m.Steps, machine.Step{Phase: machine.Switch, Action: machine.Stop, Kind: "process", Target: pid})
		}
		return m
	}
	var text bytes.Buffer
	if err := WriteSummary(&text, Compose("demo", []Operation{{"Kafka", "kafka", Change}}, []runlog.Entry{entry("Kafka kafka", false, stops("1", "2"), stops("3"))}), table.Style{}); err != nil {
		t.Fatal(err)
	}
	if want := "  stops manually started processes on m1, m3\n"; !strings.Contains(text.String(), want) {
		t.Errorf("got\n%s\nwant\n%s", text.String(), want)
	}
}

func TestWrite_ShowsBatches(t *testing.T) {
	e := entry("Kafka kafka", false, changed("m1"), changed("m2"), changed("m3"), changed("m4"))
	e.Plan.Order = fleet.Order{OneByOne: []rollout.Turn{{Machine: "m1", Why: "it hosts a voter"}, {Machine: "m2", Batch: 1}, {Machine: "m4", Batch: 1}, {Machine: "m3"}}}
	var text bytes.Buffer
	if err := Write(&text, Compose("demo", []Operation{{"Kafka", "kafka", Change}}, []runlog.Entry{e}), table.Style{}, false); err != nil {
		t.Fatal(err)
	}
	for _, want := range []string{" on m1 (it hosts a voter), then m2, m4, then m3\n", "    2. m2, m4  (together, because they share no partition)\n    3. m3\n"} {
		if !strings.Contains(text.String(), want) {
			t.Errorf("got\n%s\nwant it to contain\n%s", text.String(), want)
		}
	}
}

// The summary of a multi-step change lists its stages instead of individual restarts.
func TestWriteSummary_ListsStagesOfMultiStepChange(t *testing.T) {
	steps := entry("Kafka kafka", false, changed("m1"))
	steps.Plan.Order = fleet.Order{OneByOne: []rollout.Turn{{Machine: "m1"}}, Steps: []string{"restart the brokers", "restart them again"}}
	d := Compose("demo", []Operation{{"Kafka", "kafka", Change}}, []runlog.Entry{steps})
	var text bytes.Buffer
	if err := WriteSummary(&text, d, table.Style{}); err != nil {
		t.Fatal(err)
	}
	const want = "  Kafka kafka changes in 2 steps:\n    1. restart the brokers\n    2. restart them again\n"
	if !strings.Contains(text.String(), want) || strings.Contains(text.String(), "restarts weir-kafka.service") {
		t.Errorf("got\n%s\nwant\n%s", text.String(), want)
	}
}

// The summary must show permission changes, so that they are reviewed before confirmation. It must omit
// unchanged users, for which the engine also announces an update.
func TestWriteSummary_ListsACLChanges(t *testing.T) {
	right := func(target string) fleet.MachinePlan {
		return fleet.MachinePlan{Plan: machine.Plan{Steps: []machine.Step{{Phase: machine.Switch, Action: machine.Create, Kind: "right", Target: target, Detail: "Write on topic orders"}}}}
	}
	unreachable := fleet.MachinePlan{Unreachable: "no broker answers"}
	d := Compose("demo", []Operation{{"User", "shop", Change}, {"User", "stays", Change}, {"User", "later", Change}},
		[]runlog.Entry{entry("User shop", false, right("shop")), entry("User stays", false, fleet.MachinePlan{}), entry("User later", false, unreachable)})
	var text bytes.Buffer
	if err := WriteSummary(&text, d, table.Style{}); err != nil {
		t.Fatal(err)
	}
	const want = "stack demo: 1 to change; 1 step on the cluster; cluster-level changes are unknown because the cluster did not respond\n" +
		"  change User later\n    not inspected: no broker answers\n  change User shop\n    create right shop (Write on topic orders)\n"
	if text.String() != want {
		t.Errorf("got\n%s\nwant\n%s", text.String(), want)
	}
	text.Reset()
	d = Compose("demo", []Operation{{"User", "later", Change}}, []runlog.Entry{entry("User later", false, unreachable)})
	if err := WriteSummary(&text, d, table.Style{}); err != nil || !strings.HasPrefix(text.String(), "stack demo: cluster-level changes are unknown") {
		t.Errorf("of a cluster that does not tell: got %q, %v", text.String(), err)
	}
}

// The Markdown comment must contain everything that the terminal output does, and no content may close its code
// block.
func TestWriteMarkdown_EscapesAndTruncates(t *testing.T) {
	topic := entry("Topic ```", false, fleet.MachinePlan{Plan: machine.Plan{Steps: []machine.Step{{Action: machine.Create, Kind: "topic", Target: strings.Repeat("x", markdown.Limit)}}}})
	d := Compose("demo", []Operation{{"Topic", "```", Create}}, []runlog.Entry{topic})
	d.Error = "m1 has no flock"
	var text bytes.Buffer
	if err := WriteMarkdown(&text, d, false); err != nil {
		t.Fatal(err)
	}
	const want = "### Stack demo\n\n`ops up` would fail without making any changes:\n\n```text\nm1 has no flock\n```\n\n````text\nstack demo: 1 to create"
	if got := text.String(); !strings.HasPrefix(got, want) || !strings.HasSuffix(got, "truncated; run `ops preview` to see the full plan\n````\n\n</details>\n") || len(got) > 65_536 {
		t.Errorf("got %d characters:\n%.400s ... %s\nwant them to begin with\n%s", len(got), got, got[max(0, len(got)-200):], want)
	}
}

func TestOrder_PrintsHintOnItsOwnLine(t *testing.T) {
	var w writer
	w.order(fleet.Order{OneByOne: []rollout.Turn{{Machine: "m1"}}, Unknown: "refused\nhint: revert it"})
	if got, want := w.out.String(), "cannot determine the order yet: refused\n    hint: revert it\n"; !strings.HasSuffix(got, want) {
		t.Errorf("got %q, want the suffix %q", got, want)
	}
}
