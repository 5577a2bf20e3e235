package recorder

import (
	"errors"
	"slices"
	"testing"
	"testing/synctest"
	"time"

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
