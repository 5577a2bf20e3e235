// Package apptest has what tests of commands share.
package apptest

import (
	"errors"
	"io"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"weir/ops/app"
	"weir/ops/drive"
	"weir/ops/ui"
	"weir/testenv/child"
)

// Asked returns an app whose user gives these answers; without answers it has no terminal.
func WithInput(input string) (*app.App, *strings.Builder) {
	var stderr strings.Builder
	return &app.App{Console: &ui.Console{In: strings.NewReader(input), Interactive: input != "", Out: io.Discard, Err: &stderr, Now: time.Now}}, &stderr
}

// EngineProject returns a project with Pulumi's own CLI.
func EngineProject(t *testing.T) drive.Project {
	t.Helper()
	cli, root := child.Program(t, "pulumi"), t.TempDir()
	if err := errors.Join(os.Mkdir(filepath.Join(root, "bin"), 0o755), os.Symlink(cli, filepath.Join(root, "bin", "pulumi")),
		os.WriteFile(filepath.Join(root, "Pulumi.yaml"), []byte("name: weir\nruntime: go\n"), 0o644)); err != nil {
		t.Fatal(err)
	}
	return drive.Project{Root: root}
}
