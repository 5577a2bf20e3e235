package drive_test

import (
	"crypto/sha1"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"testing"

	"weir/ops/internal/drive"
	"weir/testenv/child"
)

func TestSelected_FollowsStackSelect_WithPulumi(t *testing.T) {
	p, home := newProjectWithoutKeys(t), t.TempDir()
	if err := p.Prepare(); err != nil {
		t.Fatal(err)
	}
	runPulumi := func(args ...string) {
		t.Helper()
		cmd := exec.Command(child.Program(t, "pulumi"), args...)
		cmd.Dir = p.Root
		cmd.Env = append(os.Environ(), "PWD="+p.Root, "PULUMI_HOME="+home, "PULUMI_SKIP_UPDATE_CHECK=true", "PULUMI_STACK=")
		for _, v := range p.Shared("demo") {
			cmd.Env = append(cmd.Env, v.Name+"="+v.Value)
		}
		if out, err := cmd.CombinedOutput(); err != nil {
			t.Fatalf("pulumi %v: %v\n%s", args, err, out)
		}
	}
	want := func(name string) {
		t.Helper()
		if got := p.Selected(home); got != name {
			t.Errorf("selected: got %q, want %q", got, name)
		}
	}
	want("")
	runPulumi("stack", "init", "other", "--no-select")
	runPulumi("stack", "init", "demo")
	want("demo")
	runPulumi("stack", "select", "other")
	want("other")
	if got := (drive.Project{Root: t.TempDir()}).Selected(home); got != "" {
		t.Errorf("another project: got %q, want none", got)
	}
	runPulumi("stack", "unselect")
	want("")
}

func TestSelected_IgnoresUnrelatedSelections(t *testing.T) {
	p, home := drive.Project{Root: "/project"}, t.TempDir()
	file := filepath.Join(home, "workspaces", fmt.Sprintf("weir-%x-workspace.json", sha1.Sum([]byte("/project/Pulumi.yaml"))))
	for _, c := range []struct{ name, text, want string }{
		{"older CLI", `{"stack": "organization/weir/prod"}`, "prod"},
		{"another backend", `{"stacks": {"https://api.example": "organization/weir/prod"}}`, ""},
		{"another project", `{"stacks": {"file:///project/.weir/state": "organization/other/prod"}}`, ""},
		{"path traversal", `{"stacks": {"file:///project/.weir/state": "organization/weir/../prod"}}`, ""},
		{"truncated file", `{"stacks": {"file:///pro`, ""},
	} {
		write(t, file, c.text)
		if got := p.Selected(home); got != c.want {
			t.Errorf("%s: got %q, want %q", c.name, got, c.want)
		}
	}
}

func TestBackendURL_FollowsLoginOnlyForStacksInIt(t *testing.T) {
	root, home, states := t.TempDir(), t.TempDir(), t.TempDir()
	t.Setenv("PULUMI_HOME", home)
	t.Setenv("PULUMI_CREDENTIALS_PATH", "")
	t.Setenv("PULUMI_BACKEND_URL", "")
	write(t, filepath.Join(root, "Pulumi.yaml"), "name: shop\nruntime: yaml\n")
	write(t, filepath.Join(home, "credentials.json"), fmt.Sprintf(`{"current": %q}`, "file://"+states))
	for _, file := range []string{states + "/.pulumi/stacks/shop/there.json", states + "/.pulumi/stacks/shop/both.json", root + "/.weir/state/.pulumi/stacks/shop/both.json"} {
		write(t, file, "{}")
	}
	p, err := drive.Find(root)
	if err != nil {
		t.Fatal(err)
	}
	for stack, dir := range map[string]string{"there": states, "both": root + "/.weir/state", "new": root + "/.weir/state"} {
		if got := p.BackendURL(stack); got != "file://"+dir {
			t.Errorf("stack %s: got %s, want %s", stack, got, dir)
		}
	}
}
