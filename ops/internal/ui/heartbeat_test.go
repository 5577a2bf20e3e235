package ui_test

import (
	"bytes"
	"context"
	"fmt"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/pulumi/pulumi/sdk/v3/go/auto/events"
	"github.com/pulumi/pulumi/sdk/v3/go/common/apitype"

	"weir/ops/internal/ui"
	"weir/provision/fleet/rollout"
	"weir/provision/message/phrase"
)

// While a run is waiting, the heartbeat shows the reason for the wait instead of the previous step.
func TestBeat_ShowsWaitReason(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var stderr bytes.Buffer
		c := &ui.Console{Err: &stderr, Now: time.Now}
		p := c.NewProgress()
		end := p.StartHeartbeat("looks")
		c.Note("waiting for another run")
		time.Sleep(6 * time.Second)
		p.Step("weir-1", "restart")
		p.Event(events.EngineEvent{EngineEvent: apitype.EngineEvent{DiagnosticEvent: &apitype.DiagnosticEvent{
			Severity: "info", Ephemeral: true, Message: "weir-1: wait until it is back: partition t-0",
		}}})
		time.Sleep(5 * time.Second)
		end()
		const want = "note: waiting for another run\n   5.0s                      waiting for another run\n  10.0s weir-1               wait until it is back: partition t-0\n"
		if stderr.String() != want {
			t.Errorf("got:\n%s\nwant:\n%s", stderr.String(), want)
		}
	})
}

func TestBeat_ShowsChangeWithoutSteps(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var stderr bytes.Buffer
		p := (&ui.Console{Err: &stderr, Now: time.Now}).NewProgress()
		end := p.StartHeartbeat("looks")
		p.Event(events.EngineEvent{EngineEvent: apitype.EngineEvent{ResourcePreEvent: &apitype.ResourcePreEvent{
			Metadata: apitype.StepEventMetadata{Op: apitype.OpUpdate, Type: "weir:index:Kafka", URN: "urn:pulumi:demo::weir::weir:index:Kafka::kafka"},
		}}})
		time.Sleep(6 * time.Second)
		p.Step("weir-1", strings.Repeat("x", 2000))
		time.Sleep(5 * time.Second)
		end()
		want := "   5.0s Kafka kafka          changing (5s elapsed); still checking the machines and the cluster\n" +
			"  10.0s weir-1               " + strings.Repeat("x", 300) + " ...\n"
		if stderr.String() != want {
			t.Errorf("got:\n%s\nwant:\n%s", stderr.String(), want)
		}
	})
}

func TestBeat_PrintsOnlyWithoutTerminal(t *testing.T) {
	for _, c := range []struct {
		name string
		live bool
		want string
	}{
		{"in a log", false, "   5.0s                      looks\n  15.0s weir-1               restart\n  45.0s weir-1               still waiting; last event 33s ago: restart\n"},
		{"on a terminal, which shows every step", true, "  12.0s weir-1               restart\n"},
	} {
		t.Run(c.name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				var stderr bytes.Buffer
				p := (&ui.Console{Err: &stderr, Live: c.live, Now: time.Now}).NewProgress()
				end := p.StartHeartbeat("looks")
				time.Sleep(12 * time.Second)
				p.Step("weir-1", "restart")
				time.Sleep(39 * time.Second)
				end()
				time.Sleep(time.Minute) // no further heartbeats are expected
				if stderr.String() != c.want {
					t.Errorf("got:\n%s\nwant:\n%s", stderr.String(), c.want)
				}
			})
		})
	}
}

func TestBeat_ShowsChangingFiguresEvery30Seconds(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var stderr bytes.Buffer
		p := (&ui.Console{Err: &stderr, Now: time.Now}).NewProgress()
		end := p.StartHeartbeat("checking")
		time.Sleep(time.Second / 2)
		for second := range 72 {
			show := p.RecordActivity
			if second == 44 { // a long wait is also reported as a step
				show = p.Step
			}
			show("weir-1", fmt.Sprintf("catch-up: %s left (%s elapsed)", phrase.Bytes(int64(1050-second)<<20), time.Duration(second)*time.Second))
			time.Sleep(time.Second)
		}
		p.RecordActivity("weir-1", "machine weir-1 is unreachable")
		time.Sleep(5 * time.Second)
		end()
		const want = `   5.0s weir-1               catch-up: 1.0 GiB left (4s elapsed)
  35.0s weir-1               catch-up: 1016 MiB left (34s elapsed)
   1m5s weir-1               catch-up: 986 MiB left (1m4s elapsed)
  1m15s weir-1               machine weir-1 is unreachable
`
		if stderr.String() != want {
			t.Errorf("got:\n%s\nwant:\n%s", stderr.String(), want)
		}
	})
}

func TestBeat_LogShowsEachRestartImmediatelyAndOnce(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var stderr bytes.Buffer
		p := (&ui.Console{Err: &stderr, Now: time.Now}).NewProgress()
		end := p.StartHeartbeat("checking")
		takes := func(d time.Duration) func(context.Context, string) error {
			return func(context.Context, string) error { time.Sleep(d); return nil }
		}
		err := rollout.Run(t.Context(), rollout.Rollout{
			Running: []string{"m1"}, Before: takes(time.Second), Switch: takes(6 * time.Second), After: takes(2 * time.Second),
			Observe: rollout.Display(p.RecordActivity, p.Step),
		})
		end()
		const want = `   1.0s m1                   stopping the service (a shutdown can take minutes)
   9.0s m1                   wait until it is back [2s]
`
		if err != nil || stderr.String() != want {
			t.Errorf("got %v and:\n%s\nwant:\n%s", err, stderr.String(), want)
		}
	})
}

func TestBeat_NamesOnlyUnfinishedResources(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var stderr bytes.Buffer
		p := (&ui.Console{Err: &stderr, Now: time.Now}).NewProgress()
		end := p.StartHeartbeat("checking")
		host := func(name string) apitype.StepEventMetadata {
			const kind = "weir:index:Host"
			return apitype.StepEventMetadata{Op: apitype.OpCreate, Type: kind, URN: "urn:pulumi:a::b::" + kind + "::" + name}
		}
		for _, e := range []apitype.EngineEvent{
			{ResourcePreEvent: &apitype.ResourcePreEvent{Metadata: host("db-2")}},
			{ResourcePreEvent: &apitype.ResourcePreEvent{Metadata: host("db-3")}},
			{ResOutputsEvent: &apitype.ResOutputsEvent{Metadata: host("db-3")}},
		} {
			p.Event(events.EngineEvent{EngineEvent: e})
		}
		time.Sleep(6 * time.Second)
		end()
		if want := "   5.0s Host db-2            still waiting; last event 5s ago\n"; stderr.String() != want {
			t.Errorf("got %q, want %q", stderr.String(), want)
		}
	})
}
