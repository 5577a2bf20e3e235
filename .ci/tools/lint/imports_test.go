// Package lint pins the linter versions, and tests that the import rules and the negative assertions of other tests
// can still fail. A rule that matches nothing looks the same as a rule that is never broken. It also tests that a
// Makefile target runs every end-to-end and soak test.
package lint

import (
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"testing"
)

func TestImportRules_RejectViolations(t *testing.T) {
	tool := filepath.Join(t.TempDir(), "imports")
	build := exec.Command("go", "build", "-o", tool, "./imports")
	if out, err := build.CombinedOutput(); err != nil {
		t.Fatalf("build imports: %v\n%s", err, out)
	}
	for _, c := range []struct {
		name, file, imports string
		allowed             bool
	}{
		{"provision may not import infra", "provision/a/a.go", "weir/infra/b", false},
		{"provision may not import Pulumi", "provision/a/a.go", "github.com/pulumi/b", false},
		{"provision may not import testenv, not even in tests", "provision/a/a_test.go", "weir/testenv", false},
		{"jobs may not import provision", "jobs/a/a.go", "weir/provision/b", false},
		{"jobs may import the shared transport", "jobs/a/a.go", "weir/provision/kafka/client/rawrequest", true},
		{"jobs may not import packages below the transport", "jobs/a/a.go", "weir/provision/kafka/client/rawrequest/b", false},
		{"provision may import the transport", "provision/a/a.go", "weir/provision/kafka/client/rawrequest", true},
		{"the transport may not import the rest of provision", "provision/kafka/client/rawrequest/a.go", "weir/provision/b", false},
		{"the transport may not import jobs", "provision/kafka/client/rawrequest/a.go", "weir/jobs/b", false},
		{"testenv imports no other part", "testenv/a.go", "weir/provision/b", false},
		{"end-to-end tests may import anything", "testenv/a_test.go", "weir/provision/b", true},
		{"an adapter may not import the update", "infra/provider/internal/adapter/diff.go", "weir/infra/provider/internal/update", false},
		{"the update may import an adapter", "infra/provider/internal/update/claims.go", "weir/infra/provider/internal/adapter", true},
		{"the update may not import resources", "infra/provider/internal/update/claims.go", "weir/infra/provider/internal/lifecycle", false},
		{"the resource Machine may import testenv", "infra/provider/container.go", "weir/testenv", true},
		{"other resources may not", "infra/provider/kafka.go", "weir/testenv", false},
		{"container control may import testenv", "infra/stack/containers/a.go", "weir/testenv", true},
		{"the program may not", "infra/stack/program.go", "weir/testenv", false},
		{"a component may not import the catalog", "infra/stack/component/a/a.go", "weir/infra/stack/catalog", false},
		{"the parser may import the descriptor types", "infra/stack/parse/a.go", "weir/infra/stack/component", true},
		{"the parser may not import a component", "infra/stack/parse/a.go", "weir/infra/stack/component/b", false},
		{"infra may not import ops", "infra/a/a.go", "weir/ops/b", false},
		{"infra may import provision", "infra/a/a.go", "weir/provision/b", true},
		{"ops may import provision", "ops/a.go", "weir/provision/b", true},
		{"ops may not import the provider", "ops/a.go", "weir/infra/provider", false},
		{"ops may not import testenv", "ops/a/a.go", "weir/testenv", false},
		{"a check may not import app", "ops/internal/inspect/verify/a.go", "weir/ops/internal/app", false},
		{"a check may not import the engine", "ops/internal/inspect/status/a.go", "weir/ops/internal/drive", false},
		{"a check may parse the state", "ops/internal/inspect/status/a.go", "weir/ops/internal/drive/state", true},
		{"a component's checks may not import app", "ops/internal/components/a/a.go", "weir/ops/internal/app", false},
		{"a component's commands may import app", "ops/internal/components/a/acmd/a.go", "weir/ops/internal/app", true},
	} {
		t.Run(c.name, func(t *testing.T) {
			out, err := depguard(t, tool, c.file, c.imports)
			if denied := strings.Contains(out, "is not allowed from list"); denied == c.allowed || denied != (err != nil) {
				t.Errorf("%s imports %s: denied %v, want %v\n%s(error %v)", c.file, c.imports, denied, !c.allowed, out, err)
			}
		})
	}
}

// The import rules cover only direct imports.
func TestRace_DoesNotCompilePulumi(t *testing.T) {
	list := exec.Command("make", "-s", "-C", "../../..", "--eval", "race-deps: ; go list -deps -test $(RACE)", "race-deps")
	out, err := list.CombinedOutput()
	if err != nil {
		t.Fatalf("list the dependencies: %v\n%s", err, out)
	}
	for name, want := range map[string]bool{
		"weir/ops/internal/inspect/verify":          true,
		"github.com/pulumi/pulumi/sdk/v3/go/pulumi": false,
		"github.com/pulumi/pulumi/pkg/v3/engine":    false,
	} {
		if got := slices.Contains(strings.Fields(string(out)), name); got != want {
			t.Errorf("make race compiles %s: got %t, want %t", name, got, want)
		}
	}
}

// depguard runs the linter with weir's rules on a temporary module that contains a single import.
func depguard(t *testing.T, tool, file, imports string) (string, error) {
	t.Helper()
	here, err := os.Getwd()
	if err != nil {
		t.Fatal(err)
	}
	rules, err := os.ReadFile(filepath.Join(here, "../../../.depguard.yaml"))
	if err != nil {
		t.Fatal(err)
	}
	root := filepath.Join(t.TempDir(), "jobs [ops]", "weir") // the checkout path may contain glob characters and package names
	imported := strings.TrimPrefix(imports, "weir/")
	mod := "module weir\n\ngo 1.26.0\n"
	if imported == imports { // third-party import; give it its own module
		mod += "\nrequire " + imports + " v0.0.0\nreplace " + imports + " => ./" + imports + "\n"
		write(t, filepath.Join(root, imported, "go.mod"), "module "+imports+"\n")
	}
	write(t, filepath.Join(root, "go.mod"), mod)
	write(t, filepath.Join(root, ".depguard.yaml"), string(rules))
	write(t, filepath.Join(root, file), "package a\n\nimport _ \""+imports+"\"\n")
	write(t, filepath.Join(root, imported, "it.go"), "package it\n")
	cmd := exec.Command(tool, "./"+filepath.Dir(file))
	cmd.Dir = root
	out, err := cmd.CombinedOutput()
	return string(out), err
}

func write(t *testing.T, path, text string) {
	t.Helper()
	if err := os.MkdirAll(filepath.Dir(path), 0o755); err != nil {
		t.Fatal(err)
	}
	if err := os.WriteFile(path, []byte(text), 0o644); err != nil {
		t.Fatal(err)
	}
}
