package main

import (
	"encoding/json"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"sync"
	"testing"

	"golang.org/x/crypto/ssh"

	"weir/ops/internal/exit"
	"weir/ops/internal/root"
	"weir/provision/inventory"
	"weir/provision/remote"
	"weir/provision/remote/remotetest"
	"weir/testenv/child"
)

// sshProject changes to a new project that has the given files, all of them executable, and returns its directory.
func sshProject(t *testing.T, files map[string]string) string {
	t.Helper()
	dir := t.TempDir()
	t.Chdir(dir)
	t.Setenv("HOME", dir)
	t.Setenv("WEIR_ROOT", dir)
	t.Setenv("SSH_AUTH_SOCK", "")
	t.Setenv(remote.SSHConfigVariable, "")
	files["Pulumi.yaml"] = "name: weir\nruntime: go\n"
	writeFiles(t, dir, files)
	return dir
}

func writeFiles(t *testing.T, dir string, files map[string]string) {
	t.Helper()
	for name, text := range files {
		if err := os.WriteFile(filepath.Join(dir, name), []byte(text), 0o700); err != nil {
			t.Fatal(err)
		}
	}
}

// withProgram returns a PATH variable in which a shell script replaces a program.
func withProgram(t *testing.T, name, script string) string {
	dir := t.TempDir()
	writeFiles(t, dir, map[string]string{name: "#!/bin/sh\n" + script + "\n"})
	return "PATH=" + dir + ":" + os.Getenv("PATH")
}

// expectOps runs a command line, checks whether it succeeds and that its output contains want, and returns the output.
func expectOps(t *testing.T, line string, succeeds bool, want ...string) string {
	t.Helper()
	var out lockedBuilder
	code := root.Execute(t.Context(), strings.Fields(line), testRoutes, strings.NewReader(""), &out, &out)
	text := strings.Join(strings.Fields(out.String()), " ")
	if (code == exit.OK) != succeeds {
		t.Fatalf("ops %s: got exit code %d:\n%s", line, code, out.String())
	}
	for _, part := range want {
		if !strings.Contains(text, part) {
			t.Errorf("ops %s: want %q in:\n%s", line, part, out.String())
		}
	}
	return text
}

type lockedBuilder struct {
	mu sync.Mutex
	strings.Builder
}

func (b *lockedBuilder) Write(p []byte) (int, error) {
	b.mu.Lock()
	defer b.mu.Unlock()
	return b.Builder.Write(p)
}

func stackWith(machines, ssh string) string {
	const file = "config:\n  weir:cluster:\n    machines: [%s]\n    ssh: {%s}\n" +
		"    kafka: {mode: kraft, version: 4.4.0, allowAnonymous: true}\n"
	return fmt.Sprintf(file, machines, ssh)
}

func inventoryOf(t *testing.T, h remote.Host) string {
	text, err := json.Marshal(inventory.Cluster{
		Name: "prod", Machines: []inventory.Machine{{Name: "db-1", Address: h.Address, Host: h}},
	})
	if err != nil {
		t.Fatal(err)
	}
	return string(text)
}

