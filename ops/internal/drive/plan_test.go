package drive_test

import (
	"errors"
	"io/fs"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/pulumi/pulumi/sdk/v3/go/pulumi"

	"weir/ops/internal/drive"
)

// counted returns a program that counts how often it runs outside of a preview.
func counted(changes *int) pulumi.RunFunc {
	return func(ctx *pulumi.Context) error {
		if !ctx.DryRun() {
			*changes++
		}
		return declare(ctx)
	}
}

func TestPlan_LeavesStateUnchanged(t *testing.T) {
	p := newProject(t)
	var changes int
	s, notes := newStack(t, p, counted(&changes))
	if _, err := s.Up(t.Context(), nil); err != nil {
		t.Fatal(err)
	}
	before, events := files(t, p), 0
	if _, err := s.Plan(t.Context(), func(drive.Event) { events++ }); err != nil || events == 0 {
		t.Fatalf("error %v, %d events", err, events)
	}
	if after := files(t, p); after != before || changes != 1 || len(*notes) > 0 {
		t.Errorf("%d changes, said %q, files\n%s\nwant\n%s", changes, *notes, after, before)
	}
}

// files returns the names and contents of all state files, including history and locks.
func files(t *testing.T, p drive.Project) string {
	t.Helper()
	var all strings.Builder
	err := filepath.WalkDir(filepath.Join(p.Root, ".weir", "state"), func(path string, e fs.DirEntry, err error) error {
		if err != nil || e.IsDir() {
			return err
		}
		text, err := os.ReadFile(path)
		all.WriteString(path + "\n" + string(text) + "\n")
		return err
	})
	if err != nil {
		t.Fatal(err)
	}
	return all.String()
}

func TestUp_RejectsOutdatedPlan(t *testing.T) {
	p := newProject(t)
	var changes int
	s, _ := newStack(t, p, counted(&changes))
	plan := func() {
		t.Helper()
		if _, err := s.Plan(t.Context(), nil); err != nil {
			t.Fatal(err)
		}
	}
	plan()
	if _, err := s.Up(t.Context(), nil); err != nil || changes != 1 {
		t.Fatalf("the first up: error %v, %d changes", err, changes)
	}
	plan()
	other, _ := newStack(t, p, declare)
	if _, err := other.Destroy(t.Context(), nil); err != nil {
		t.Fatal(err)
	}
	if _, err := s.Up(t.Context(), nil); !errors.Is(err, drive.ErrOutdated) || changes != 1 {
		t.Errorf("after another run: got %v and %d changes, want ErrOutdated and none more", err, changes)
	}
	plan()
	if _, err := s.Up(t.Context(), nil); err != nil || changes != 2 {
		t.Errorf("planned again: error %v, %d changes", err, changes)
	}
}
