package record

import (
	"context"
	"errors"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"weir/provision/remote"
	"weir/provision/workstation/runlog"
)

var now = time.Date(2026, 1, 2, 12, 0, 0, 0, time.UTC)

// storeIn returns a store whose machines a and b are directories. The machines in down are unreachable.
func storeIn(dir, down string) Store {
	return Store{Cluster: "prod", Machines: []string{"a", "b"}, Now: func() time.Time { return now },
		Run: func(ctx context.Context, machine string, s remote.Script) (remote.Result, error) {
			if strings.Contains(down, machine) {
				return remote.Result{}, errors.New("unreachable")
			}
			c := exec.CommandContext(ctx, "sh", "-c", strings.Replace(s.Text, "/var/lib/weir", filepath.Join(dir, machine), 1))
			c.Stdin = s.Stdin
			out, err := c.Output()
			return remote.Result{Stdout: out}, err
		}}
}

func rollOf(run string, age time.Duration, wanted ...string) []Roll {
	return []Roll{{runlog.Roll{Component: "kafka", Wanted: wanted, Since: now.Add(-age), Resume: "ops roll --only 'a,b' --timeout 1m0s"}, run}}
}

func wantRuns(t *testing.T, s Store, want string) {
	t.Helper()
	var runs []string
	for _, r := range s.Read(t.Context()).Rolls {
		runs = append(runs, r.Run)
	}
	if got := strings.Join(runs, " "); got != want {
		t.Errorf("got the unfinished runs %q, want %q", got, want)
	}
}

func check(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

func TestStore_KeepsRollsUntilTheyFinish(t *testing.T) {
	s, ctx := storeIn(t.TempDir(), ""), t.Context()
	check(t, s.Begin(ctx, rollOf("all", 0, "a", "b")))
	check(t, s.Begin(ctx, rollOf("one", 0, "a")))
	wantRuns(t, s, "one all")
	check(t, s.Finish(ctx, rollOf("one", 0, "a")))
	wantRuns(t, s, "all")
	check(t, s.Begin(ctx, rollOf("other", 0, "b")))
	check(t, s.Begin(ctx, rollOf("resumed", 0, "a", "b")))
	wantRuns(t, s, "resumed other")
	check(t, s.Finish(ctx, rollOf("resumed", 0, "a", "b")))
	wantRuns(t, s, "")
}

func TestStore_NewestCopyWinsDespiteSlowClock(t *testing.T) {
	dir, roll := t.TempDir(), rollOf("r", 0, "a")
	check(t, storeIn(dir, "").Begin(t.Context(), roll))
	wantRuns(t, storeIn(dir, "b"), "r")
	slow := storeIn(dir, "a")
	slow.Now = func() time.Time { return now.Add(-time.Hour) }
	check(t, slow.Finish(t.Context(), roll))
	wantRuns(t, storeIn(dir, ""), "")
	if err := storeIn(dir, "a b").Begin(t.Context(), roll); err == nil {
		t.Error("no error without a reachable machine")
	}
}

func TestStore_IgnoresUnusableRolls(t *testing.T) {
	s, forged := storeIn(t.TempDir(), ""), append(rollOf("forged", 0, "b"), rollOf("option", 0, "a", "b")...)
	forged[0].Resume, forged[1].Unit = "ops roll; ops down", "--host=other"
	check(t, s.Begin(t.Context(), append(rollOf("old", 25*time.Hour, "a"), forged...)))
	wantRuns(t, s, "")
	check(t, s.Begin(t.Context(), rollOf("r", 0, "a")))
	s.Cluster = "other"
	wantRuns(t, s, "")
}

func TestStore_MigratesRunLogsOfEarlierVersions(t *testing.T) {
	logged := func(id string, outcome runlog.Outcome) runlog.Run {
		return runlog.Run{ID: id, Outcome: outcome, Rolls: []runlog.Roll{rollOf(id, time.Hour, "a")[0].Roll}}
	}
	dir := t.TempDir()
	here, elsewhere := storeIn(dir, ""), storeIn(dir, "")
	for outcome, want := range map[runlog.Outcome]string{runlog.Done: "", runlog.Running: "", runlog.Failed: "new", runlog.Interrupted: "new", runlog.CutOff: "new"} {
		here.Logged = []runlog.Run{{ID: "up"}, logged("new", outcome), logged("old", runlog.Failed)}
		wantRuns(t, here, want)
	}
	here.Logged = []runlog.Run{logged("r", runlog.CutOff)}
	check(t, here.Begin(t.Context(), rollOf("other", 0, "b")))
	wantRuns(t, elsewhere, "other r")
	check(t, elsewhere.Finish(t.Context(), rollOf("all", 0, "a", "b")))
	wantRuns(t, here, "")
}

func TestStore_ForgetsRollOfReplacedMachine(t *testing.T) {
	s := storeIn(t.TempDir(), "")
	check(t, s.Begin(t.Context(), append(rollOf("kept", 0, "a"), rollOf("replaced", 0, "b")...)))
	s.Machines = []string{"a", "c"}
	wantRuns(t, s, "kept")
}