func TestProxyCommand_ComesOnlyFromSSHConfig(t *testing.T) {
	child.Program(t, "ssh")
	h := remotetest.Start(t, remotetest.Config{}).Host()
	stored := h
	stored.ProxyAlias = "db-1"
	const config = `Host db-*
  HostName 127.0.0.1
  ProxyCommand sh -c 'echo %%n >>ran; exec ssh -F ssh.cfg -W %%h:%%p bastion'
Host bastion
  HostName 127.0.0.1
Host *
  User root
  Port %d
  IdentityFile ./key
  UserKnownHostsFile ./known_hosts
`
	const one = "{name: db-1, address: 127.0.0.1, sshAddress: db-1}"
	const two = "{name: a, address: 192.0.2.1, sshAddress: db-1}, {name: b, address: 192.0.2.2, sshAddress: db-2}"
	sshProject(t, map[string]string{
		"key":              h.PrivateKey,
		"known_hosts":      fmt.Sprintf("[127.0.0.1]:%d %s", h.Port, h.HostKey),
		"ssh.cfg":          fmt.Sprintf(config, h.Port),
		"Pulumi.prod.yaml": stackWith(one, "config: ssh.cfg"),
		"Pulumi.same.yaml": stackWith(two, "config: ssh.cfg"),
		"stored.json":      inventoryOf(t, stored),
		"forged.json":      strings.Replace(inventoryOf(t, stored), `"proxyAlias"`, `"sshConfigFile":"ssh.cfg","proxyAlias"`, 1),
	})
	expectOps(t, "validate --stack prod", true)
	expectOps(t, "preflight --stack same", false, "same HostName and Port in ssh.config as machine a")
	expectOps(t, "ssh db-1 --inventory stored.json -- true", false, "set "+remote.SSHConfigVariable)
	expectOps(t, "ssh db-1 --inventory forged.json -- true", false, "unknown field")
	if _, err := os.Stat("ran"); err == nil {
		t.Fatal("the ProxyCommand has run")
	}

	t.Setenv(remote.SSHConfigVariable, "ssh.cfg")
	expectOps(t, "ssh db-1 --inventory stored.json -- echo reached", true, "reached")
	if ran, _ := os.ReadFile("ran"); !strings.HasPrefix(string(ran), "db-1\n") {
		t.Errorf("got the runs %q, want them for db-1", ran)
	}
}

func TestInit_TakesForwardedPorts(t *testing.T) {
	key, keyText, err := remotetest.NewKey("")
	if err != nil {
		t.Fatal(err)
	}
	line := "init prod --user root --key key --known-hosts known_hosts"
	var known string
	var want []string
	for i := 1; i <= 2; i++ {
		ip := withProgram(t, "ip", fmt.Sprintf("echo 2: eth0 inet 192.0.2.%d/24", i))
		config := remotetest.Config{Env: []string{ip}, AuthorizedKeys: []ssh.PublicKey{key.PublicKey()}}
		h := remotetest.Start(t, config).Host()
		line += fmt.Sprintf(" --machine db-%d=127.0.0.1:%d", i, h.Port)
		known += fmt.Sprintf("[127.0.0.1]:%d %s\n", h.Port, h.HostKey)
		want = append(want, fmt.Sprintf("{name: db-%d, address: 192.0.2.%[1]d, sshAddress: 127.0.0.1, port: %d,", i, h.Port))
	}
	sshProject(t, map[string]string{"key": keyText, "known_hosts": known})
	expectOps(t, line, true, "db-2 is behind a forwarded port")
	file, _ := os.ReadFile("Pulumi.prod.yaml")
	for _, entry := range want {
		if !strings.Contains(string(file), entry) {
			t.Errorf("want %s in:\n%s", entry, file)
		}
	}
	expectOps(t, "validate --stack prod", true)
}

func TestSudoCommandList_IsExplained(t *testing.T) {
	const sudo = `[ "$2" != -l ] || exec echo "(root) NOPASSWD: /usr/bin/systemctl"
echo "sudo: a password is required" >&2; exit 1`
	h := remotetest.Start(t, remotetest.Config{User: "admin", Env: []string{withProgram(t, "sudo", sudo)}}).Host()
	h.SudoPassword = "already set"
	machine := fmt.Sprintf("{name: db-1, address: 127.0.0.1, port: %d, hostKey: %q}", h.Port, h.HostKey)
	sshProject(t, map[string]string{
		"key":              h.PrivateKey,
		"Pulumi.prod.yaml": stackWith(machine, "user: admin, privateKeyFile: key"),
		"inventory.json":   inventoryOf(t, h),
	})
	for _, line := range []string{
		"preflight --stack prod", "status --inventory inventory.json", "doctor --inventory inventory.json",
	} {
		out := expectOps(t, line, false, "sudo allows only some commands", "admin ALL=(root) NOPASSWD: ALL")
		if strings.Contains(out, "sudoPassword") || strings.Contains(out, "reachable") {
			t.Errorf("ops %s: got %s, want neither a password nor an unreachable machine", line, out)
		}
	}
}
