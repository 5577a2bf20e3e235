package drift

import (
	"bytes"
	"encoding/json"
	"fmt"
	"maps"
	"strings"
	"testing"

	"weir/ops/internal/drive/event"
	"weir/ops/internal/indent"
	"weir/ops/internal/ui/table"
	"weir/provision/inventory"
	"weir/provision/machine/mount"
	"weir/testenv/golden"
)

// resource returns a resource with outputs decoded from JSON, in the form that the engine reports.
func resource(t *testing.T, kind, name, outputs string) event.Resource {
	t.Helper()
	r := event.Resource{Type: kind, Name: name}
	if outputs == "" {
		r.Gone = true
		return r
	}
	if err := json.Unmarshal([]byte(outputs), &r.Outputs); err != nil {
		t.Fatal(err)
	}
	return r
}

func inSync(t *testing.T) []event.Resource {
	return []event.Resource{
		resource(t, "Host", "weir-1", `{"cluster": "a", "machine": "weir-1", "machines": {"weir-1": {"files": {}}}}`),
		resource(t, "Kafka", "kafka", `{"machines": {"weir-1": {}, "weir-2": {}}, "brokers": [{"connection": {"privateKey": "[secret]"}}]}`),
		resource(t, "Machine", "weir-1", `{"power": "running"}`),
		resource(t, "Topic", "user-behavior-topic", `{"name": "user-behavior-topic", "partitions": 3}`),
	}
}

func drifted(t *testing.T) []event.Resource {
	return []event.Resource{
		resource(t, "Host", "weir-2", `{"machines": {"weir-2": {"unreachable": "machine weir-2 (10.0.0.2:22): no route\nto host"}}}`),
		resource(t, "Job", "producer", `{"machine": "weir-1", "machines": {"weir-1": {}}, "drift": {"weir-1": [
			{"kind": "service", "target": "weir-job-producer.service", "found": "not enabled, running", "expected": "enabled, running"}]}}`),
		resource(t, "Kafka", "kafka", `{"machines": {"weir-1": {}, "weir-3": {}}, "drift": {
			"weir-3": [{"kind": "file", "target": "/etc/weir/kafka/server.properties", "found": "other content", "expected": "as applied",
				"diff": "@@ -1,2 +1,3 @@\n broker.id=2\n-a=1\n+a=2\n+\t\u001b[2Jb\n"}],
			"weir-1": [{"kind": "stranger", "target": "/etc/weir/kafka/it's $(x)", "found": "put there by somebody", "expected": "nothing"}]}}`),
		resource(t, "Machine", "weir-3", `{"power": "stopped"}`),
		resource(t, "Machine", "weir-4", ""),
		resource(t, "Topic", "gone", ""),
		resource(t, "Topic", "kept", `{"drift": {"kept": [{"kind": "topic", "target": "kept", "found": "retention.ms=1", "expected": "retention.ms=2"}]}}`),
		resource(t, "Topic", "mute", `{"unreachable": "no broker answered within 8s"}`),
	}
}

func TestReport_Golden(t *testing.T) {
	for name, resources := range map[string][]event.Resource{"in-sync": inSync(t), "drifted": drifted(t)} {
		t.Run(name, func(t *testing.T) {
			r, err := New("lab", resources)
			if err != nil {
				t.Fatal(err)
			}
			if r.Drifted != (name == "drifted") {
				t.Errorf("drifted: %v", r.Drifted)
			}
			var text, asJSON bytes.Buffer
			if err := WriteText(&text, r, table.Style{}); err != nil {
				t.Fatal(err)
			}
			if err := indent.JSON(&asJSON, r); err != nil {
				t.Fatal(err)
			}
			if strings.ContainsRune(text.String(), '\x1b') {
				t.Errorf("a machine may move the cursor: %q", text.String())
			}
			golden.Compare(t, name+".txt", text.String())
			golden.Compare(t, name+".json", asJSON.String())
		})
	}
}

func TestReport_UnreachableMachineCountsAsDrift(t *testing.T) {
	r, err := New("lab", []event.Resource{resource(t, "Host", "a", `{"machines": {"a": {"unreachable": "it is off"}}}`)})
	if err != nil || !r.Drifted || r.Count() != 0 {
		t.Errorf("got %+v, %v; want it drifted with no difference known", r, err)
	}
}

func TestWriteText_ExplainsDriftThatUpCannotFix(t *testing.T) {
	const (
		repair = "to correct the drift, run `ops repair --stack prod`\n"
		revert = "to correct the drift, run `ops repair --revert-topics --stack prod`\n"
	)
	changed := func(partitions, applied int) event.Resource { // the hint must not depend on the wording
		const outputs = `{"partitions": %d, "applied": {"partitions": %d},
			"drift": {"clicks": [{"kind": "topic", "found": "other", "expected": "applied"}]}}`
		return resource(t, "Topic", "clicks", fmt.Sprintf(outputs, partitions, applied))
	}
	for _, c := range []struct {
		topic event.Resource
		want  string
	}{
		{changed(2, 2), revert},
		{changed(5, 2), "run `ops repair --revert-topics --stack prod`; first declare 5 partitions for topic clicks in the stack file"},
		{changed(2, 5), revert},
		{event.Resource{Type: "Topic", Name: "clicks", Gone: true}, repair},
		{resource(t, "Topic", "clicks", `{"unreachable": "timeout"}`), repair},
	} {
		r, err := New("prod", []event.Resource{c.topic})
		if err != nil {
			t.Fatal(err)
		}
		var text bytes.Buffer
		if err := WriteText(&text, r, table.Style{}); err != nil {
			t.Fatal(err)
		}
		if !strings.Contains(text.String(), c.want) {
			t.Errorf("got %s, want %q", text.String(), c.want)
		}
	}
}

func TestSettings_ReturnsAppliedDynamicConfigs(t *testing.T) {
	for name, c := range map[string]struct {
		outputs string
		want    map[string]string
	}{
		"from the stack file": {`{"config": {"background.threads": "8", "queued.max.requests": "400"}, "plain": true}`, map[string]string{"background.threads": "8"}},
		"none":                {`{"plain": true}`, nil},
	} {
		for _, mode := range []string{"kraft", "zookeeper"} {
			k := inventory.Kafka{Version: "3.9.2", Mode: mode, Brokers: map[string]int32{"weir-1": 4}}
			if got := Settings([]event.Resource{resource(t, "Kafka", "kafka", c.outputs)}, k)[4]; !maps.Equal(got, c.want) {
				t.Errorf("%s, %s: got %v, want %v", name, mode, got, c.want)
			}
		}
	}
	k := inventory.Kafka{Version: "4.4.0", Mode: "kraft", Brokers: map[string]int32{"weir-1": 4}}
	if got := Settings([]event.Resource{resource(t, "Kafka", "kafka", `{}`)}, k)[4]; got["log.segment.bytes"] == "" {
		t.Errorf("got %v, want weir's own settings too", got)
	}
}

func TestSummaryLine_NamesUnmountedDiskBeforeOpsUp(t *testing.T) {
	d := mount.Directory{Path: "/data/kafka", Mount: "/", Recorded: "/data"}
	r := Report{Stack: "prod", Drifted: true, Machines: []Machine{{Name: "m1", Differences: []Difference{{Found: d.Problem(), Expected: d.Expected()}}}}}
	if got, want := summaryLine(r, table.Style{}), "1 difference; mount the data disks first"; !strings.Contains(got, want) {
		t.Errorf("got %q, want %q in it", got, want)
	}
}
