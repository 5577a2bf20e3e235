package drive_test

import (
	"encoding/json"
	"os"
	"strings"
	"testing"
	"time"

	"github.com/pulumi/pulumi/sdk/v3/go/auto/events"
	"github.com/pulumi/pulumi/sdk/v3/go/common/apitype"

	"weir/ops/internal/drive"
	"weir/ops/internal/drive/cli"
	"weir/testenv/child"
)

// userCLI returns the Pulumi CLI as configured for a user who works on the same stack directly.
func userCLI(t *testing.T, p drive.Project) *cli.CLI {
	t.Helper()
	t.Setenv("PATH", strings.TrimSuffix(child.Program(t, "pulumi"), "/pulumi")+":"+os.Getenv("PATH"))
	return &cli.CLI{
		Dir: p.Root, Grace: time.Minute, Notify: func(string) {},
		Variables: append(p.Shared("demo"), drive.Variable{Name: "PULUMI_HOME", Value: t.TempDir()}, drive.Variable{Name: "PULUMI_SKIP_UPDATE_CHECK", Value: "true"}),
	}
}

// ops and the pulumi CLI must be able to operate on the same state.
func TestState_Interoperates_WithPulumi(t *testing.T) {
	p := newProjectWithoutKeys(t)
	pulumi := userCLI(t, p)
	s, _ := newStack(t, p, declare)
	for range 2 {
		if _, err := s.Up(t.Context(), nil); err != nil {
			t.Fatal(err)
		}
		changed := false
		for _, dry := range []bool{true, false} {
			err := pulumi.Operate(t.Context(), "demo", declare, apitype.UpdateUpdate, dry, func(e events.EngineEvent) {
				changed = changed || drive.ToChange(e)
			})
			if err != nil || changed {
				t.Fatalf("pulumi after ops: changed %t, error %v", changed, err)
			}
		}
		if changes, err := s.Plan(t.Context(), nil); err != nil || changes.Any() {
			t.Errorf("ops after pulumi: got %v, %v, want no change", changes, err)
		}
	}
	text, err := pulumi.Output(t.Context(), "stack", "history", "--stack", "demo", "--json")
	var history []struct{ Kind, Result string }
	if err != nil || json.Unmarshal([]byte(text), &history) != nil || len(history) != 4 || history[1].Kind != "update" || history[1].Result != "succeeded" {
		t.Errorf("the history is %s, %v, want 4 updates", text, err)
	}
	if text, err := pulumi.Output(t.Context(), "stack", "output", "cluster", "--show-secrets", "--stack", "demo"); err != nil || !strings.Contains(text, "demo") {
		t.Errorf("the output is %s, %v", text, err)
	}
	if err := s.SetSecret(t.Context(), "sudoPassword", "a b"); err != nil {
		t.Fatal(err)
	}
	if text, err := pulumi.Output(t.Context(), "config", "get", "weir:sudoPassword", "--stack", "demo"); err != nil || strings.TrimSpace(text) != "a b" {
		t.Errorf("the secret is %q, %v", text, err)
	}
	if _, err := pulumi.Output(t.Context(), "config", "set", "--secret", "weir:sshPassword", "c", "--stack", "demo"); err != nil {
		t.Fatal(err)
	}
	if got, err := s.Secrets(t.Context()); err != nil || got["sshPassword"] != "c" || got["sudoPassword"] != "a b" {
		t.Errorf("Secrets() = %v, %v", got, err)
	}
}
