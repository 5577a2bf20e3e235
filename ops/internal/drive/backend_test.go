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

// clone simulates a teammate's clone, with the version-controlled files and the passphrase.
func clone(t *testing.T, p drive.Project) drive.Project {
	t.Helper()
	other := newProjectWithoutKeys(t)
	for _, file := range []string{"Pulumi.yaml", "Pulumi.demo.yaml", ".weir/passphrase"} {
		text, err := os.ReadFile(filepath.Join(p.Root, file))
		if err != nil {
			t.Fatal(err)
		}
		write(t, filepath.Join(other.Root, file), string(text))
	}
	return other
}

// testMoveTo moves a stack's state to the given URL, and checks the result for both the original user and a
// teammate.
func testMoveTo(t *testing.T, to string) {
	t.Helper()
	p := newProjectWithoutKeys(t)
	s, _ := newStack(t, p, declare)
	if _, err := s.Up(t.Context(), nil); err != nil {
		t.Fatal(err)
	}
	if err := s.Move(t.Context(), to); err != nil {
		t.Fatal(err)
	}
	for who, project := range map[string]drive.Project{"original user": p, "teammate": clone(t, p)} {
		s, _ := newStack(t, project, declare)
		if got := project.BackendURL("demo"); got != to {
			t.Errorf("%s: the state is at %s, want %s", who, got, to)
		}
		if c, err := s.Cluster(t.Context()); err != nil || c.Name != "demo" || c.Machines[0].Host.Password != "pw" {
			t.Errorf("%s: Cluster() = %+v, %v", who, c, err)
		}
		if changes, err := s.Plan(t.Context(), nil); err != nil || changes.Any() {
			t.Errorf("%s: a plan has %v, %v, want no change", who, changes, err)
		}
	}
	s, _ = newStack(t, p, declare)
	if _, err := s.Destroy(t.Context(), nil); err != nil {
		t.Fatal(err)
	}
	if err := s.Forget(); err != nil {
		t.Fatal(err)
	}
	s, _ = newStack(t, clone(t, p), declare)
	if _, err := s.Cluster(t.Context()); !errors.Is(err, drive.ErrNoStack) {
		t.Errorf("after its removal, a colleague's Cluster() gives %v, want ErrNoStack", err)
	}
}

func TestMove_ToSharedDirectory(t *testing.T) {
	testMoveTo(t, "file://"+t.TempDir())
}

// Pulumi.yaml names one backend for all stacks, so stacks that already share it must move together.
func TestMove_IncludesOtherStacksInBackend(t *testing.T) {
	p, first, second := newProject(t), "file://"+t.TempDir(), "file://"+t.TempDir()
	write(t, p.StackFile("other"), sharedSaltLine(t)+"config:\n  weir:cluster: {name: demo}\n")
	other := func() *drive.Stack {
		s, err := drive.New(p, "other", declare, func(string) {})
		if err != nil {
			t.Fatal(err)
		}
		return connected(t, s)
	}
	s, _ := newStack(t, p, declare)
	if _, err := s.Up(t.Context(), nil); err != nil {
		t.Fatal(err)
	}
	if err := s.Move(t.Context(), first); err != nil {
		t.Fatal(err)
	}
	if _, err := other().Up(t.Context(), nil); err != nil {
		t.Fatal(err)
	}
	old, err := os.ReadFile(filepath.Join(p.Root, "Pulumi.yaml"))
	if err != nil {
		t.Fatal(err)
	}
	s, _ = newStack(t, p, declare)
	if err := s.Move(t.Context(), second); err != nil {
		t.Fatal(err)
	}
	s, _ = newStack(t, p, declare)
	for _, one := range []*drive.Stack{s, other()} {
		if changes, err := one.Plan(t.Context(), nil); err != nil || changes.Any() || p.BackendURL(one.Name) != second {
			t.Errorf("the state of %s is at %s, and a plan has %v, %v; want %s, and no change", one.Name, p.BackendURL(one.Name), changes, err, second)
		}
	}
	write(t, filepath.Join(p.Root, "Pulumi.yaml"), string(old))
	s, _ = newStack(t, p, declare)
	if _, err := s.Plan(t.Context(), nil); err == nil || !strings.Contains(err.Error(), "was moved") || !strings.Contains(err.Error(), "git pull") {
		t.Errorf("with the former Pulumi.yaml got %v, want that the state was moved", err)
	}
}

