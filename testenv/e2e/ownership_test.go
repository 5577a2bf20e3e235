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

func sweepOwned(t *testing.T) {
	t.Helper()
	if _, err := testenv.Sweep(cleanupContext(t), ownedStack); err != nil {
		t.Fatal(err)
	}
}

func testOwnership_ProtectsOtherProjectsStack(t *testing.T) {
	t.Parallel()  // this test uses dedicated machines
	sweepOwned(t) // clean up after a killed run
	t.Cleanup(func() { sweepOwned(t) })
	first, second := newTestProject(t), newTestProject(t)
	for _, p := range []project{first, second} {
		if err := p.write(ownedStack, ownedConfig); err != nil {
			t.Fatal(err)
		}
	}
	// Give the second project state for this stack too, then remove its container manually.
	second.mustOps(t, 0, "up", "--stack", ownedStack, "--no-verify")
	sweepOwned(t)
	first.mustOps(t, 0, "up", "--stack", ownedStack, "--no-verify")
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
		r := second.mustOps(t, c.code, append(c.args, "--stack", ownedStack)...)
		if !strings.Contains(r.all(), "belongs to the project in "+first.dir) {
			t.Errorf("ops %s does not say whose the machine is:\n%s", strings.Join(c.args, " "), r.all())
		}
	}
	// A third project has neither state nor a stack file, like a fresh clone.
	third := newTestProject(t)
	wantAll(t, third.mustOps(t, 2, "down", "--stack", ownedStack, "--yes").all(), "stack "+ownedStack+" does not exist in this project", first.dir)
	if got := on(t, m, "cat /root/data /run/data"); got != "kept\nkept\n" {
		t.Errorf("the first project's machine has %q, want its data", got)
	}

	// down --forget discards the state but keeps the machines.
	wantAll(t, first.mustOps(t, 0, "down", "--stack", ownedStack, "--yes", "--forget").stdout, "left on owned-1: everything")
	first.mustOps(t, 0, "up", "--stack", ownedStack, "--no-verify")
	if got := on(t, m, "cat /root/data /run/data"); got != "kept\nkept\n" {
		t.Errorf("after its state was given up, the machine has %q, want its data", got)
	}

	// A colleague shares the first project's state from a separate checkout.
	first.mustOps(t, 0, "state", "move", "file://"+t.TempDir(), "--stack", ownedStack)
	colleague := newTestProject(t)
	for _, name := range []string{"Pulumi.yaml", "Pulumi." + ownedStack + ".yaml"} {
		text, err := os.ReadFile(filepath.Join(first.dir, name))
		if err := errors.Join(err, os.WriteFile(filepath.Join(colleague.dir, name), text, 0o644)); err != nil {
			t.Fatal(err)
		}
	}
	wantAll(t, colleague.mustOps(t, 1, "down", "--stack", ownedStack, "--yes").all(), "is shared", "belong to the project in "+first.dir)
	first.mustOps(t, 0, "down", "--stack", ownedStack, "--yes")
	if s, err := testenv.Inspect(t.Context(), ownedStack, "owned-1"); s.Exists || err != nil {
		t.Errorf("after its own project's down, the machine is %+v, %v", s, err)
	}

	// The project directory is deleted and cloned again.
	first.mustOps(t, 0, "up", "--stack", ownedStack, "--no-verify")
	on(t, m, "echo kept | tee /root/data >/run/data")
	if err := os.RemoveAll(first.dir); err != nil {
		t.Fatal(err)
	}
	first = second
	wantAll(t, first.mustOps(t, 2, "up", "--stack", ownedStack, "--no-verify").all(), "bin/ops up --stack "+ownedStack+" --claim")
	first.mustOps(t, 0, "up", "--stack", ownedStack, "--no-verify", "--claim")
	if got := on(t, m, "cat /root/data /run/data"); got != "kept\nkept\n" {
		t.Errorf("the lost project's machine has %q, want its data", got)
	}

	// Simulate containers that are on another host or were removed manually.
	first.mustOps(t, 0, "state", "move", "file://"+t.TempDir(), "--stack", ownedStack)
	sweepOwned(t)
	wantAll(t, first.mustOps(t, 1, "down", "--stack", ownedStack, "--yes").all(), "is shared", "not on this host")
	first.mustOps(t, 0, "down", "--stack", ownedStack, "--yes", "--forget")
}
