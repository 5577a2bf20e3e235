// Package apptest provides helpers for testing ops commands.
package apptest

import (
	"errors"
	"io"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"weir/ops/internal/app"
	"weir/ops/internal/drive"
	"weir/ops/internal/ui"
	"weir/provision/network/networktest"
	"weir/testenv/child"
)

// WithInput returns an App that reads the given input at its prompts, and a buffer that captures its stderr. If
// input is empty, the App is non-interactive.
func WithInput(t *testing.T, input string) (*app.App, *strings.Builder) {
	var stderr strings.Builder
	console := &ui.Console{
		In: strings.NewReader(input), Interactive: input != "", Out: io.Discard, Err: &stderr, Now: time.Now,
	}
	return &app.App{Console: console, Network: networktest.New(t)}, &stderr
}

// EngineProject returns a project that has the real Pulumi CLI installed.
func EngineProject(t *testing.T) drive.Project {
	t.Helper()
	cli, root := child.Program(t, "pulumi"), t.TempDir()
	if err := errors.Join(os.Mkdir(filepath.Join(root, "bin"), 0o755), os.Symlink(cli, filepath.Join(root, "bin", "pulumi")),
		os.WriteFile(filepath.Join(root, "Pulumi.yaml"), []byte("name: weir\nruntime: go\n"), 0o644)); err != nil {
		t.Fatal(err)
	}
	return drive.Project{Root: root}
}
