package runs

import (
	"bytes"
	"regexp"
	"testing"
	"time"

	"weir/ops/internal/ui/table"
	"weir/provision/fleet/rollout"
	"weir/provision/kafka/procedure/receipt"
	"weir/provision/machine"
	"weir/provision/workstation/runlog"
	"weir/testenv/golden"
)

var began = time.Date(2026, 1, 2, 3, 4, 5, 0, time.UTC)

func run(id, command string, outcome runlog.Outcome, changed runlog.Changed, errors ...string) runlog.Run {
	return runlog.Run{
		ID: id, Begin: runlog.Begin{Stack: "demo", Command: command, Who: "anna", On: "desk", PID: 4711, Version: "1a2b"},
		Started: began, Outcome: outcome, Seconds: 75.2, Changed: changed, Errors: errors,
	}
}

var list = []runlog.Run{
	run("20260102T030405Z-cccc", "up", runlog.Running, runlog.Changed{}),
	run("20260102T030405Z-bbbb", "pulumi", runlog.CutOff, runlog.Changed{Steps: 1, Machines: 1}),
	run("20260102T030405Z-aaaa", "adopt prod --machine db-1=fams@192.168.1.1 --machine db-2=fams@192.168.1.2", runlog.Failed, runlog.Changed{Created: 1, Changed: 2, Removed: 3, Steps: 9, Machines: 2}, "destroy failed:\nno space"),
}

func detail() Detail {
	after := func(seconds int, e runlog.Entry) runlog.Entry {
		e.At = began.Add(time.Duration(seconds) * time.Second)
		return e
	}
	three := 3
	return Detail{Run: list[2], Entries: []runlog.Entry{
		after(0, runlog.Entry{Begin: &list[2].Begin}),
		after(1, runlog.Entry{Resource: "Kafka kafka", Work: &runlog.Work{Action: machine.Change}}),
		after(2, runlog.Entry{Resource: "Kafka kafka", Step: &runlog.Step{Machine: "m1", Seconds: 0.2, Step: machine.Step{
			Action: machine.Change, Kind: "file", Target: "/etc/x", Detail: "content", Diff: "--- /etc/x\n+++ /etc/x\n@@ -1,1 +1,1 @@\n-a  b\n+a \x1b[2Jb\n",
		}}}),
		after(3, runlog.Entry{Resource: "Kafka kafka", Gate: &runlog.Gate{Machine: "m1", Gate: rollout.After, Phase: rollout.Waiting, Reason: "replica missing", Seconds: 1}}),
		after(9, runlog.Entry{Resource: "Kafka kafka", Gate: &runlog.Gate{Gate: rollout.Healthy, Phase: rollout.Finished, Seconds: 7}}),
		after(10, runlog.Entry{Resource: "Kafka kafka", Gate: &runlog.Gate{Gate: rollout.Healthy, Phase: rollout.Failed, Reason: "waited 10m0s", Seconds: 600}}),
		after(11, runlog.Entry{Resource: "Topic t", Step: &runlog.Step{Step: machine.Step{Action: machine.Create, Kind: "topic", Target: "t"}}}),
		after(12, runlog.Entry{Resource: "Kafka kafka", Receipt: &receipt.Receipt{
			Sent: 310, There: 310, Ordered: true, Doubled: 1, Partitions: 3, Pause: receipt.Pause{Seconds: 1.84, Machine: "m1", Step: "restart"},
		}}),
		after(12, runlog.Entry{Resource: "Kafka kafka", Warning: "it is open"}),
		after(13, runlog.Entry{Resource: "Kafka kafka", Failure: &runlog.Failure{Machine: "m2", Step: "start service x", ExitCode: &three, Stderr: "one\ntwo", Error: "failed"}}),
		after(13, runlog.Entry{Resource: "Kafka kafka", Failure: &runlog.Failure{Error: "nobody answers"}}),
		after(13, runlog.Entry{Resource: "Kafka kafka", Failure: &runlog.Failure{Machine: "m3", Step: "try", Error: "stopped: context canceled", Interrupted: true}}),
		after(14, runlog.Entry{Resource: "Kafka kafka", Work: &runlog.Work{Action: machine.Change, Ended: true, Error: "failed", Seconds: 13}}),
		after(15, runlog.Entry{Resource: "Topic t", Work: &runlog.Work{Action: machine.Create, Ended: true, Seconds: 1}}),
	}}
}

func TestWrite_TextAndJSON(t *testing.T) {
	for name, write := range map[string]func(*bytes.Buffer) error{
		"list.txt":  func(b *bytes.Buffer) error { return WriteTable(b, list, time.UTC, table.Style{}) },
		"list.json": func(b *bytes.Buffer) error { return WriteJSON(b, list) },
		"none.txt":  func(b *bytes.Buffer) error { return WriteTable(b, nil, time.UTC, table.Style{}) },
		"run.txt":   func(b *bytes.Buffer) error { return Write(b, detail(), false, time.UTC, table.Style{}) },
		"run-diff.txt": func(b *bytes.Buffer) error {
			return Write(b, detail(), true, time.UTC, table.Style{Color: true})
		},
		"run.json": func(b *bytes.Buffer) error { return WriteJSON(b, detail()) },
	} {
		t.Run(name, func(t *testing.T) {
			var b bytes.Buffer
			if err := write(&b); err != nil {
				t.Fatal(err)
			}
			golden.Compare(t, name, b.String())
		})
	}
}

func TestWrite_KilledRunShowsRestartsInProgress(t *testing.T) {
	dir := runlog.Dir(t.TempDir())
	log, err := dir.Begin(runlog.Begin{Stack: "demo", Command: "roll"}, time.Now)
	if err != nil {
		t.Fatal(err)
	}
	batch, record := []string{"m1", "m2"}, runlog.Gates(log.Write)
	for _, name := range batch {
		record(rollout.Event{Machine: name, Batch: batch, Step: rollout.Switch, Phase: rollout.Started})
	}
	if err := log.Close(); err != nil {
		t.Fatal(err)
	}
	var d Detail
	if d.Run, d.Entries, err = dir.Find(runlog.Last); err != nil {
		t.Fatal(err)
	}
	var out bytes.Buffer
	if err := Write(&out, d, false, time.UTC, table.Style{}); err != nil {
		t.Fatal(err)
	}
	for _, want := range []string{`cut off after .*: changes begun on 2 machines`, `m1 +switch \(batch of 2\): started`, `m2 +switch`} {
		if !regexp.MustCompile(want).Match(out.Bytes()) {
			t.Errorf("no match for %q in:\n%s", want, &out)
		}
	}
}
