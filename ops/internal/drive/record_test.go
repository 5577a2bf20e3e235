package drive

import (
	"slices"
	"strings"
	"testing"

	"github.com/pulumi/pulumi/sdk/v3/go/auto/events"
	"github.com/pulumi/pulumi/sdk/v3/go/common/apitype"

	"weir/ops/internal/drive/event"
)

func TestRecord_DeduplicatesErrors(t *testing.T) {
	var r record
	for _, message := range []string{
		"<{%reset%}>machine a: no route\nmachine b: no route<{%reset%}>\n", "machine b: no route\n", "machine a: no route\n", "update failed",
		"1 error occurred:\n\t* machine c: it fell\n\n",
		"an unhandled error occurred: 1 error occurred:\n\t* machine c: it fell\n\n",
		"error: Preview failed: 2 problems:\n  x: is wrong\n  y: is worse\n\nand one more",
	} {
		r.add(events.EngineEvent{EngineEvent: apitype.EngineEvent{DiagnosticEvent: &apitype.DiagnosticEvent{Severity: "error", Message: message}}})
	}
	want := []string{"2 problems:\n    x: is wrong\n    y: is worse", "and one more", "machine a: no route", "machine b: no route", "machine c: it fell"}
	if got := r.messages(); !slices.Equal(got, want) {
		t.Errorf("got  %q\nwant %q", got, want)
	}
}

func TestRecord_KeepsOrderOfLines(t *testing.T) {
	const output = ": failed to boot\nWelcome\nStarting\nFailed\nStarting\n  hint: retry"
	var r record
	for _, machine := range []string{"b", "c", "a"} {
		r.add(events.EngineEvent{EngineEvent: apitype.EngineEvent{DiagnosticEvent: &apitype.DiagnosticEvent{Severity: "error", Message: machine + strings.ReplaceAll(output, "  ", "")}}})
	}
	if got, want := strings.Join(r.messages(), "\n"), "a"+output+"\nb"+output+"\nc"+output; got != want {
		t.Errorf("got\n%s\nwant\n%s", got, want)
	}
}

func TestCause_ShortensInputErrors(t *testing.T) {
	got := cause("weir:index:Kafka resource 'kafka': property brokers[0].id value {<nil>} has a problem: is 10, and a has id 0")
	if want := "kafka: brokers[0].id: is 10, and a has id 0"; got != want {
		t.Errorf("got %q, want %q", got, want)
	}
}

func TestCause_ExplainsWrongPassphrase(t *testing.T) {
	got := cause("error: getting stack configuration: get stack secrets manager: incorrect passphrase")
	if !strings.Contains(got, "keep .weir/passphrase") || strings.Contains(got, "secret reset") {
		t.Errorf("got %q", got)
	}
}

// The engine announces a change before the provider has done anything, and the provider may still reject it.
func TestEngineError_ReportsProgressWhenInterrupted(t *testing.T) {
	r := record{}
	info := func(ephemeral bool) events.EngineEvent {
		return events.EngineEvent{EngineEvent: apitype.EngineEvent{DiagnosticEvent: &apitype.DiagnosticEvent{Severity: "info", Message: "a: create x", Ephemeral: ephemeral}}}
	}
	change := events.EngineEvent{EngineEvent: apitype.EngineEvent{ResourcePreEvent: &apitype.ResourcePreEvent{Metadata: apitype.StepEventMetadata{Op: apitype.OpCreate, Type: "weir:index:Host"}}}}
	for _, c := range []struct {
		event events.EngineEvent
		want  string
	}{
		{info(false), "interrupted before any changes were made"},
		{change, "interrupted before any step completed"},
		{info(true), "interrupted before any step completed"},
		{info(false), "a server may be down until the next run"},
	} {
		r.add(c.event)
		if got := (&EngineError{Stack: "demo", Verb: "up", Interrupted: true, ChangeStarted: r.begun, Stepped: r.stepped}).Error(); !strings.Contains(got, c.want) {
			t.Errorf("got %q, want %q", got, c.want)
		}
	}
}

func TestRecord_ExcludesStackFromCounts(t *testing.T) {
	r := record{changes: event.Changes{}}
	for _, kind := range []string{"pulumi:pulumi:Stack", "weir:index:Host"} {
		r.add(events.EngineEvent{EngineEvent: apitype.EngineEvent{ResourcePreEvent: &apitype.ResourcePreEvent{
			Metadata: apitype.StepEventMetadata{Op: apitype.OpCreate, Type: kind},
		}}})
	}
	r.add(events.EngineEvent{EngineEvent: apitype.EngineEvent{SummaryEvent: &apitype.SummaryEvent{
		ResourceChanges: map[apitype.OpType]int{apitype.OpCreate: 2, apitype.OpSame: 1},
	}}})
	if r.changes[apitype.OpCreate] != 1 || r.changes[apitype.OpSame] != 1 {
		t.Errorf("got %v, want 1 created and 1 the same", r.changes)
	}
}
