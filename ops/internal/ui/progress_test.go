package ui_test

import (
	"bytes"
	"errors"
	"strings"
	"testing"
	"time"

	"github.com/pulumi/pulumi/sdk/v3/go/auto/events"
	"github.com/pulumi/pulumi/sdk/v3/go/common/apitype"

	"weir/ops/internal/drive/event"
	"weir/ops/internal/ui"
	"weir/provision/machine"
)

const urn = "urn:pulumi:local::weir::weir:index:Kafka::kafka"

func metadata(op apitype.OpType) apitype.StepEventMetadata {
	return apitype.StepEventMetadata{Op: op, URN: urn, Type: "weir:index:Kafka"}
}

func begin(op apitype.OpType) apitype.EngineEvent {
	return apitype.EngineEvent{ResourcePreEvent: &apitype.ResourcePreEvent{Metadata: metadata(op)}}
}

func end(op apitype.OpType) apitype.EngineEvent {
	return apitype.EngineEvent{ResOutputsEvent: &apitype.ResOutputsEvent{Metadata: metadata(op)}}
}

func diagnostic(severity, message string) apitype.EngineEvent {
	return apitype.EngineEvent{DiagnosticEvent: &apitype.DiagnosticEvent{Severity: severity, Message: message}}
}

// shown feeds the events one second apart and returns the printed output.
func shown(live bool, list ...apitype.EngineEvent) string {
	var errOut bytes.Buffer
	now := time.Unix(0, 0)
	c := &ui.Console{Err: &errOut, Out: &errOut, Live: live, Now: func() time.Time { return now }}
	p := c.NewProgress()
	end := p.StartHeartbeat("begins")
	for _, e := range list {
		now = now.Add(time.Second)
		p.Event(events.EngineEvent{EngineEvent: e})
	}
	end()
	return errOut.String()
}

func TestProgress(t *testing.T) {
	failed := apitype.EngineEvent{ResOpFailedEvent: &apitype.ResOpFailedEvent{Metadata: metadata(apitype.OpUpdate)}}
	provider := apitype.EngineEvent{ResourcePreEvent: &apitype.ResourcePreEvent{
		Metadata: apitype.StepEventMetadata{Op: apitype.OpCreate, URN: "a::b", Type: "pulumi:providers:weir"}}}
	for _, c := range []struct {
		name   string
		events []apitype.EngineEvent
		want   string
	}{
		{"a change shows its start, steps and end",
			[]apitype.EngineEvent{begin(apitype.OpCreate), diagnostic("info", "<{%reset%}>weir-1: start weir-kafka.service [2.1s]<{%reset%}>\n"), end(apitype.OpCreate)},
			"   1.0s Kafka kafka          creating\n   2.0s weir-1               start weir-kafka.service [2.1s]\n   3.0s Kafka kafka          created [2.0s]\n"},
		{"unchanged resources are not shown", []apitype.EngineEvent{begin(apitype.OpSame), end(apitype.OpSame), begin(apitype.OpRefresh), end(apitype.OpRefresh)}, ""},
		{"the engine's internal resources are not shown", []apitype.EngineEvent{provider}, ""},
		{"a failure is shown immediately", []apitype.EngineEvent{begin(apitype.OpUpdate), failed},
			"   1.0s Kafka kafka          changing\n   2.0s Kafka kafka          changing failed [1.0s]\n"},
		{"a message without a machine has no name", []apitype.EngineEvent{diagnostic("info", "packing Kafka: 105 jars")},
			"   1.0s                      packing Kafka: 105 jars\n"},
		{"duplicate warnings are shown once", []apitype.EngineEvent{diagnostic("warning", "weir-2 is slow"), diagnostic("warning", "weir-2 is slow")}, "warning: weir-2 is slow\n"},
		{"the same warning for several machines is merged", []apitype.EngineEvent{
			diagnostic("warning", "machine a (10.0.0.1:22): no route"), diagnostic("warning", "weir-2 is slow"), diagnostic("warning", "machine b (10.0.0.2:22): no route"),
		}, "warning: machine a (10.0.0.1:22), machine b (10.0.0.2:22): no route\nwarning: weir-2 is slow\n"},
		{"errors are deferred to the end", []apitype.EngineEvent{diagnostic("error", "no")}, ""},
		{"a machine cannot move the cursor", []apitype.EngineEvent{diagnostic("info", "weir-1: \x1b[2Jgone\a")}, "   1.0s weir-1               [2Jgone\n"},
	} {
		t.Run(c.name, func(t *testing.T) {
			if got := shown(true, c.events...); got != c.want {
				t.Errorf("got:\n%s\nwant:\n%s", got, c.want)
			}
		})
	}
}

func TestProgress_PrintsOnlyWarningsWithoutTerminal(t *testing.T) {
	got := shown(false, begin(apitype.OpCreate), diagnostic("info", "weir-1: step"), diagnostic("warning", "hm"), end(apitype.OpCreate))
	if got != "warning: hm\n" {
		t.Errorf("got %q, want only the warning", got)
	}
}

