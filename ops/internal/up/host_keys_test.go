package up

import (
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"weir/ops/internal/app/apptest"
	"weir/provision/remote/remotetest"
)

func TestConfirmHostKeys_RequiresConfirmationForNewMachines(t *testing.T) {
	h := remotetest.Start(t, remotetest.Config{Name: "db-1"}).Host()
	root := t.TempDir()
	t.Setenv("WEIR_ROOT", root)
	file := filepath.Join(root, "Pulumi.prod.yaml")
	config := fmt.Sprintf("config:\n  weir:cluster:\n    machines:\n      - {name: db-1, address: %s, port: %d}\n    ssh: {agent: true}\n", h.Address, h.Port)
	run := func(input string, accepted ...string) (written string, stderr string, err error) {
		t.Helper()
		if err := errors.Join(os.WriteFile(filepath.Join(root, "Pulumi.yaml"), []byte("name: weir\nruntime: go\n"), 0o644), os.WriteFile(file, []byte(config), 0o644)); err != nil {
			t.Fatal(err)
		}
		a, out := apptest.WithInput(t, input)
		a.Stack = "prod"
		err = commands{a}.confirmHostKeys(t.Context(), accepted)
		text, _ := os.ReadFile(file)
		return string(text), out.String(), err
	}
	key := "hostKey: " + strings.Join(strings.Fields(h.HostKey)[:2], " ")

	written, _, err := run("")
	if err == nil || !strings.Contains(err.Error(), "db-1 ("+h.Address+")  ssh-ed25519 SHA256:") || written != config {
		t.Fatalf("without a terminal: got %v and\n%s", err, written)
	}
	_, fingerprint, found := strings.Cut(strings.TrimSuffix(err.Error(), "`"), "then run `ops up --accept-key ")
	if !found {
		t.Fatalf("got %v, want the command that accepts the key", err)
	}
	if written, _, err = run("", fingerprint); err != nil || !strings.Contains(written, key) {
		t.Errorf("accepted on the command line: got %v and\n%s\nwant %s", err, written, key)
	}
	if written, _, err = run("", "SHA256:another"); err == nil || written != config {
		t.Errorf("another key was accepted: got %v and\n%s", err, written)
	}
	written, stderr, err := run("yes\n")
	if err != nil || !strings.Contains(written, key) || !strings.Contains(stderr, fingerprint) {
		t.Errorf("confirmed: got %v, said %q, and\n%s\nwant %s", err, stderr, written, key)
	}
	if written, _, err = run("no\n"); err == nil || written != config {
		t.Errorf("not confirmed: got %v and\n%s", err, written)
	}
}
