//go:build soak

package e2e

import (
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strings"
	"testing"

	"weir/testenv"
)

// fromManual returns the first code block in the given language from a page of the manual.
func fromManual(t *testing.T, page, language string) string {
	t.Helper()
	text, err := os.ReadFile(filepath.Join(repositoryOf(t), "docs", page))
	if err != nil {
		t.Fatal(err)
	}
	found := regexp.MustCompile("(?s)```" + language + "\n(.*?)```").FindSubmatch(text)
	if found == nil {
		t.Fatalf("%s has no program in %s", page, language)
	}
	return string(found[1])
}

// inProject creates a standalone Pulumi project with the given files and returns a shell in it.
func inProject(t *testing.T, stack string, files map[string]string) shell {
	t.Helper()
	p, err := newProject(t.TempDir())
	if err != nil {
		t.Fatal(err)
	}
	for name, text := range files {
		text = strings.ReplaceAll(text, "../weir", repositoryOf(t))
		if err := os.WriteFile(filepath.Join(p.dir, name), []byte(text), 0o600); err != nil {
			t.Fatal(err)
		}
	}
	dir, err := languageHost()
	if err != nil {
		t.Fatal(err)
	}
	sweep := func() {
		if _, err := testenv.Sweep(cleanupContext(t), stack); err != nil {
			t.Error(err)
		}
	}
	sweep() // clean up after a killed run
	t.Cleanup(sweep)
	return shell{p, stack, dir + string(os.PathListSeparator) + os.Getenv("PATH")}
}

func TestManual_GoExampleRuns_Soak(t *testing.T) {
	const stack = "e2e-ours"
	s := inProject(t, stack, map[string]string{
		"main.go":                   fromManual(t, "pulumi.md", "go"),
		"Pulumi.yaml":               "name: ours\nruntime: go\nplugins: {providers: [{name: weir, path: ../weir/bin}]}\n",
		"Pulumi." + stack + ".yaml": strings.ReplaceAll(pulumiCLIConfig, "172.30.80", "172.30.91"),
	})
	s.must(t, 0, "go mod init ours && go mod edit -require weir@v0.0.0 -replace weir="+repositoryOf(t)+" && go mod tidy")
	s.must(t, 0, "pulumi stack init "+stack)
	wantAll(t, s.must(t, 0, "pulumi up --yes").stdout, "team", "orders")
	wantAll(t, s.p.mustOps(t, 0, "status", "--stack", stack).stdout, "typed-1")
	for _, command := range []string{"preview", "up", "down"} {
		refused := s.p.mustOps(t, 1, command, "--stack", stack)
		wantAll(t, refused.stderr, "items from another Pulumi program", "output team", "no changes were made")
	}
	s.must(t, 0, "pulumi up --yes --expect-no-changes")
	s.must(t, 0, "pulumi destroy --yes")
}

// yamlHost is Pulumi's YAML language host, which is normally bundled with Pulumi releases.
const yamlHost = "github.com/pulumi/pulumi-yaml/cmd/pulumi-language-yaml@v1.36.0"

func TestManual_YAMLExampleRuns_Soak(t *testing.T) {
	const stack = "lab"
	s := inProject(t, stack, map[string]string{"Pulumi.yaml": fromManual(t, "pulumi.md", "yaml"), "Pulumi.lab.yaml": "config: {}\n"})
	if _, err := exec.LookPath("pulumi-language-yaml"); err != nil {
		dir := t.TempDir()
		c := exec.Command("go", "install", yamlHost)
		c.Dir, c.Env = dir, append(os.Environ(), "GOBIN="+dir)
		if out, err := c.CombinedOutput(); err != nil {
			t.Fatalf("%v\n%s", err, out)
		}
		s.path = dir + string(os.PathListSeparator) + s.path
	}
	s.must(t, 0, "pulumi stack init "+stack)
	s.must(t, 0, "pulumi up --yes")
	wantAll(t, on(t, testenv.Machine{Stack: stack, Name: "one"}, "cat /etc/weir/kafka/server.properties"), "log.retention.hours=24")
	wantAll(t, s.p.mustOps(t, 0, "status", "--stack", stack).stdout, "4.4.0")
	wantAll(t, s.p.mustOps(t, 0, "verify", "--exit-when-healthy", "--stack", stack).stdout, "is healthy")
	s.must(t, 0, "pulumi up --yes --expect-no-changes")
	s.must(t, 0, "pulumi destroy --yes")
}
