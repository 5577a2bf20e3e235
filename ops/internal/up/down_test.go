package up

import (
	"os"
	"path/filepath"
	"strings"
	"testing"

	"weir/infra/stack"
	"weir/ops/internal/app/apptest"
	"weir/ops/internal/drive"
)

func TestShowRemains_GroupsMachines(t *testing.T) {
	a, _ := apptest.WithInput("")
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
	own, container := stack.Config{Machines: []stack.Machine{{Name: "db-1"}}}, stack.Config{Machines: []stack.Machine{{Name: "db-1", Container: true}}}
	for _, c := range []struct {
		name   string
		config stack.Config
		forget bool
		want   bool
	}{{"existing machines", own, false, true}, {"existing machines with --forget", own, true, false}, {"containers", container, false, false}, {"no stack file", stack.Config{}, false, false}} {
		a, stderr := apptest.WithInput("yes\n")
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
