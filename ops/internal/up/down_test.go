package up

import (
	"errors"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"weir/infra/stack/config"
	"weir/ops/internal/app/apptest"
	"weir/ops/internal/drive"
)

func TestShowRemains_GroupsMachines(t *testing.T) {
	a, _ := apptest.WithInput(t, "")
	var out strings.Builder
	a.Console.Out = &out
	same := []string{"/var/lib/weir/kafka", "user weir-kafka"}
	commands{a}.showRemains(map[string][]string{"db-2": same, "db-1": same, "db-3": {"user weir-job"}}, false)
	const want = "left on db-1, db-2: /var/lib/weir/kafka, user weir-kafka\nleft on db-3: user weir-job\n" +
		"also left on the machines, if present: logs in /var/log/weir and cached software in /var/cache/weir\n"
	if out.String() != want {
		t.Errorf("got:\n%s\nwant:\n%s", out.String(), want)
	}
}

// The prompt must only promise that records are kept if they really are. Containers are removed with all their
// data.
func TestDown_PromptMentionsKeptRecordsOnlyIfTrue(t *testing.T) {
	own := config.Config{Machines: []config.Machine{{Name: "db-1"}}}
	container := config.Config{Machines: []config.Machine{{Name: "db-1", Container: true}}}
	for _, c := range []struct {
		name   string
		config config.Config
		forget bool
		want   bool
	}{
		{"existing machines", own, false, true},
		{"existing machines with --forget", own, true, false},
		{"containers", container, false, false},
		{"no stack file", config.Config{}, false, false},
	} {
		a, stderr := apptest.WithInput(t, "yes\n")
		s, err := drive.New(projectWithCLI(t), "demo", nil, func(string) {})
		if err != nil {
			t.Fatal(err)
		}
		if err := (commands{a}).confirm(&target{Stack: s, config: c.config}, false, false, c.forget); err != nil {
			t.Errorf("%s: %v", c.name, err)
		}
		if got := strings.Contains(stderr.String(), "topic data is kept"); got != c.want {
			t.Errorf("%s: got %q, want that records stay: %t", c.name, stderr, c.want)
		}
	}
}

func TestDown_ForgetReportsMachinesDespiteDeleteData(t *testing.T) {
	a, _ := apptest.WithInput(t, "")
	var out strings.Builder
	a.Console.Out = &out
	s, err := drive.New(projectWithCLI(t), "demo", nil, func(string) {})
	if err != nil {
		t.Fatal(err)
	}
	const state = `{"checkpoint": {"latest": {"resources": [{"type": "weir:index:Kafka", "inputs": {"deleteData": true, "brokers": [{"machine": "db-1"}]}}]}}}`
	file := s.Store.StateFile()
	if err := errors.Join(os.MkdirAll(filepath.Dir(file), 0o700), os.WriteFile(file, []byte(state), 0o600)); err != nil {
		t.Fatal(err)
	}
	c, forgotten := commands{a}, &target{Stack: s, cluster: "demo"}
	if err := errors.Join(c.confirm(forgotten, true, false, true), c.remove(t.Context(), forgotten, true)); err != nil {
		t.Fatal(err)
	}
	if want := "left on db-1: everything (no machine was changed)\n"; !strings.Contains(out.String(), want) {
		t.Errorf("got %q, want %q", out.String(), want)
	}
}

// projectWithCLI returns a project with a stub pulumi CLI that does nothing.
func projectWithCLI(t *testing.T) drive.Project {
	t.Helper()
	root := t.TempDir()
	if err := os.Mkdir(filepath.Join(root, "bin"), 0o755); err != nil {
		t.Fatal(err)
	}
	if err := os.WriteFile(filepath.Join(root, "bin", "pulumi"), []byte("#!/bin/sh\n"), 0o755); err != nil {
		t.Fatal(err)
	}
	return drive.Project{Root: root}
}
