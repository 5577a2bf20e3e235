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
	p, home := newProject(t), t.TempDir()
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