func TestSummary(t *testing.T) {
	for _, c := range []struct {
		changes event.Changes
		want    string
	}{
		{event.Changes{apitype.OpSame: 9}, "no changes, checked in 1.5s"},
		{nil, "no changes, checked in 1.5s"},
		{event.Changes{apitype.OpCreate: 12, apitype.OpUpdate: 1, apitype.OpSame: 2}, "12 created, 1 changed in 1.5s"},
	} {
		if got := ui.Summary(c.changes, 1500*time.Millisecond); got != c.want {
			t.Errorf("Summary(%v) = %q, want %q", c.changes, got, c.want)
		}
	}
}

func TestAsk_ReadsOneLine(t *testing.T) {
	in := strings.NewReader("first\nsecond")
	c := &ui.Console{In: in, Err: new(bytes.Buffer)}
	for _, want := range []string{"first", "second"} {
		if got, err := c.Prompt("?"); err != nil || got != want {
			t.Errorf("Ask() = %q, %v; want %q", got, err, want)
		}
	}
	if _, err := c.Prompt("?"); err == nil {
		t.Error("Ask() at the end of the input gave no error")
	}
}

func TestProgress_RewritesUnfinishedChangeWarning(t *testing.T) {
	got := shown(false, diagnostic("warning", "Refreshed resource is in an unhealthy state:\n* it was interrupted with weir-2 still to change"))
	if want := "the last change did not finish: it was interrupted with weir-2 still to change; to resume it, run `ops up`"; !strings.Contains(got, want) {
		t.Errorf("got %q, want %q", got, want)
	}
	var stderr bytes.Buffer
	p := (&ui.Console{Err: &stderr, Now: time.Now}).NewProgress()
	p.FollowUp = event.ThisUp
	end := p.StartHeartbeat("begins")
	e := diagnostic("warning", "Refreshed resource is in an unhealthy state:\n* no space: run bin/ops exec\n* and more")
	e.DiagnosticEvent.URN = "urn:pulumi:local::weir::weir:index:Kafka::kafka"
	p.Event(events.EngineEvent{EngineEvent: e})
	end()
	if want := "warning: an earlier change to Kafka kafka is incomplete; resuming it now\n"; stderr.String() != want {
		t.Errorf("in an up: got %q, want %q", stderr.String(), want)
	}
}

func TestProgress_RefusedChangeIsNotIncomplete(t *testing.T) {
	refusal := &machine.TrialError{Machine: "m1", Err: errors.New("class a.B was not found")}
	for followUp, want := range map[event.FollowUp]string{event.ThisUp: "", event.NextUp: "warning: the last change was refused: " + refusal.Error() + "\n"} {
		var stderr bytes.Buffer
		p := (&ui.Console{Err: &stderr, Now: time.Now}).NewProgress()
		p.FollowUp = followUp
		end := p.StartHeartbeat("begins")
		p.Event(events.EngineEvent{EngineEvent: diagnostic("warning", "Refreshed resource is in an unhealthy state:\n* "+refusal.Error())})
		end()
		if stderr.String() != want {
			t.Errorf("%s: got %q, want %q", followUp, &stderr, want)
		}
	}
}

func TestProgress_RetainedTopicIsNotReportedAsDeleted(t *testing.T) {
	m := apitype.StepEventMetadata{Op: apitype.OpDelete, URN: "urn:pulumi:local::weir::weir:index:Topic::orders", Type: "weir:index:Topic"}
	got := shown(true, apitype.EngineEvent{ResourcePreEvent: &apitype.ResourcePreEvent{Metadata: m}}, apitype.EngineEvent{ResOutputsEvent: &apitype.ResOutputsEvent{Metadata: m}})
	want := "   1.0s Topic orders         removing from the stack\n   2.0s Topic orders         removed from the stack [1.0s]\n"
	if got != want {
		t.Errorf("got\n%swant\n%s", got, want)
	}
}

func TestProgress_FitsTheTerminal(t *testing.T) {
	const columns, command = 60, "to find out why the broker has stopped, run ops logs --stack production m1"
	var out strings.Builder
	p := (&ui.Console{Err: &out, Live: true, Columns: func() int { return columns }, Now: time.Now}).NewProgress()
	message := "create /etc/systemd/system/weir-kafka.service" + strings.Repeat(" and more", 20)
	p.Step("m1", message)
	for line := range strings.SplitSeq(out.String(), "\n") {
		if len(line) > columns {
			t.Errorf("got %q, want at most %d columns", line, columns)
		}
	}
	if p.Step("m1", command); !strings.Contains(strings.Join(strings.Fields(out.String()), " "), message) || !strings.Contains(out.String(), command) {
		t.Errorf("got %q, want every word, and the command on one line", out.String())
	}
}

func TestProgress_SeparatesHintFromWarning(t *testing.T) {
	if got, want := shown(false, diagnostic("warning", "the topic is kept\nhint: delete it")), "the topic is kept; delete it"; !strings.Contains(got, want) {
		t.Errorf("got %q, want %q", got, want)
	}
}
