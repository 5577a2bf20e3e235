package recorder

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"slices"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	p "github.com/pulumi/pulumi-go-provider"

	"weir/provision/fleet/rollout"
	"weir/provision/machine"
)

func TestProgress_ShowsEachPhaseOnceAndRepeatsLongWaits(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var got []string
		p := newProgress(func(text string) { got = append(got, text) })
		for _, name := range []string{"m1", "m2", "m1"} {
			p.step(machine.Event{Machine: name, Step: machine.Step{Phase: machine.Stage, Action: machine.Create}})
		}
		for _, ev := range []rollout.Event{
			{Step: rollout.Switch, Phase: rollout.Started, Machine: "m2"},
			{Step: rollout.Switch, Phase: rollout.Started, Machine: "m3"},
			{Step: rollout.Ordering, Phase: rollout.Started},
			{Step: rollout.Before, Phase: rollout.Started, Machine: "m1"},
			{Step: rollout.Before, Phase: rollout.Finished, Machine: "m1"},
			{Step: rollout.After, Phase: rollout.Started, Machine: "m1"},
			{Step: rollout.After, Phase: rollout.Waiting, Machine: "m1", Err: errors.New("unregistered")},
			{Step: rollout.After, Phase: rollout.Waiting, Machine: "m1", Err: errors.New("lagging")},
		} {
			p.gate(ev)
		}
		time.Sleep(2*repeatInterval + time.Second)
		p.end()
		time.Sleep(2 * repeatInterval)
		want := []string{
			"applying changes", "m1: wait until it may change", "m1: wait until it is back",
			"m1: wait until it is back: lagging (2s elapsed)", "m1: wait until it is back: lagging (22s elapsed)", "",
		}
		if !slices.Equal(got, want) {
			t.Errorf("got %q, want %q", got, want)
		}
	})
}

func TestProgress_NamesRemovedDynamicSetting(t *testing.T) {
	var out strings.Builder
	defer slog.SetDefault(slog.Default())
	slog.SetDefault(slog.New(slog.NewTextHandler(&out, nil))) // without an engine, the provider's messages go there
	new(Runs).Work(t.Context(), "urn:pulumi:prod::weir::weir:index:Kafka::kafka", machine.Change, false, func(ctx context.Context) (*p.InitializationFailed, error) {
		report := StepReporter(context.WithValue(ctx, progressKey{}, newProgress(func(string) {})))
		report(machine.Event{Machine: "m1", Step: machine.Step{Action: machine.Remove, Kind: "setting", Target: "log.retention.ms"}, Journaled: true})
		return nil, nil
	})
	if want := `WARN msg="m1: remove setting log.retention.ms`; !strings.Contains(out.String(), want) {
		t.Errorf("got %q, want %q", &out, want)
	}
}

func TestActivityDisplay(t *testing.T) {
	upload := func(d *activityDisplay) {
		for second := 3; second <= 25; second++ {
			text := fmt.Sprintf("uploading kafka 1 to 3 machines: %d MiB of 90 MiB", second)
			d.show(machine.Activity{Kind: machine.Uploading, Text: text, Took: time.Duration(second) * time.Second})
			time.Sleep(activityInterval + time.Millisecond)
		}
		d.show(machine.Activity{Kind: machine.Working, Machine: "m1", Text: "create release kafka 1"})
	}
	const prefix = "cluster: uploading kafka 1 to 3 machines: "
	t.Run("ops", func(t *testing.T) {
		synctest.Test(t, func(t *testing.T) {
			var lines, statuses []string
			upload(&activityDisplay{
				line:   func(text string) { lines = append(lines, text) },
				status: func(text string) { statuses = append(statuses, text) },
			})
			want := []string{
				prefix + "3 MiB of 90 MiB (3s elapsed)",
				prefix + "13 MiB of 90 MiB (13s elapsed)",
				prefix + "23 MiB of 90 MiB (23s elapsed)",
			}
			if !slices.Equal(lines, want) || len(statuses) != 21 {
				t.Errorf("got the lines %q and %d statuses, want %q and 21", lines, len(statuses), want)
			}
		})
	})
	t.Run("Pulumi CLI", func(t *testing.T) {
		synctest.Test(t, func(t *testing.T) {
			shown := make(chan string, 100)
			phases := newProgress(func(text string) { shown <- text })
			upload(&activityDisplay{phases: phases})
			phases.end()
			for _, want := range []string{
				prefix + "3 MiB of 90 MiB", prefix + "22 MiB of 90 MiB (20s elapsed)", "m1: create release kafka 1", "",
			} {
				if got := <-shown; got != want {
					t.Errorf("got %q, want %q", got, want)
				}
			}
		})
	})
}
