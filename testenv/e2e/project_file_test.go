package e2e

import (
	"errors"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"go.yaml.in/yaml/v3"
)

// filePath returns the path of the stack file.
func (p project) filePath() string { return filepath.Join(p.dir, "Pulumi."+p.stack+".yaml") }

// file returns the text of the stack file.
func (p project) file(t *testing.T) string {
	t.Helper()
	text, err := os.ReadFile(p.filePath())
	if err != nil {
		t.Fatal(err)
	}
	return string(text)
}

// setFile writes the stack file.
func (p project) setFile(t *testing.T, text string) {
	t.Helper()
	if err := p.writeFile(text); err != nil {
		t.Fatal(err)
	}
}

func (p project) writeFile(text string) error {
	if p.stack == "" {
		return errors.New("the project has no stack; pass its name to newProject")
	}
	return os.WriteFile(p.filePath(), []byte(text), 0o644)
}

// editFile replaces the first occurrence of from in the stack file, which must contain it.
func (p project) editFile(t *testing.T, from, to string) {
	t.Helper()
	text := p.file(t)
	if !strings.Contains(text, from) {
		t.Fatalf("got this stack file, want it to contain %q:\n%s", from, text)
	}
	p.setFile(t, strings.Replace(text, from, to, 1))
}

// editCluster parses the stack file, applies change to the cluster and its kafka section, and writes the file again.
func (p project) editCluster(t *testing.T, change func(cluster, kafka section)) {
	t.Helper()
	var all section
	if err := yaml.Unmarshal([]byte(p.file(t)), &all); err != nil {
		t.Fatal(err)
	}
	cluster := all["config"].(section)["weir:cluster"].(section)
	change(cluster, cluster["kafka"].(section))
	text, err := yaml.Marshal(all)
	if err != nil {
		t.Fatal(err)
	}
	p.setFile(t, string(text))
}

// setSecret sets a secret with ops.
func (p project) setSecret(t *testing.T, key, value string) {
	t.Helper()
	cmd := p.command(t.Context(), "secret", "set", key)
	cmd.Stdin = strings.NewReader(value)
	if out, err := cmd.CombinedOutput(); err != nil {
		t.Fatalf("ops secret set %s: %v\n%s", key, err, out)
	}
}

// initPulumiStack creates the stack with the Pulumi CLI.
func (p project) initPulumiStack(t *testing.T) {
	t.Helper()
	p.shell(t, 0, "pulumi stack init --no-select "+p.stack)
}

// setPulumiSecrets sets secrets with the Pulumi CLI, which requires that the stack exists.
func (p project) setPulumiSecrets(t *testing.T, secrets map[string]string) {
	t.Helper()
	for key, value := range secrets {
		p.withEnv("VALUE="+value).shell(t, 0, `printf %s "$VALUE" | pulumi config set --secret weir:`+key)
	}
}
