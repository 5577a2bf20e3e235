//go:build soak

package e2e

import (
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"sync"
	"testing"

	"weir/testenv"
)

func TestManual_GoExampleRuns_Soak(t *testing.T) {
	const stack = "e2e-ours"
	s := inProject(t, stack, map[string]string{
		"main.go":                   fromManual(t, "## Go programs")[0],
		"Pulumi.yaml":               "name: ours\nruntime: go\nplugins: {providers: [{name: weir, path: /usr/lib/weir}]}\n",
		"Pulumi." + stack + ".yaml": repairedStackFile(),
	})
	s.shell(t, 0, "go mod init ours && go mod edit -require weir@v0.0.0 -replace weir="+repositoryOf(t)+" && go mod tidy")
	s.shell(t, 0, "pulumi stack init "+stack)
	wantAll(t, s.shell(t, 0, "pulumi up --yes").stdout, "team", "orders")
	wantAll(t, s.mustOps(t, 0, "status").stdout, "k-1")
	for _, command := range []string{"preview", "up", "down"} {
		refused := s.mustOps(t, 1, command)
		wantAll(t, refused.stderr, "items from another Pulumi program", "output team", "no changes were made")
	}
	wantRepairable(t, s)
	s.shell(t, 0, "pulumi up --yes --expect-no-changes")
	s.shell(t, 0, "pulumi destroy --yes")
}

// yamlHost builds Pulumi's YAML language host, which is normally bundled with Pulumi releases, and returns its
// directory.
var yamlHost = sync.OnceValues(func() (string, error) {
	dir := filepath.Join(shared.dir, "yamlhost")
	c := exec.Command("go", "install", "github.com/pulumi/pulumi-yaml/cmd/pulumi-language-yaml@v1.36.0")
	c.Dir, c.Env = shared.dir, append(os.Environ(), "GOBIN="+dir)
	if out, err := c.CombinedOutput(); err != nil {
		return "", fmt.Errorf("build the YAML language host: %w\n%s", err, out)
	}
	return dir, nil
})

// withYAMLHost returns a shell in which the Pulumi CLI can run YAML programs.
func withYAMLHost(t *testing.T, s project) project {
	t.Helper()
	if _, err := exec.LookPath("pulumi-language-yaml"); err == nil {
		return s
	}
	dir, err := yamlHost()
	if err != nil {
		t.Fatal(err)
	}
	t.Setenv("PATH", dir+string(os.PathListSeparator)+os.Getenv("PATH"))
	return s
}

func TestManual_YAMLExampleRuns_Soak(t *testing.T) {
	const stack = "lab"
	s := inProject(t, stack, map[string]string{"Pulumi.yaml": fromManual(t, "## YAML programs")[0], "Pulumi.lab.yaml": "config: {}\n"})
	s = withYAMLHost(t, s)
	s.shell(t, 0, "pulumi stack init "+stack)
	s.shell(t, 0, "pulumi up --yes")
	wantAll(t, on(t, testenv.Machine{Stack: stack, Name: "one"}, "cat /etc/weir/kafka/server.properties"), "log.retention.hours=24")
	wantAll(t, s.mustOps(t, 0, "status").stdout, "4.4.0")
	wantAll(t, s.mustOps(t, 0, "verify", "--exit-when-healthy").stdout, "is healthy")
	s.shell(t, 0, "pulumi up --yes --expect-no-changes")
	s.shell(t, 0, "pulumi destroy --yes")
}
