package e2e

import (
	"os"
	"path/filepath"
	"strings"
	"testing"
)

// This scenario removes the shared cluster, so no later one can use it.
func testDown_LeavesNothingBehind(t *testing.T) {
	p := cluster(t)
	refused := p.mustOps(t, 2, "down")
	wantAll(t, refused.stderr, "--yes")
	p.mustOps(t, 0, "down", "--yes")
	if left := removeContainers(t, p.stack); len(left) > 0 {
		t.Errorf("after ops down: got %v, want no containers or networks", left)
	}
	state := ".weir/state/.pulumi/stacks/weir/" + stackName + ".json"
	if _, err := os.Stat(filepath.Join(p.dir, state)); !os.IsNotExist(err) {
		t.Errorf("stat %s after ops down: got %v, want no such file", state, err)
	}
	p.wantOnlyLogs(t)
	var run runJSON
	p.decode(t, &run, "runs", "show", "last")
	if run.Outcome != "done" || run.Changed.Removed == 0 || !strings.HasPrefix(run.Command, "down ") {
		t.Errorf("last run: got %+v, want a completed ops down", run)
	}
}

// wantOnlyLogs checks that nothing remains of a stack except its run logs.
func (p project) wantOnlyLogs(t *testing.T) {
	t.Helper()
	files, err := os.ReadDir(filepath.Join(p.dir, ".weir", p.stack))
	if err != nil {
		t.Error(err)
	}
	for _, f := range files {
		if f.Name() != "runs" {
			t.Errorf("stack %s: got the file %s, want only the run logs", p.stack, f.Name())
		}
	}
}
