package main

import (
	"fmt"
	"net"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"sync/atomic"
	"syscall"
	"testing"

	"weir/infra/stack/config"
	"weir/infra/stack/parse"
	"weir/ops/internal/exit"
	"weir/ops/internal/root"
)

// watchFile creates a named pipe, and returns a function that reports whether it has been opened for reading.
func watchFile(t *testing.T, path string) (opened func() bool) {
	t.Helper()
	if err := os.MkdirAll(filepath.Dir(path), 0o755); err != nil {
		t.Fatal(err)
	}
	if err := syscall.Mkfifo(path, 0o600); err != nil {
		t.Fatal(err)
	}
	var seen, done atomic.Bool
	go func() {
		for !done.Load() {
			pipe, err := os.OpenFile(path, os.O_WRONLY, 0) // returns once there is a reader
			if err != nil {
				return
			}
			seen.Store(true)
			pipe.Close()
		}
	}()
	t.Cleanup(func() {
		done.Store(true)
		if pipe, err := os.OpenFile(path, os.O_RDONLY|syscall.O_NONBLOCK, 0); err == nil {
			pipe.Close()
		}
	})
	return seen.Load
}

// watchPort returns a loopback port, and a function that reports whether it has had a connection.
func watchPort(t *testing.T) (port int, connected func() bool) {
	t.Helper()
	l, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { l.Close() })
	var seen atomic.Bool
	go func() {
		for c, err := l.Accept(); err == nil; c, err = l.Accept() {
			seen.Store(true)
			c.Close()
		}
	}()
	return l.Addr().(*net.TCPAddr).Port, seen.Load
}

// offlineStack names a file, a command or a server in every way that a stack file can.
const offlineStack = `config:
  weir:password.shop: {secure: "v1:AAAA"}
  weir:cluster:
    machines: [{name: a, address: 127.0.0.1, port: PORT}]
    ssh: {config: private/ssh_config, privateKeyFile: private/key, passphraseFile: private/phrase, knownHosts: private/known_hosts}
    kafka:
      mode: kraft
      version: 4.4.0
      heap: 1g
      tls: {authority: private/ca.pem, sign: ./command}
      security: {oauth: {issuer: i, audience: a, jwksUrl: "https://127.0.0.1:PORT/keys"}}
      plugins:
        - {name: local, archive: private/plugin.jar, sha256: SUM}
        - {name: remote, archive: "https://127.0.0.1:PORT/plugin.jar", sha256: SUM}
    connect: {plugins: [{name: local, archive: private/plugin.jar, sha256: SUM}]}
    monitoring: {alertmanager: "127.0.0.1:PORT"}
    users: {shop: {read: [orders]}}
    topics: [{name: orders}]
    jobs: [{name: load, kind: producer, machine: a, topic: orders}]
`

// A pipeline runs validate on the files of a pull request.
func TestValidate_RunsNoCommandReadsNoSecretAndOpensNoConnection(t *testing.T) {
	dir := t.TempDir()
	t.Chdir(dir)
	port, connected := watchPort(t)
	file := strings.NewReplacer("PORT", fmt.Sprint(port), "SUM", strings.Repeat("a", 64)).Replace(offlineStack)
	write := func(name, text string) {
		t.Helper()
		if err := os.MkdirAll(filepath.Dir(name), 0o755); err != nil {
			t.Fatal(err)
		}
		if err := os.WriteFile(name, []byte(text), 0o755); err != nil {
			t.Fatal(err)
		}
	}
	write("Pulumi.yaml", "name: weir\nruntime: go\n")
	write("Pulumi.prod.yaml", file)
	for _, args := range []string{"init --quiet", "add .", "-c user.name=test -c user.email=test@example.org -c commit.gpgsign=false commit --quiet -m base"} {
		if out, err := exec.Command("git", strings.Fields(args)...).CombinedOutput(); err != nil {
			t.Fatalf("git %s: %v\n%s", args, err, out)
		}
	}
	for _, program := range []string{"command", "bin/ssh", "bin/pulumi", "bin/jobs/linux-amd64/weir-producer", "bin/jobs/linux-arm64/weir-producer"} {
		write(program, "#!/bin/sh\necho \"$0\" >> '"+dir+"/ran'\n")
	}
	opened := map[string]func() bool{}
	for _, name := range []string{
		"private/ssh_config", "private/key", "private/phrase", "private/known_hosts", "private/ca.pem", "private/plugin.jar", "private/passphrase",
		".weir/passphrase", ".weir/state/.pulumi/stacks/weir/prod.json",
	} {
		opened[name] = watchFile(t, filepath.Join(dir, name))
	}
	t.Setenv("PATH", filepath.Join(dir, "bin")+string(os.PathListSeparator)+os.Getenv("PATH"))
	t.Setenv("PULUMI_CONFIG_PASSPHRASE", "")
	t.Setenv("PULUMI_CONFIG_PASSPHRASE_FILE", filepath.Join(dir, "private/passphrase"))
	t.Setenv("PULUMI_BACKEND_URL", fmt.Sprintf("http://127.0.0.1:%d", port))
	t.Setenv("WEIR_ROOT", dir)

	for _, c := range []struct {
		file string
		code exit.Code
		want string
	}{
		{strings.Replace(file, "heap: 1g", "heap: 2g", 1), exit.OK, "kafka.heap"},
		{file + "  weir:sudoPassword: plain\n", exit.InvalidUsage, "is not encrypted"},
	} {
		write("Pulumi.prod.yaml", c.file)
		for _, format := range []string{"table", "json", "markdown"} {
			var out strings.Builder
			code := root.Execute(t.Context(), []string{"validate", "--against", "HEAD", "-o", format}, testRoutes, strings.NewReader(""), &out, &out)
			if code != c.code || !strings.Contains(out.String(), c.want) {
				t.Errorf("-o %s: exit code %d, want %d and %q:\n%s", format, code, c.code, c.want, &out)
			}
		}
	}
	for name, seen := range opened {
		if seen() {
			t.Errorf("validate opened %s", name)
		}
	}
	if ran, err := os.ReadFile("ran"); err == nil {
		t.Errorf("validate ran %s", ran)
	}
	if connected() {
		t.Error("validate opened a connection")
	}

	_, _ = parse.File(config.Source{Stack: "prod", Root: dir}, []byte(file))
	if !opened["private/ssh_config"]() {
		t.Error("the test did not notice that the parser of ops up reads ssh.config")
	}
}
