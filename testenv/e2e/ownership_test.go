package e2e

import (
	"errors"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"weir/testenv"
)

// ownedStack is a single-machine stack with no services that two projects both declare.
const (
	ownedStack  = "e2e-owned"
	ownedConfig = `config:
  weir:cluster:
    machines:
      - {name: owned-1, address: 172.30.81.11, container: true}
    containers: {subnet: 172.30.81.0/24}
`
)

func testOwnership_ProtectsOtherProjectsStack(t *testing.T) {
	t.Parallel() // this test uses dedicated machines
	cleanUpContainers(t, ownedStack)
	first, second := newProject(t, ownedStack), newProject(t, ownedStack)
	for _, p := range []project{first, second} {
		p.setFile(t, ownedConfig)
	}
	// Give the second project state for this stack too, then remove its container manually.
	second.mustOps(t, 0, "up", "--no-verify")
	removeContainers(t, ownedStack)
	first.mustOps(t, 0, "up", "--no-verify")
	m := testenv.Machine{Stack: ownedStack, Name: "owned-1"}
	on(t, m, "echo kept | tee /root/data >/run/data") // /run/data would not survive a restart

	for _, c := range []struct {
		code int
		args []string
	}{
		{2, []string{"up", "--yes"}},
		{1, []string{"up", "--yes", "--claim"}},
		{2, []string{"preview"}},
		{1, []string{"fault", "kill", "owned-1"}},
		{1, []string{"exec", "owned-1", "--", "rm", "/root/data"}},
		{10, []string{"doctor"}},
		{0, []string{"down", "--yes"}},
	} {
		r := second.mustOps(t, c.code, c.args...)
		if !strings.Contains(r.all(), "belongs to the project in "+first.dir) {
			t.Errorf("ops %s: got this output, want it to name the machine's project:\n%s", strings.Join(c.args, " "), r.all())
		}
	}
	// A third project has neither state nor a stack file, like a fresh clone.
	third := newProject(t, ownedStack)
	wantAll(t, third.mustOps(t, 2, "down", "--yes").all(), "stack "+ownedStack+" does not exist in this project", first.dir)
	if got := on(t, m, "cat /root/data /run/data"); got != "kept\nkept\n" {
		t.Errorf("first project's machine: got %q, want its original data", got)
	}

	// down --forget discards the state but keeps the machines.
	wantAll(t, first.mustOps(t, 0, "down", "--yes", "--forget").stdout, "left on owned-1: everything")
	first.mustOps(t, 0, "up", "--no-verify")
	if got := on(t, m, "cat /root/data /run/data"); got != "kept\nkept\n" {
		t.Errorf("after down --forget: got %q, want the original data", got)
	}

	// A colleague shares the first project's state from a separate checkout.
	first.mustOps(t, 0, "stack", "state", "move", "file://"+t.TempDir())
	colleague := newProject(t, ownedStack)
	for _, name := range []string{"Pulumi.yaml", "Pulumi." + ownedStack + ".yaml"} {
		text, err := os.ReadFile(filepath.Join(first.dir, name))
		if err := errors.Join(err, os.WriteFile(filepath.Join(colleague.dir, name), text, 0o644)); err != nil {
			t.Fatal(err)
		}
	}
	wantAll(t, colleague.mustOps(t, 1, "down", "--yes").all(), "is shared", "belong to the project in "+first.dir)
	first.mustOps(t, 0, "down", "--yes")
	if s, err := testenv.Inspect(t.Context(), ownedStack, "owned-1"); s.Exists || err != nil {
		t.Errorf("after ops down in the owning project: got %+v and error %v, want no container", s, err)
	}

	// The project directory is deleted and cloned again.
	first.mustOps(t, 0, "up", "--no-verify")
	on(t, m, "echo kept | tee /root/data >/run/data")
	if err := os.RemoveAll(first.dir); err != nil {
		t.Fatal(err)
	}
	first = second
	wantAll(t, first.mustOps(t, 2, "up", "--no-verify").all(), "bin/ops up --stack "+ownedStack+" --claim")
	first.mustOps(t, 0, "up", "--no-verify", "--claim")
	if got := on(t, m, "cat /root/data /run/data"); got != "kept\nkept\n" {
		t.Errorf("after up --claim: got %q, want the original data", got)
	}

	// Simulate containers that are on another host or were removed manually.
	first.mustOps(t, 0, "stack", "state", "move", "file://"+t.TempDir())
	removeContainers(t, ownedStack)
	wantAll(t, first.mustOps(t, 1, "down", "--yes").all(), "is shared", "not on this host")
	first.mustOps(t, 0, "down", "--yes", "--forget")
}
