package recorder

import (
	"os"
	"slices"
	"testing"
	"time"

	"weir/provision/fleet/rollout"
	"weir/provision/workstation/runlog"
)

func TestGates_LogsEachWaitReasonOnce(t *testing.T) {
	log, err := runlog.Dir(t.TempDir()).Begin(runlog.Begin{}, time.Now)
	if err != nil {
		t.Fatal(err)
	}
	tell := runlog.Gates(Recorder{log: log, resource: "Kafka kafka"}.Write)
	for _, ev := range []rollout.Event{
		{Step: rollout.Switch, Phase: rollout.Finished, Machine: "m1"},
		{Step: rollout.After, Phase: rollout.Started, Machine: "m1"},
		{Step: rollout.After, Phase: rollout.Waiting, Machine: "m1", Err: os.ErrNotExist},
		{Step: rollout.After, Phase: rollout.Waiting, Machine: "m1", Err: os.ErrNotExist},
		{Step: rollout.After, Phase: rollout.Waiting, Machine: "m1", Err: os.ErrExist},
		{Step: rollout.After, Phase: rollout.Finished, Machine: "m1"},
		{Step: rollout.Healthy, Phase: rollout.Waiting, Err: os.ErrExist},
		{Step: rollout.Healthy, Phase: rollout.Failed, Err: os.ErrExist},
	} {
		tell(ev)
	}
	entries, _, err := runlog.Read(log.Path())
	if err != nil {
		t.Fatal(err)
	}
	var got []string
	for _, e := range entries[1:] {
		got = append(got, string(e.Gate.Phase)+" "+e.Gate.Reason)
	}
	want := []string{"waiting file does not exist", "waiting file already exists", "finished ", "waiting file already exists", "failed file already exists"}
	if !slices.Equal(got, want) {
		t.Errorf("got  %q\nwant %q", got, want)
	}
}
