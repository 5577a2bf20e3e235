package up

import (
	"context"
	"errors"
	"slices"
	"strings"
	"testing"

	"weir/ops/internal/app"
	"weir/ops/internal/app/apptest"
	"weir/ops/internal/drive"
	"weir/ops/internal/exit"
	"weir/provision/inventory"
	"weir/provision/remote"
	"weir/provision/workstation/runlog"
)

// runFinalCheck runs the final check of ops up against a machine at the given port, and returns the logged run.
func runFinalCheck(t *testing.T, ctx context.Context, port int) (runlog.Run, error) {
	t.Helper()
	cluster := inventory.Cluster{Name: "demo", Machines: []inventory.Machine{{Name: "a", Address: "127.0.0.1", Host: remote.Host{
		Name: "a", Address: "127.0.0.1", Port: port, Password: "secret", InsecureIgnoreHostKey: true,
	}}}}
	s := &app.OpenedStack{Stack: &drive.Stack{Name: "demo", Project: drive.Project{Root: t.TempDir()}}}
	a, _ := apptest.WithInput(t, "")
	logs := s.Project.Runs(s.Name)
	ended := a.LogRun(ctx, logs, s.Name, func(*runlog.Log) error { return commands{a}.checkUp(ctx, s, cluster, true, false) })
	run, _, err := logs.Find(runlog.Last)
	if err != nil {
		t.Fatal(err)
	}
	return run, ended
}

func TestCheckUp_LogsWhyClusterIsUnhealthy(t *testing.T) {
	run, err := runFinalCheck(t, t.Context(), hangUpPort(t))
	logged := strings.Join(run.Errors, "\n")
	if run.Outcome != runlog.Unhealthy || !strings.Contains(logged, "machines: a: ") {
		t.Errorf("got %s, %q, %v; want it not healthy, as machine a does not answer", run.Outcome, logged, err)
	}
	if code := exit.Code(0); !errors.As(err, &code) || code == exit.OK {
		t.Errorf("got %v, want an exit code", err)
	}
}

func TestCheckUp_LogsInterruptedVerification(t *testing.T) {
	ctx, cancel := context.WithCancel(t.Context())
	run, err := runFinalCheck(t, ctx, hangUpPortWithHook(t, cancel))
	if run.Outcome != runlog.Interrupted || err == nil || !strings.Contains(err.Error(), "`ops verify`") {
		t.Errorf("got %s, %q, %v; want it interrupted, and what verifies the cluster", run.Outcome, run.Errors, err)
	}
	if !slices.Contains(run.Errors, app.ErrUnverified.Error()) {
		t.Errorf("got %q: its changes look unfinished", run.Errors)
	}
}
