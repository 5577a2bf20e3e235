package up_test

import (
	"errors"
	"io"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"weir/ops/internal/app/apptest"
	"weir/ops/internal/root"
	"weir/provision/workstation/runlog"
)

func TestPreview_WarnsAboutRunInProgress(t *testing.T) {
	dir := t.TempDir()
	t.Setenv("WEIR_ROOT", dir)
	const stack = "config:\n  weir:cluster:\n    machines: [{name: a, address: 127.0.0.1}]\n    ssh: {agent: true, insecureIgnoreHostKey: true}\n"
	if err := errors.Join(os.Mkdir(filepath.Join(dir, "bin"), 0o755),
		os.WriteFile(filepath.Join(dir, "bin", "pulumi"), []byte("#!/bin/sh\nexit 99\n"), 0o755), // the test does not need a plan
		os.WriteFile(filepath.Join(dir, "Pulumi.yaml"), []byte("name: weir\nruntime: go\n"), 0o644),
		os.WriteFile(filepath.Join(dir, "Pulumi.demo.yaml"), []byte(stack), 0o644)); err != nil {
		t.Fatal(err)
	}
	runPreview := func() string {
		var text strings.Builder
		root.Execute(t.Context(), []string{"preview", "--stack", "demo"}, nil, strings.NewReader(""), io.Discard, &text)
		return text.String()
	}
	log, err := runlog.In(dir, "demo").Begin(runlog.Begin{Command: "up --yes", Who: "anna", PID: 4711}, time.Now)
	if err != nil {
		t.Fatal(err)
	}
	restart, _ := apptest.WithInput(t, "")
	restart.Stack = "demo"
	if err := restart.CheckNoRun(); err == nil || !strings.Contains(err.Error(), "`ops up --yes` is still running (started by anna at ") {
		t.Errorf("a restart beside it: got %v, want a refusal that names it", err)
	}
	if run := restart.RunInProgress("up"); run != "" {
		t.Errorf("got %q, which is passed over", run)
	}
	const want = "this plan may change until it finishes"
	if got := runPreview(); !strings.Contains(got, want) || !strings.Contains(got, "up --stack demo --yes` is still running (started by anna at ") {
		t.Errorf("while it runs: got %q, want which run, and %q", got, want)
	}
	if err := log.Close(); err != nil {
		t.Fatal(err)
	}
	if got := runPreview(); strings.Contains(got, want) {
		t.Errorf("once it has ended: got %q", got)
	}
	if err := restart.CheckNoRun(); err != nil {
		t.Errorf("a restart behind it: got %v", err)
	}
}
