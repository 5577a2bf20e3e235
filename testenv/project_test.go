package testenv

import (
	"context"
	"errors"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"

	"github.com/moby/moby/api/types/container"
)

// specIn returns a machine spec for the project in dir.
func specIn(dir string) Spec {
	s := testSpec(filepath.Join(dir, ".weir", testStack), 1)
	s.Project = dir
	return s
}

// createWithKeys creates a machine's container and installs its keys without starting it.
func createWithKeys(t *testing.T, ctx context.Context, s Spec) {
	t.Helper()
	e := testEngine(t, ctx)
	netCfg, err := s.parse()
	if err != nil {
		t.Fatal(err)
	}
	c, k, err := e.ensureContainer(ctx, s, netCfg, debian.imageRef())
	if err == nil {
		err = e.installKeys(ctx, c.ID, k)
	}
	if err != nil {
		t.Fatal(err)
	}
}

func rename(t *testing.T, from, to string) {
	t.Helper()
	if err := os.Rename(from, to); err != nil {
		t.Fatal(err)
	}
}

func TestCheckOwner_MachineBelongsToCreatingProject(t *testing.T) {
	sweep(t)
	ctx := testContext(t)
	parent := t.TempDir()
	first, second, moved := filepath.Join(parent, "first"), filepath.Join(parent, "second"), filepath.Join(parent, "moved")
	for _, dir := range []string{first, second} {
		if err := os.Mkdir(dir, 0o755); err != nil {
			t.Fatal(err)
		}
	}
	wantOwn := func(what string, s Spec) {
		t.Helper()
		if err := s.CheckOwner(ctx); err != nil {
			t.Errorf("%s: got %v, want that it owns the machine", what, err)
		}
	}
	// wantForeign expects a ForeignError and returns the removal command that it suggests.
	wantForeign := func(what string, s Spec, project, wantMsg string) string {
		t.Helper()
		_, err := Ensure(ctx, s, nil)
		foreign := (*ForeignError)(nil)
		if !errors.As(err, &foreign) || foreign.Project != project || !strings.Contains(err.Error(), wantMsg) {
			t.Fatalf("%s: got %v, want a ForeignError of project %q that says %q", what, err, project, wantMsg)
		}
		_, removal, _ := strings.Cut(foreign.Fix, "to delete the stack and its data, run: ")
		return removal
	}

	createWithKeys(t, ctx, specIn(first))
	wantOwn("the project that made it", specIn(first))
	wantForeign("another project", specIn(second), first, "weir-testenv-m1 already exists and belongs to the project in "+first)
	if err := os.RemoveAll(specIn(first).KeysDir); err != nil {
		t.Fatal(err)
	}
	wantOwn("a project that lost its keys", specIn(first))

	if _, err := Sweep(ctx, testStack); err != nil {
		t.Fatal(err)
	}
	createWithKeys(t, ctx, specIn(first))
	rename(t, first, moved)
	wantOwn("a project that was moved", specIn(moved))
	rename(t, second, first)
	removal := wantForeign("another project, in its old place", specIn(first), "", "belongs to a project that was previously in "+first)
	if out, err := exec.Command("sh", "-c", removal).CombinedOutput(); err != nil {
		t.Errorf("%s: %v\n%s", removal, err, out)
	}
	if left, err := Sweep(ctx, testStack); len(left) > 0 || err != nil {
		t.Errorf("%s left %q, %v", removal, left, err)
	}
}

// A project in another user's inaccessible home directory must not be treated as lost.
func TestForeignError_InaccessibleProjectCannotBeClaimed(t *testing.T) {
	file := filepath.Join(t.TempDir(), "file")
	if err := os.WriteFile(file, nil, 0o600); err != nil {
		t.Fatal(err)
	}
	for dir, lost := range map[string]bool{file + "/project": false, file + "s": true} {
		labels := map[string]string{labelProject: dir, labelInode: "1:2"}
		foreign := (*ForeignError)(nil)
		err := Spec{Stack: "shop"}.foreign("container", "weir-shop-a", labels, []container.Summary{{Labels: labels}})
		if !errors.As(err, &foreign) || (foreign.Project == "") != lost || strings.Contains(foreign.Fix, "--claim") != lost {
			t.Errorf("%s: got %+v, want that it may be claimed: %t", dir, foreign, lost)
		}
	}
}

// Machines have no project label if they were created without Spec.Project or by an earlier version of weir.
func TestCheckOwner_UnlabeledMachineBelongsToKeyHolder(t *testing.T) {
	sweep(t)
	ctx := testContext(t)
	with, without := specIn(t.TempDir()), specIn(t.TempDir())
	unlabelled := with
	unlabelled.Project = ""
	createWithKeys(t, ctx, unlabelled)
	if err := with.CheckOwner(ctx); err != nil {
		t.Errorf("who has the key: got %v, want that it owns the machine", err)
	}
	foreign := (*ForeignError)(nil)
	if err := without.CheckOwner(ctx); !errors.As(err, &foreign) || foreign.Project != "" || !strings.Contains(foreign.Fix, "docker rm --force --volumes weir-testenv-m1 && docker network rm weir-testenv") {
		t.Errorf("who has it not: got %v, want a ForeignError that says how to remove the machine", err)
	}
	if err := without.Claim(ctx); err != nil {
		t.Fatal(err)
	}
	for who, s := range map[string]Spec{"who has claimed it": without, "who had it before": with} {
		if err := s.CheckOwner(ctx); err != nil {
			t.Errorf("%s: got %v, want that both own it", who, err)
		}
	}
	without = specIn(t.TempDir())
	without.Project = ""
	if err := without.CheckOwner(ctx); err != nil {
		t.Errorf("a program that names no project: got %v, want no check", err)
	}
}

func TestForeign_SuggestsNoOpsCommandToAProgram(t *testing.T) {
	s := Spec{Stack: "shop", Project: "/shop", KeysDir: "/shop/keys"}
	err := s.foreign("container", "vm1", map[string]string{labelProject: filepath.Join(t.TempDir(), "lost"), labelInode: "1:1"}, nil)
	if text := err.Error(); strings.Contains(text, "`ops ") || !strings.Contains(text, "keys to /shop/keys") {
		t.Errorf("got %q, want the advice to copy the keys", text)
	}
}
