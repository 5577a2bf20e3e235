package up

import (
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"weir/ops/internal/app"
	"weir/ops/internal/app/apptest"
	"weir/ops/internal/drive"
	"weir/provision/preflight"
)

// labState is the state of a cluster with machines a and b.
const labState = `{"version": 3, "checkpoint": {"latest": {"resources": [
  {"type": "pulumi:pulumi:Stack", "outputs": {"cluster": "{\"machines\": [{\"name\": \"a\"}, {\"name\": \"b\"}]}"}},
  {"type": "weir:index:Host", "inputs": {"machine": "a"}},
  {"type": "weir:index:Host", "inputs": {"machine": "b"}}]}}}`

// lab creates a project with the given state and a stack named lab that lists machines a to d, and returns its
// commands.
func lab(t *testing.T, state, more string) (commands, *strings.Builder) {
	t.Helper()
	dir := t.TempDir()
	t.Setenv("WEIR_ROOT", dir)
	for file, text := range map[string]string{
		"bin/pulumi":  "#!/bin/sh\necho '{}'\n",
		"Pulumi.yaml": "name: weir\nruntime: go\n",
		"Pulumi.lab.yaml": "config:\n  weir:cluster:\n    machines: [{name: a, address: 10.0.0.1}, {name: b, address: 10.0.0.2}, {name: c, address: 10.0.0.3}, {name: d, address: 10.0.0.4}]\n" +
			"    ssh: {agent: true, insecureIgnoreHostKey: true}\n" + more,
		".weir/state/.pulumi/stacks/weir/lab.json": state,
	} {
		path := filepath.Join(dir, file)
		if err := os.MkdirAll(filepath.Dir(path), 0o755); err != nil {
			t.Fatal(err)
		}
		if err := os.WriteFile(path, []byte(text), 0o755); err != nil {
			t.Fatal(err)
		}
	}
	a, stderr := apptest.WithInput(t, "")
	a.Stack = "lab"
	return commands{a}, stderr
}

func TestHintWithout_OnlyIfRemainingConfigIsValid(t *testing.T) {
	unfit := preflight.Report{Checks: []preflight.Result{{Findings: []preflight.Finding{{Machine: "d", Severity: preflight.Refuse}}}}}
	for _, c := range []struct {
		name, more string
		without    []string
		want       string
	}{
		{"valid config", "    kafka: {mode: kraft}\n", nil, "--without d`\n"},
		{"another machine is already excluded", "    kafka: {mode: kraft}\n", []string{"c"}, "--without c,d`\n"},
		{"workers would move", "    kafka: {mode: kraft}\n    spark: {workers: [d]}\n", nil, ""},
	} {
		t.Run(c.name, func(t *testing.T) {
			a, stderr := lab(t, labState, c.more)
			a.ExcludedMachines = c.without
			s, err := drive.New(drive.Project{Root: os.Getenv("WEIR_ROOT")}, "lab", nil, func(string) {})
			if err != nil {
				t.Fatal(err)
			}
			a.hintWithout(&app.OpenedStack{Stack: s}, unfit)
			if got := stderr.String(); !strings.HasSuffix(got, c.want) || c.want == "" && got != "" {
				t.Errorf("got %q, want a hint that ends with %q", got, c.want)
			}
		})
	}
}

func TestOpen_WithoutRejectsProvisionedMachines(t *testing.T) {
	const begun = `{"version": 3, "checkpoint": {"stack": "organization/weir/lab", "latest": {"resources": [{"type": "pulumi:pulumi:Stack"}%s]}}}`
	for _, c := range []struct{ name, state, want string }{
		{"after setting a secret", fmt.Sprintf(begun, ""), ""},
		{"d is not provisioned", fmt.Sprintf(begun, `, {"type": "weir:index:Host", "inputs": {"machine": "a"}}`), ""},
		{"d is provisioned", fmt.Sprintf(begun, `, {"type": "weir:index:Host", "inputs": {"machine": "d"}}`), "part of the cluster"},
	} {
		t.Run(c.name, func(t *testing.T) {
			a, _ := lab(t, c.state, "    kafka: {mode: kraft}\n")
			a.ExcludedMachines = []string{"d"}
			s, err := a.open(t.Context())
			if c.want == "" && (err != nil || len(s.Config.Machines) != 3) || c.want != "" && (err == nil || !strings.Contains(err.Error(), c.want)) {
				t.Errorf("got %v, want an error that says %q", err, c.want)
			}
		})
	}
}
