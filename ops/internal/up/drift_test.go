package up

import (
	"bytes"
	"strings"
	"testing"
	"time"

	"weir/ops/internal/app"
	"weir/ops/internal/drive"
	"weir/ops/internal/ui"
	"weir/provision/workstation/runlog"
)

func TestDrift_NotesUnfinishedUp(t *testing.T) {
	for _, c := range []struct {
		name, command  string
		outcome        runlog.Outcome
		changed, noted bool
	}{
		{"interrupted up", "up --yes", runlog.Interrupted, true, true},
		{"killed rollback", "migrate rollback --yes", runlog.CutOff, true, true},
		{"up failed before any change", "up", runlog.Failed, false, false},
		{"successful up", "up", runlog.Done, true, false},
		{"another command failed", "roll", runlog.Failed, true, false},
		{"interrupted down", "down --yes", runlog.Interrupted, true, false},
	} {
		t.Run(c.name, func(t *testing.T) {
			p := drive.Project{Root: t.TempDir()}
			log, err := p.Runs("prod").Begin(runlog.Begin{Command: c.command}, time.Now)
			if err != nil {
				t.Fatal(err)
			}
			if c.changed {
				log.Write(runlog.Entry{Step: &runlog.Step{Machine: "a"}})
			}
			log.Write(runlog.Entry{End: &runlog.End{Outcome: c.outcome}})
			if err := log.Close(); err != nil {
				t.Fatal(err)
			}
			var stderr bytes.Buffer
			commands{&app.App{Console: &ui.Console{Err: &stderr}}}.noteUnfinished(&drive.Stack{Project: p, Name: "prod"})
			if noted := strings.Contains(stderr.String(), "`ops preview --stack prod`"); noted != c.noted {
				t.Errorf("said %q, want a note: %v", stderr.String(), c.noted)
			}
		})
	}
}
