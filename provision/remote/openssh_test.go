package remote_test

import (
	"os/exec"
	"path/filepath"
	"strings"
	"testing"

	"weir/provision/remote"
	"weir/testenv/child"
)

// complexConfig is a realistic configuration that only ssh itself can resolve. HOME is replaced with the home
// directory.
const complexConfig = `
Include HOME/.ssh/mor?
Host "db-1"
  HostName 10.0.0.1
  User admin

# not for us: the condition is false
Match host db-* exec "false"
  User wrong
Match host db-4 exec "true"
  User right

Host RepOne rep_two	db-2
  HostName 10.0.0.2
  User ops
  IdentityFile "HOME/.ssh/prod key.pub"

Match host db-3,db-4
  Port 2200

Host db-*
  UserKnownHostsFile "HOME/.ssh/known hosts" HOME/known/other HOME/known/none
  GlobalKnownHostsFile HOME/known/system

Host lost
  UserKnownHostsFile "HOME/.ssh/no file" HOME/none
Host two
  IdentityFile HOME/.ssh/gate
  IdentityFile HOME/.ssh/none
  IdentityFile HOME/.ssh/id_ecdsa
  CertificateFile HOME/.ssh/two-cert.pub
  ProxyJump RepOne
  Ciphers aes128-ctr
  IdentityAgent none
`

func TestComplete_UsesOpenSSHClient(t *testing.T) {
	c, dir := read(t, complexConfig)
	key, known := dir+"/.ssh/id_ecdsa", dir+"/.ssh/known_hosts"
	all := dir + "/.ssh/known hosts\n" + dir + "/known/other\n" + dir + "/known/system"
	behind := remote.Host{Name: "jump host RepOne", Address: "10.0.0.2", User: "ops", PrivateKeyFile: dir + "/.ssh/prod key.pub", KnownHosts: known}
	for alias, want := range map[string]remote.Host{
		"db-1":     {Address: "10.0.0.1", User: "admin", PrivateKeyFile: key, KnownHosts: all},
		"db-2":     {Address: "10.0.0.2", User: "ops", PrivateKeyFile: dir + "/.ssh/prod key.pub", KnownHosts: all},
		"RepOne":   {Address: "10.0.0.2", User: "ops", PrivateKeyFile: dir + "/.ssh/prod key.pub", KnownHosts: known},
		"rep_two":  {Address: "10.0.0.2", User: "ops", PrivateKeyFile: dir + "/.ssh/prod key.pub", KnownHosts: known},
		"repone":   {Address: "repone", PrivateKeyFile: key, KnownHosts: known},
		"db-3":     {Address: "db-3", Port: 2200, PrivateKeyFile: key, KnownHosts: all},
		"db-4":     {Address: "db-4", Port: 2200, User: "right", PrivateKeyFile: key, KnownHosts: all},
		"lost":     {Address: "lost", PrivateKeyFile: key, KnownHosts: dir + "/.ssh/no file"},
		"included": {Address: "included.example.org", User: "anna", PrivateKeyFile: key, KnownHosts: known},
		"two": {
			Address: "two", AgentSocket: "none", KnownHosts: known, Jump: &behind,
			PrivateKeyFile: dir + "/.ssh/gate\n" + key + "\n" + dir + "/.ssh/two-cert.pub",
		},
	} {
		t.Run(alias, func(t *testing.T) { compare(t, complete(t, c, remote.Host{}, alias), want) })
	}
	own := remote.Host{User: "own", Port: 1, KnownHosts: "/k", PrivateKeyFile: "/p"}
	own.Address = "10.0.0.2"
	compare(t, complete(t, c, own, "db-2"), own)
}

func TestComplete_AppliesMatchUserBlock(t *testing.T) {
	c, dir := read(t, "Match user deploy\n  IdentityFile HOME/.ssh/gate\n  ProxyJump guest@gate\n")
	if h := complete(t, c, remote.Host{}, "db-1"); h.Jump != nil {
		t.Errorf("a block for another user holds: %+v", h)
	}
	if h := complete(t, c, remote.Host{User: "deploy"}, "db-1"); h.PrivateKeyFile != dir+"/.ssh/gate" || h.JumpOption() != "guest@gate:22" {
		t.Errorf("a block for the user does not hold: %+v", h)
	}
}

// TestSSHCommand_ParsedByOpenSSH checks that OpenSSH correctly parses the ssh command shown in messages.
func TestSSHCommand_ParsedByOpenSSH(t *testing.T) {
	ssh := child.Program(t, "ssh")
	dir := t.TempDir()
	for _, key := range []string{"a b", "c"} { // ssh skips key files that do not exist
		writeTo(t, filepath.Join(dir, key), "")
	}
	h := remote.Host{Address: "10.0.0.1", PrivateKeyFile: dir + "/a b\n" + dir + "/c\n/k/d e-cert.pub", KnownHosts: "/h/a b\n/h/c"}
	typed := strings.Replace(h.SSHCommand(""), "ssh ", remote.Quote(ssh)+" -T -G -F none ", 1)
	output, err := exec.CommandContext(t.Context(), "sh", "-c", typed).CombinedOutput()
	for _, want := range []string{"user root", "identityfile " + dir + "/a b", "identityfile " + dir + "/c", "certificatefile /k/d e-cert.pub", "userknownhostsfile /h/a b /h/c"} {
		if !strings.Contains(string(output), want+"\n") {
			t.Errorf("%s: lacks %q (%v):\n%.300s", typed, want, err, output)
		}
	}
}
