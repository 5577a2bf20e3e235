package drive_test

import (
	"os"
	"os/exec"
	"strings"
	"testing"

	"weir/ops/internal/drive"
	"weir/ops/internal/drive/statestore"
)

func git(t *testing.T, p drive.Project, args ...string) {
	t.Helper()
	cmd := exec.Command("git", append([]string{"-c", "user.name=Test", "-c", "user.email=test@example.org"}, args...)...)
	cmd.Dir = p.Root
	if out, err := cmd.CombinedOutput(); err != nil {
		t.Fatalf("git %v: %v\n%s", args, err, out)
	}
}

func TestReverts_SharedState(t *testing.T) {
	open := func(p drive.Project) *drive.Stack {
		s, _ := newStack(t, p, declare)
		return s
	}
	up := func(p drive.Project) {
		t.Helper()
		if _, err := open(p).Up(t.Context(), nil); err != nil {
			t.Fatal(err)
		}
	}
	expect := func(when string, p drive.Project, want string) {
		t.Helper()
		reverts, err := open(p).Reverts(t.Context())
		var got string
		for _, r := range reverts {
			got += r.Change + " by " + r.Update.Author
		}
		if err != nil || got != want {
			t.Errorf("%s: got %q, %v; want %q", when, got, err, want)
		}
	}

	first := newProject(t)
	write(t, first.Root+"/Pulumi.yaml", "name: weir\nruntime: go\nbackend: {url: 'file://"+t.TempDir()+"'}\n")
	write(t, first.StackFile("demo"), sharedSaltLine(t)+"config:\n  weir:cluster: {name: demo, topics: [{name: orders, config: {retention.ms: 604800000}}]}\n")
	git(t, first, "init", "--quiet", "--initial-branch=main")
	up(first)
	git(t, first, "add", "Pulumi.yaml", "Pulumi.demo.yaml")
	git(t, first, "commit", "--quiet", "--message=Create the stack")

	second := clone(t, first)
	pull := func() {
		git(t, second, "fetch", "--quiet", first.Root, "main")
		git(t, second, "reset", "--quiet", "--hard", "FETCH_HEAD")
	}
	git(t, second, "init", "--quiet", "--initial-branch=main")
	pull()

	text, err := os.ReadFile(first.StackFile("demo"))
	if err != nil {
		t.Fatal(err)
	}
	write(t, first.StackFile("demo"), strings.Replace(string(text), "604800000", "2592000000", 1))
	git(t, first, "commit", "--quiet", "--all", "--message=Keep orders for 30 days")
	up(first)

	const lowered = "topics[orders].config.retention.ms would change from 2592000000 to 604800000 by Test"
	expect("in the checkout that applied the change", first, "")
	expect("before git pull", second, lowered)
	if _, err := open(second).Refresh(t.Context(), nil); err != nil {
		t.Fatal(err)
	}
	expect("after a refresh from the outdated checkout", second, lowered)
	pull()
	expect("after git pull", second, "")
}

// The stack's directory is accessed only through the Pulumi CLI, like a bucket.
func TestReverts_ComparesSecretsOfRemoteBackend_WithPulumi(t *testing.T) {
	p := newProjectWithoutKeys(t)
	s, _ := newStack(t, p, declare)
	if _, err := s.Up(t.Context(), nil); err != nil { // creates the stack
		t.Fatal(err)
	}
	remote := s.With()
	remote.Store = statestore.At(statestore.Stack{
		Name: "demo", Project: "weir", URL: p.BackendURL("demo"), Dir: t.TempDir(), Remote: true, CLI: userCLI(t, p), Runs: p.Runs("demo"), Notify: func(string) {},
	})
	if err := remote.Store.Fetch(t.Context()); err != nil {
		t.Fatal(err)
	}
	git(t, p, "init", "--quiet")
	for _, password := range []string{"the first", "the second"} {
		if err := s.SetSecret(t.Context(), "sudoPassword", password); err != nil {
			t.Fatal(err)
		}
		git(t, p, "add", p.StackFile("demo"))
		git(t, p, "commit", "--quiet", "--message=Change the password")
		if _, err := remote.Up(t.Context(), nil); err != nil {
			t.Fatal(err)
		}
	}
	if reverts, err := remote.Reverts(t.Context()); len(reverts) > 0 || err != nil {
		t.Errorf("in a current checkout: got %v, %v; want no reverts", reverts, err)
	}
	git(t, p, "checkout", "--quiet", "--force", "HEAD~")
	if reverts, err := remote.Reverts(t.Context()); len(reverts) != 1 || !strings.Contains(reverts[0].Change, "sudoPassword would revert") {
		t.Errorf("in an outdated checkout: got %v, %v; want the password", reverts, err)
	}
}
