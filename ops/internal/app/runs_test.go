package app

import (
	"errors"
	"io"
	"strings"
	"testing"
	"time"

	"weir/ops/internal/drive"
	"weir/ops/internal/drive/newfile"
	"weir/ops/internal/ui"
	"weir/provision/workstation/runlog"
)

func TestEndOf_KilledEngineIsCutOff(t *testing.T) {
	killed := &drive.EngineError{Stack: "demo", Verb: "up", Messages: []string{"it was killed"}, Killed: true}
	if end := endOf(killed, false, 0); end.Outcome != runlog.CutOff || len(end.Errors) != 1 {
		t.Errorf("got %+v, want it %s, and why", end, runlog.CutOff)
	}
}

func TestChange_LogsRunWithoutSecrets(t *testing.T) {
	p := drive.Project{Root: t.TempDir()}
	t.Setenv("WEIR_ROOT", p.Root)
	if err := newfile.Write(p.Root+"/Pulumi.yaml", []byte("name: weir\nruntime: go\n"), 0o644); err != nil {
		t.Fatal(err)
	}
	now := time.Now()
	clock := func() time.Time { now = now.Add(time.Second); return now } // runs are sorted by start time
	a := &App{Console: &ui.Console{Out: io.Discard, Err: io.Discard, Now: clock}, Stack: "prod", Args: []string{"config", "set", "broker", "1", "ssl.key.password=pw7"}}
	a.Redact("pw7")
	for _, made := range []struct {
		k   Consent
		err error
	}{{Consent{DryRun: true}, nil}, {Consent{Yes: true}, nil}, {Consent{Yes: true}, errors.New("refused")}} {
		if err := a.Change(t.Context(), &made.k, "change broker 1", func() error { return made.err }); !errors.Is(err, made.err) {
			t.Errorf("got %v, want %v", err, made.err)
		}
	}
	runs, err := p.Runs("prod").Runs()
	if err != nil || len(runs) != 2 || runs[0].Outcome != runlog.Failed || runs[1].Outcome != runlog.Done || runs[1].Changed.Changed != 1 {
		t.Fatalf("got %+v, %v; want one that failed after one that was done", runs, err)
	}
	if want := "config set broker 1 ssl.key.password=(secret)"; runs[0].Command != want {
		t.Errorf("got %q, want %q", runs[0].Command, want)
	}
}

func TestUnfinished_UsesLastRunThatChangedStack(t *testing.T) {
	logs, now := runlog.In(t.TempDir(), "prod"), time.Now()
	for _, then := range []struct {
		command string
		outcome runlog.Outcome
		changes bool
		want    string
	}{
		{"up", runlog.Done, true, ""},
		{"up --yes", runlog.Interrupted, true, "up"},
		{"down", runlog.Failed, false, "up"}, // not confirmed, so it changed nothing
		{"topic create t", runlog.Done, true, "up"},
		{"down --yes", runlog.Interrupted, true, "down"},
		{"down --yes", runlog.Done, true, ""},
	} {
		now = now.Add(time.Second) // runs are sorted by start time
		log, err := logs.Begin(runlog.Begin{Command: then.command}, func() time.Time { return now })
		if err != nil {
			t.Fatal(err)
		}
		if then.changes {
			log.Write(runlog.Entry{Step: &runlog.Step{Machine: "a"}})
		}
		log.Write(runlog.Entry{End: &runlog.End{Outcome: then.outcome}})
		if err := log.Close(); err != nil {
			t.Fatal(err)
		}
		if got := UnfinishedCommand(logs); got != then.want {
			t.Errorf("after %s, %s: got %q, want %q", then.command, then.outcome, got, then.want)
		}
	}
}

func TestCheckNoRun_IgnoresOnlyReassignments(t *testing.T) {
	for command, ignored := range map[string]bool{
		"drain 3 --yes": true, "balance": true, "disk balance --yes": true, "topic balance": true, "topic reassign t --to 1": true,
		"roll --stack drain": false, "topic delete balance": false, "disk free m1": false,
	} {
		p := drive.Project{Root: t.TempDir()}
		if err := newfile.Write(p.Root+"/Pulumi.yaml", []byte("name: weir\nruntime: go\n"), 0o644); err != nil {
			t.Fatal(err)
		}
		log, err := p.Runs("prod").Begin(runlog.Begin{Command: command}, time.Now)
		if err != nil {
			t.Fatal(err)
		}
		a := &App{Console: &ui.Console{Out: io.Discard, Err: io.Discard}, Dir: p.Root, Stack: "prod"}
		if err := a.CheckNoRun(); (err == nil) != ignored {
			t.Errorf("during ops %s: got %v, want it to be ignored: %t", command, err, ignored)
		}
		if err := log.Close(); err != nil {
			t.Fatal(err)
		}
	}
}

func TestRunInProgress_OfPulumi(t *testing.T) {
	p := drive.Project{Root: t.TempDir()}
	t.Setenv("WEIR_ROOT", p.Root)
	log, err := p.Runs("prod").Begin(runlog.Begin{Command: runlog.PulumiCommand, Who: "anna", PID: 4711}, time.Now)
	if err := errors.Join(err, newfile.Write(p.Root+"/Pulumi.yaml", []byte("name: weir\nruntime: go\n"), 0o644)); err != nil {
		t.Fatal(err)
	}
	defer log.Close()
	a := &App{Stack: "prod"}
	run, found := a.activeRun()
	if got := a.RunInProgress() + a.RunHint(); !found || strings.Contains(got, "pid 4711") || !strings.Contains(got, "runs show "+run.ID) || !strings.Contains(got, "Ctrl-C") {
		t.Errorf("got %q, want the run's id and a way to stop it, but not the provider's PID", got)
	}
}
