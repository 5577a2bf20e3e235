package drive_test

import (
	"os"
	"os/exec"
	"strings"
	"testing"

	"weir/ops/internal/drive"
)

func TestReverts_SharedState(t *testing.T) {
	git := func(p drive.Project, args ...string) {
		t.Helper()
		cmd := exec.Command("git", append([]string{"-c", "user.name=Test", "-c", "user.email=test@example.org"}, args...)...)
		cmd.Dir = p.Root
		if out, err := cmd.CombinedOutput(); err != nil {
			t.Fatalf("git %v: %v\n%s", args, err, out)
		}
	}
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
	write(t, first.StackFile("demo"), "config:\n  weir:cluster: {name: demo, topics: [{name: orders, config: {retention.ms: 604800000}}]}\n")
	git(first, "init", "--quiet", "--initial-branch=main")
	up(first)
	git(first, "add", "Pulumi.yaml", "Pulumi.demo.yaml")
	git(first, "commit", "--quiet", "--message=Create the stack")

	second := clone(t, first)
	pull := func() {
		git(second, "fetch", "--quiet", first.Root, "main")
		git(second, "reset", "--quiet", "--hard", "FETCH_HEAD")
	}
	git(second, "init", "--quiet", "--initial-branch=main")
	pull()

	text, err := os.ReadFile(first.StackFile("demo"))
	if err != nil {
		t.Fatal(err)
	}
	write(t, first.StackFile("demo"), strings.Replace(string(text), "604800000", "2592000000", 1))
	git(first, "commit", "--quiet", "--all", "--message=Keep orders for 30 days")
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