// A user with a typical umask must not lock others out of a shared directory.
func TestSharedDirectory_InheritsGroupPermissions(t *testing.T) {
	for _, c := range []struct {
		name           string
		root, dir, own os.FileMode
	}{
		{"group-writable", 0o2770, 0o770, 0o660},
		{"not group-writable", 0o755, 0o700, 0o600},
	} {
		t.Run(c.name, func(t *testing.T) {
			dir := t.TempDir()
			if err := os.Chmod(dir, c.root&0o777|map[bool]os.FileMode{true: os.ModeSetgid}[c.root > 0o777]); err != nil {
				t.Fatal(err)
			}
			p := newProjectWithoutKeys(t)
			write(t, filepath.Join(p.Root, "Pulumi.yaml"), "name: weir\nruntime: go\nbackend: {url: 'file://"+dir+"'}\n")
			s, _ := newStack(t, p, declare)
			if _, err := s.Up(t.Context(), nil); err != nil {
				t.Fatal(err)
			}
			for _, path := range []string{"", "/locks/organization/weir/demo", "/stacks/weir", "/stacks/weir/demo.json", "/history/weir/demo"} {
				is, err := os.Stat(dir + "/.pulumi" + path)
				if err != nil {
					t.Fatal(err)
				}
				want := c.own
				if is.IsDir() {
					want = c.dir
				}
				if got := is.Mode().Perm(); got != want {
					t.Errorf("%s has mode %o, want %o", path, got, want)
				}
			}
		})
	}
}

// Users and CI pipelines often set these variables globally.
func TestEnvironment_AppliesUnlessProjectOverrides(t *testing.T) {
	shared := t.TempDir()
	t.Setenv("PULUMI_BACKEND_URL", "file://"+shared)
	t.Setenv("PULUMI_CONFIG_PASSPHRASE", "of the team")
	p, err := drive.Find(newProjectWithoutKeys(t).Root)
	if err != nil {
		t.Fatal(err)
	}
	s, _ := newStack(t, p, declare)
	if _, err := s.Up(t.Context(), nil); err != nil {
		t.Fatal(err)
	}
	if _, err := os.Stat(filepath.Join(shared, ".pulumi/stacks/weir/demo.json")); err != nil {
		t.Errorf("the state is not where PULUMI_BACKEND_URL says: %v", err)
	}
	if got := (drive.Project{Root: p.Root}).BackendURL("demo"); got != "file://"+shared {
		t.Errorf("who lacks the variable looks for the state at %s", got)
	}

	job := clone(t, p) // a CI job, which has no passphrase file
	if err := os.RemoveAll(filepath.Join(job.Root, ".weir")); err != nil {
		t.Fatal(err)
	}
	if job, err = drive.Find(job.Root); err != nil {
		t.Fatal(err)
	}
	s, _ = newStack(t, job, declare)
	if changes, err := s.Plan(t.Context(), nil); err != nil || changes.Any() {
		t.Errorf("in a pipeline: got %v, %v, want no change", changes, err)
	}
	stranger := newProjectWithoutKeys(t)
	write(t, stranger.StackFile("demo"), "encryptionsalt: v1:cVRyPCy1VPs=:v1:1xQhqTGZyQWXRhTu:sUvYhwCTzQUCnpBlDVXZzhEvAwEZ5g==\nconfig:\n  weir:cluster: {name: demo}\n")
	if stranger, err = drive.Find(stranger.Root); err != nil {
		t.Fatal(err)
	}
	s, _ = newStack(t, stranger, declare)
	if _, err := s.Plan(t.Context(), nil); err == nil || !strings.Contains(err.Error(), "does not have the passphrase") {
		t.Errorf("where it opens nothing: got %v", err)
	}
	if _, err := os.Stat(stranger.PassphraseFile()); err == nil {
		t.Error("a passphrase that opens nothing was kept")
	}

	t.Setenv("PULUMI_BACKEND_URL", "file:///elsewhere/.weir/state") // as printed by ops stack env for another project
	if other, err := drive.Find(newProjectWithoutKeys(t).Root); err != nil || !strings.HasPrefix(other.BackendURL("demo"), "file://"+other.Root[:1]) || strings.Contains(other.BackendURL("demo"), "elsewhere") {
		t.Errorf("another project's state counts here: %s, %v", other.BackendURL("demo"), err)
	}
	t.Setenv("PULUMI_BACKEND_URL", "s3://ours")
	own := newProjectWithoutKeys(t)
	s, _ = newStack(t, own, declare)
	if _, err := s.Up(t.Context(), nil); err != nil {
		t.Fatal(err)
	}
	if own, err = drive.Find(own.Root); err != nil {
		t.Fatal(err)
	}
	s, notes := newStack(t, own, declare)
	_, err = s.Plan(t.Context(), nil)
	if text := strings.Join(*notes, "\n"); err != nil || !strings.Contains(text, "is still in .weir/state instead of s3://ours") {
		t.Errorf("said %q, %v, want which of two places has the state", text, err)
	}
}

