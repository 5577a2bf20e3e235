package testenv

import (
	"os"
	"os/exec"
	"strings"
	"testing"
)

func TestEnsure_UsesOnlySelectedEngine(t *testing.T) {
	dir := t.TempDir()
	environment := append(os.Environ(), "DOCKER_CONFIG="+dir, "DOCKER_HOST=", "DOCKER_CONTEXT=", ensureOnly+"="+dir)
	create := exec.CommandContext(testContext(t), "sh", "-ec",
		`for name in current other; do docker context create $name --docker "host=unix://$DOCKER_CONFIG/$name.sock"; done; docker context use current`)
	create.Env = environment
	if out, err := create.CombinedOutput(); err != nil {
		t.Fatalf("%v\n%s", err, out)
	}
	for variable, want := range map[string]string{
		"DOCKER_CONTEXT=":                          "current.sock does not respond",
		"DOCKER_CONTEXT=other":                     "other.sock does not respond",
		"DOCKER_CONTEXT=absent":                    `Docker context "absent"`,
		"DOCKER_HOST=unix://" + dir + "/host.sock": "host.sock does not respond",
	} {
		cmd := exec.CommandContext(testContext(t), os.Args[0])
		cmd.Env = append(environment, variable)
		if out, err := cmd.CombinedOutput(); !strings.Contains(string(out), want) {
			t.Errorf("%s: got %q, %v, want %q", variable, out, err, want)
		}
	}
}
