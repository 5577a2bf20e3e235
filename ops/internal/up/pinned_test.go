package up

import (
	"os"
	"path/filepath"
	"strings"
	"testing"

	"weir/ops/internal/app"
	"weir/ops/internal/ui"
	"weir/provision/network/networktest"
)

// Without the pinned keys, preview and up would warn about the old host key of a machine whose new key is
// already pinned.
func TestOpen_PassesPinnedKeysAndTimeoutFactor(t *testing.T) {
	dir := t.TempDir()
	t.Setenv("WEIR_ROOT", dir)
	t.Setenv("HOME", dir)
	for file, text := range map[string]string{
		"Pulumi.yaml": "name: weir\nruntime: go\n",
		"Pulumi.prod.yaml": "config:\n  weir:cluster:\n    machines: [{name: a, address: 10.0.0.1, hostKey: ssh-ed25519 " +
			"AAAAC3NzaC1lZDI1NTE5AAAAIJdD7y3aLq454yWBdwLWbieU1ebz9/cu7/QEXn9OIeZJ}]\n    ssh: {agent: true}\n    kafka: {mode: kraft}\n",
	} {
		path := filepath.Join(dir, file)
		if err := os.MkdirAll(filepath.Dir(path), 0o755); err != nil {
			t.Fatal(err)
		}
		if err := os.WriteFile(path, []byte(text), 0o755); err != nil {
			t.Fatal(err)
		}
	}
	a := commands{&app.App{Console: &ui.Console{Out: &strings.Builder{}, Err: &strings.Builder{}}, Stack: "prod", TimeoutFactor: "3"}}
	a.Network = networktest.New(t)
	opened, err := a.Open(t.Context())
	if err != nil {
		t.Fatal(err)
	}
	down, err := a.target()
	if err != nil {
		t.Fatal(err)
	}
	if len(opened.Options.Pinned) == 0 || len(down.Options.Pinned) == 0 {
		t.Error("the provider is not told the keys that the stack file pins")
	}
	if opened.Options.TimeoutFactor != 3 {
		t.Errorf("the provider waits %v times as long, want 3", opened.Options.TimeoutFactor)
	}
}

// A refresh connects with the inputs of the last update, which has the previous passwords.
func TestOpen_PinsCurrentSSHSecrets(t *testing.T) {
	dir := t.TempDir()
	t.Setenv("WEIR_ROOT", dir)
	t.Setenv("HOME", dir)
	for file, text := range map[string]string{
		"Pulumi.yaml":      "name: weir\nruntime: go\n",
		"Pulumi.prod.yaml": "config:\n  weir:cluster:\n    machines: [{name: a, address: 10.0.0.1}]\n    ssh: {user: admin, agent: true, insecureIgnoreHostKey: true}\n    kafka: {mode: kraft}\n",
	} {
		if err := os.WriteFile(filepath.Join(dir, file), []byte(text), 0o600); err != nil {
			t.Fatal(err)
		}
	}
	a := commands{&app.App{Console: &ui.Console{Out: &strings.Builder{}, Err: &strings.Builder{}}, Stack: "prod"}}
	a.Network = networktest.New(t)
	opened, err := a.Open(t.Context())
	if err != nil {
		t.Fatal(err)
	}
	for key, value := range map[string]string{"sudoPassword": "for sudo", "sshPassword": "for sshd"} {
		if err := opened.SetSecret(t.Context(), key, value); err != nil {
			t.Fatal(err)
		}
	}
	if opened, err = a.Open(t.Context()); err != nil {
		t.Fatal(err)
	}
	if h := opened.Options.Pinned[0]; h.SudoPassword != "for sudo" || h.Password != "for sshd" {
		t.Errorf("got the sudo password %q and the SSH password %q, want those of the stack file", h.SudoPassword, h.Password)
	}
}
