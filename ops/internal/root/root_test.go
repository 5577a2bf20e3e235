package root

import (
	"errors"
	"io"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/spf13/cobra"

	"weir/ops/internal/app"
	"weir/ops/internal/ui"
)

// singleStackProject creates a project with one stack, prod.
func singleStackProject(t *testing.T) {
	t.Helper()
	dir := t.TempDir()
	for _, file := range []string{"Pulumi.yaml", "Pulumi.prod.yaml"} {
		if err := os.WriteFile(filepath.Join(dir, file), nil, 0o644); err != nil {
			t.Fatal(err)
		}
	}
	t.Setenv("WEIR_ROOT", dir)
	t.Setenv("HOME", dir)
	t.Setenv("PULUMI_HOME", "")
	t.Setenv("PULUMI_STACK", "")
}

// The exceptions are commands that create a stack, which default to the local stack.
func TestResolveStack_DefaultsToOnlyStack(t *testing.T) {
	singleStackProject(t)
	var visit func(*cobra.Command)
	visit = func(c *cobra.Command) {
		for _, sub := range c.Commands() {
			visit(sub)
		}
		want := "prod"
		if slices.Contains([]string{"ops init", "ops adopt", "ops stack recover"}, c.CommandPath()) {
			want = "local"
		}
		a := &app.App{Console: &ui.Console{Out: io.Discard, Err: io.Discard}}
		found, _, err := New(a).Find(strings.Fields(c.CommandPath())[1:])
		if err != nil {
			t.Fatal(err)
		}
		if err := resolveStack(a, found); a.Stack != want || err != nil {
			t.Errorf("%s is about %s, %v, want %s", c.CommandPath(), a.Stack, err, want)
		}
	}
	visit(New(&app.App{Console: &ui.Console{}}))
}

// Scripts written before the project had other stacks expect the local stack.
func TestResolveStack_YesFlagDefaultsToLocalInCheckout(t *testing.T) {
	singleStackProject(t)
	for cmdline, want := range map[string]string{
		"status": "prod", "preview": "prod", "up": "prod", "down": "prod", "topic delete clicks --yes": "prod",
		"up --yes": "local", "down -y": "local", "down --yes-delete-data": "local", "init": "local", "stack recover": "local",
		"up --yes --stack prod": "prod", "down --yes -s other": "other",
	} {
		a := &app.App{Console: &ui.Console{Out: io.Discard, Err: io.Discard}}
		c, args, err := New(a).Find(strings.Fields(cmdline))
		if err == nil {
			err = c.ParseFlags(args)
		}
		if err != nil {
			t.Fatal(err)
		}
		if err := resolveStack(a, c); a.Stack != want || err != nil {
			t.Errorf("ops %s is about %s, %v, want %s", cmdline, a.Stack, err, want)
		}
	}
}

// No command may change or remove a stack that the project does not have.
func TestResolveStack_RejectsAmbiguousStack(t *testing.T) {
	for _, c := range []struct {
		project string
		stacks  []string
		cmdline string
		want    string // "" if the command must be rejected
	}{
		{"ours", []string{"prod", "test"}, "down --yes", ""},
		{"ours", []string{"prod", "test"}, "down", ""},
		{"ours", []string{"prod", "test"}, "up --yes", ""},
		{"ours", []string{"prod", "test"}, "secret set sudoPassword", ""},
		{"ours", []string{"prod", "test"}, "down --yes --stack test", "test"},
		{"ours", []string{"prod", "local"}, "down --yes", "local"},
		{"ours", []string{"prod"}, "down --yes", "prod"},
		{"ours", nil, "down --yes", "local"},
		{"weir", []string{"prod", "test"}, "up", ""},
		{"weir", []string{"prod", "test"}, "up --yes", "local"}, // for scripts that predate the other stacks
		{"ours", []string{"prod", "test"}, "init", "local"},
	} {
		singleStackProject(t)
		dir := os.Getenv("WEIR_ROOT")
		if err := errors.Join(os.Remove(filepath.Join(dir, "Pulumi.prod.yaml")), os.WriteFile(filepath.Join(dir, "Pulumi.yaml"), []byte("name: "+c.project+"\n"), 0o644)); err != nil {
			t.Fatal(err)
		}
		for _, stack := range c.stacks {
			if err := os.WriteFile(filepath.Join(dir, "Pulumi."+stack+".yaml"), nil, 0o644); err != nil {
				t.Fatal(err)
			}
		}
		a := &app.App{Console: &ui.Console{Out: io.Discard, Err: io.Discard}}
		found, args, err := New(a).Find(strings.Fields(c.cmdline))
		if err == nil {
			err = found.ParseFlags(args)
		}
		if err != nil {
			t.Fatal(err)
		}
		err = resolveStack(a, found)
		if c.want == "" && (err == nil || !strings.Contains(err.Error(), "prod, test\nhint: select one with --stack")) || c.want != "" && (err != nil || a.Stack != c.want) {
			t.Errorf("project %s with %q: ops %s is about %s, %v; want %q", c.project, c.stacks, c.cmdline, a.Stack, err, c.want)
		}
	}
}

func TestCommandFirst(t *testing.T) {
	for _, c := range []struct{ args, command, want string }{
		{"up --yes", "up", "up --yes"},
		{"--stack prod up --yes", "up", "up --stack prod --yes"},
		{"-s up up", "up", "up -s up"},
		{"migrate -s prod rollback", "migrate rollback", "migrate rollback -s prod"},
		{"-s prod topic ls", "topic list", "-s prod topic ls"},
	} {
		if got := strings.Join(commandFirst(strings.Fields(c.args), strings.Fields(c.command)), " "); got != c.want {
			t.Errorf("%s: got %q, want %q", c.args, got, c.want)
		}
	}
}
