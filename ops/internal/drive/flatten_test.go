package drive_test

import (
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/pulumi/pulumi/sdk/v3/go/common/apitype"
	"github.com/pulumi/pulumi/sdk/v3/go/pulumi"

	"weir/ops/internal/drive"
)

// includingStack returns a stack with a secret and an included file. Its program fails unless it receives both.
func includingStack(t *testing.T) (*drive.Stack, pulumi.RunFunc) {
	p := newProject(t)
	write(t, p.StackFile("demo"), sharedSaltLine(t)+"config:\n  weir:cluster: {name: demo, include: [teams/shop.yaml]}\n")
	write(t, filepath.Join(p.Root, "teams", "shop.yaml"), "topics: [{name: orders}]\n")
	program := func(ctx *pulumi.Context) error {
		cluster, _ := ctx.GetConfig("weir:cluster")
		if secret, _ := ctx.GetConfig("weir:sudoPassword"); secret != "a b" || !strings.Contains(cluster, "orders") {
			t.Errorf("the program received %s and the secret %q", cluster, secret)
		}
		return declare(ctx)
	}
	s, _ := newStack(t, p, program)
	if err := s.SetSecret(t.Context(), "sudoPassword", "a b"); err != nil {
		t.Fatal(err)
	}
	return s, program
}

func wantIncludedInHistory(t *testing.T, s *drive.Stack) {
	t.Helper()
	if text, _, err := s.LastFile(t.Context()); err != nil || !strings.Contains(string(text), "orders") || strings.Contains(string(text), "include") {
		t.Errorf("the restored stack file is %s, %v; want it to contain the included topic", text, err)
	}
	if text, err := os.ReadFile(s.Project.StackFile("demo")); err != nil || strings.Contains(string(text), "orders") {
		t.Errorf("the stack file is now %s, %v", text, err)
	}
}

func TestUp_RecordsIncludedFiles(t *testing.T) {
	s, _ := includingStack(t)
	if _, err := s.Up(t.Context(), nil); err != nil {
		t.Fatal(err)
	}
	wantIncludedInHistory(t, s)
	if err := os.RemoveAll(filepath.Join(s.Project.Root, "teams")); err != nil {
		t.Fatal(err)
	}
	if _, err := s.Up(t.Context(), nil); err == nil || !strings.Contains(err.Error(), "teams/shop.yaml does not exist") {
		t.Errorf("without the included file: got %v", err)
	}
	if _, err := s.Destroy(t.Context(), nil); err != nil {
		t.Errorf("removing the stack without the included file: %v", err)
	}
}

func TestUp_RecordsIncludedFiles_WithPulumi(t *testing.T) {
	s, program := includingStack(t)
	if _, err := s.Plan(t.Context(), nil); err != nil { // creates the stack
		t.Fatal(err)
	}
	file, remove, err := drive.ConfigFileOfUp(s)
	if err != nil {
		t.Fatal(err)
	}
	defer remove()
	cli := userCLI(t, s.Project)
	cli.ConfigFile = file
	for _, dry := range []bool{true, false} {
		if err := cli.Operate(t.Context(), "demo", program, apitype.UpdateUpdate, dry, func(drive.Event) {}); err != nil {
			t.Fatal(err)
		}
	}
	wantIncludedInHistory(t, s)
}