func TestUnlock_RemovesLockFromAnotherHost(t *testing.T) {
	p := newProject(t)
	s, _ := newStack(t, p, declare)
	if held, err := s.Store.Holder(t.Context()); held != nil || err != nil {
		t.Errorf("nobody has the stack: got %v, %v", held, err)
	}
	write(t, filepath.Join(p.Root, ".weir/state/.pulumi/locks/organization/weir/demo/it.json"), `{"pid":7,"username":"ci","hostname":"runner-7","timestamp":"2026-01-02T03:04:05Z"}`)
	if _, err := s.Up(t.Context(), nil); err == nil || !strings.Contains(err.Error(), "process 7 of user ci on runner-7") || !strings.Contains(err.Error(), "ops stack state unlock --stack demo") {
		t.Errorf("got %v, want who has the stack, and what ends a dead lock", err)
	}
	if held, err := s.Store.Holder(t.Context()); held == nil || held.HolderAlive || err != nil {
		t.Errorf("got %v, %v, want a run that may be dead", held, err)
	}
	if err := s.Store.Unlock(t.Context()); err != nil {
		t.Fatal(err)
	}
	if _, err := s.Up(t.Context(), nil); err != nil {
		t.Error(err)
	}
}

func TestBackendURL_KeepsLocalStateUntilMoved(t *testing.T) {
	p := newProject(t)
	s, _ := newStack(t, p, declare)
	if _, err := s.Up(t.Context(), nil); err != nil {
		t.Fatal(err)
	}
	t.Setenv("PULUMI_BACKEND_URL", "file:///nowhere")
	write(t, filepath.Join(p.Root, "Pulumi.yaml"), "name: weir\nruntime: go\nbackend: {url: 'file://./shared'}\n")
	if got := p.BackendURL("demo"); !strings.HasSuffix(got, "/.weir/state") {
		t.Errorf("the state is looked for at %s", got)
	}
	if got := p.BackendURL("new"); got != "file://./shared" {
		t.Errorf("a new stack's state is at %s", got)
	}
	s, _ = newStack(t, p, declare)
	if c, err := s.Cluster(t.Context()); err != nil || c.Name != "demo" {
		t.Errorf("Cluster() = %+v, %v", c, err)
	}
	own := filepath.Join(p.Root, ".weir/state/.pulumi/stacks/weir")
	write(t, filepath.Join(own, "failed.json"), `{"version":3,"checkpoint":{"latest":{"resources":[{"urn":"x","type":"pulumi:pulumi:Stack"}]}}}`)
	write(t, filepath.Join(own, "begun.json"), `{"version":3,"checkpoint":{"latest":{"pending_operations":[{"type":"creating"}]}}}`)
	if got := p.BackendURL("begun"); !strings.HasSuffix(got, "/.weir/state") {
		t.Errorf("the state of a stack with a change under way is looked for at %s", got)
	}
	if got := p.BackendURL("failed"); got != "file://./shared" {
		t.Errorf("the state of a stack whose first run failed here is looked for at %s", got)
	}
}

// An interrupted move leaves a stack in the new backend, and Pulumi.yaml unchanged.
func TestMove_CanBeRetriedWhenInterrupted(t *testing.T) {
	p := newProject(t)
	s, _ := newStack(t, p, declare)
	if _, err := s.Up(t.Context(), nil); err != nil {
		t.Fatal(err)
	}
	to := t.TempDir()
	there := filepath.Join(to, ".pulumi/stacks/weir/demo.json")
	write(t, there, `{"version":3,"checkpoint":{"stack":"organization/weir/demo"}}`)
	if err := s.Move(t.Context(), "file://"+to); err != nil {
		t.Fatalf("after an interruption that preceded the import: %v", err)
	}
	back := func() {
		write(t, filepath.Join(p.Root, "Pulumi.yaml"), "name: weir\nruntime: go\n")
		if err := os.Rename(stateFile(p)+".moved", stateFile(p)); err != nil {
			t.Fatal(err)
		}
	}
	back()
	if err := s.Move(t.Context(), "file://"+to); err != nil {
		t.Fatalf("after an interruption that followed the import: %v", err)
	}
	colleague, _ := newStack(t, clone(t, p), func(ctx *pulumi.Context) error {
		ctx.Export("more", pulumi.String("x"))
		return declare(ctx)
	})
	if _, err := colleague.Up(t.Context(), nil); err != nil {
		t.Fatal(err)
	}
	back()
	if err := s.Move(t.Context(), "file://"+to); err == nil || !strings.Contains(err.Error(), "stack demo already exists in") {
		t.Errorf("got %v, want that a stack that a colleague changed is not replaced", err)
	}
}
