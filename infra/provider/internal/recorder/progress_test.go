package recorder

import (
	"context"
	"errors"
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
