package drive_test

import (
	"errors"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/pulumi/pulumi/sdk/v3/go/pulumi"

	"weir/ops/internal/drive"
)

// A project file from pulumi new does not enable refresh. ops must refresh anyway, even when it runs the CLI.
func TestCLI_AlwaysRefreshes(t *testing.T) {
	root := t.TempDir()
	p := drive.Project{Root: root}
	write(t, filepath.Join(root, "Pulumi.yaml"), "name: kafka\nruntime: go\n")
	write(t, p.StackFile("demo"), "secretsprovider: awskms://a-key\nconfig:\n  weir:cluster: {name: demo}\n")
	write(t, filepath.Join(root, "bin", "pulumi"), "#!/bin/sh\necho \"$*\" >>"+filepath.Join(root, "args")+"\nexit 1\n")
	if err := os.Chmod(filepath.Join(root, "bin", "pulumi"), 0o755); err != nil {
		t.Fatal(err)
	}
	preferStubCLI(t, p)
	s, _ := newStack(t, p, declare)
	_, err1 := s.Plan(t.Context(), nil)
	_, err2 := s.Up(t.Context(), nil)
	_, err3 := s.Destroy(t.Context(), nil)
	if err1 == nil || err2 == nil || err3 == nil {
		t.Fatal("an engine that fails succeeded")
	}
	args, _ := os.ReadFile(filepath.Join(root, "args")) // missing if the CLI never ran
	for _, command := range []string{"preview", "up", "destroy"} {
		refreshes := false
		for line := range strings.Lines(string(args)) {
			refreshes = refreshes || strings.Contains(line, " "+command+" ") && strings.Contains(line, " --refresh ")
		}
		if !refreshes {
			t.Errorf("%s does not look at the machines:\n%s", command, args)
		}
	}
}

// A custom program may reference another stack, whose outputs the engine reads during a refresh.
func TestRefresh_ResolvesOtherStacksOutputs(t *testing.T) {
	p := newProject(t)
	write(t, p.StackFile("net"), "config:\n  weir:cluster: {name: net}\n")
	other, err := drive.New(p, "net", func(ctx *pulumi.Context) error {
		ctx.Export("subnet", pulumi.ToSecret(pulumi.String("10.0.0.0/24")))
		return nil
	}, func(string) {})
	if err != nil {
		t.Fatal(err)
	}
	other = connected(t, other)
	s, _ := newStack(t, p, func(ctx *pulumi.Context) error {
		_, err := pulumi.NewStackReference(ctx, "organization/weir/net", nil)
		return errors.Join(err, declare(ctx))
	})
	if _, err := other.Up(t.Context(), nil); err != nil {
		t.Fatal(err)
	}
	if _, err := s.Up(t.Context(), nil); err != nil {
		t.Fatal(err)
	}
	if _, err := s.Refresh(t.Context(), nil); err != nil {
		t.Error(err)
	}
}

// The Pulumi CLI compresses state files if certain environment variables are set.
func TestCompressedState_NotTreatedAsMissing(t *testing.T) {
	p := newProject(t)
	s, _ := newStack(t, p, declare)
	if _, err := s.Up(t.Context(), nil); err != nil {
		t.Fatal(err)
	}
	if err := os.Rename(p.StateFile("demo"), p.StateFile("demo")+".gz"); err != nil {
		t.Fatal(err)
	}
	_, err1 := s.Plan(t.Context(), nil)
	_, err2 := s.Cluster(t.Context())
	for _, err := range []error{err1, err2} {
		if err == nil || !strings.Contains(err.Error(), "gunzip") {
			t.Errorf("got %v, want that the state is to be unpacked", err)
		}
	}
	if s.Exists() {
		t.Error("a new state was begun beside it")
	}
}

// The Pulumi CLI backs up the state after each operation, and users rely on those backups.
func TestUp_LeavesStateBackup(t *testing.T) {
	p := newProjectWithoutKeys(t)
	p.Root = filepath.Join(p.Root, "history", "kafka")
	write(t, filepath.Join(p.Root, "Pulumi.yaml"), "name: weir\nruntime: go\n")
	write(t, p.StackFile("demo"), "config:\n  weir:cluster: {name: demo}\n")
	s, _ := newStack(t, p, declare)
	if _, err := s.Up(t.Context(), nil); err != nil {
		t.Fatal(err)
	}
	files, err := filepath.Glob(filepath.Join(p.Root, ".weir/state/.pulumi/backups/weir/demo/demo.*.json"))
	if err != nil || len(files) != 1 {
		t.Fatalf("got %q, %v; want one backup", files, err)
	}
	backup, err1 := os.ReadFile(files[0])
	state, err2 := os.ReadFile(p.StateFile("demo"))
	if err := errors.Join(err1, err2); err != nil || string(backup) != string(state) {
		t.Errorf("the backup is not the state, %v", err)
	}
}
