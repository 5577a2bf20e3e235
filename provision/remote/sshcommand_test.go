package remote_test

import (
	"os/exec"
	"path/filepath"
	"strconv"
	"strings"
	"testing"

	"weir/provision/remote"
	"weir/provision/remote/remotetest"
	"weir/testenv/child"
)

// The suggested command is run by a real shell and OpenSSH client, through two jump hosts.
func TestSSHCommand_JumpHosts(t *testing.T) {
	ssh := child.Program(t, "ssh")
	// Every hop runs this wrapper, which ignores the user's configuration and never prompts.
	bin := t.TempDir()
	writeTo(t, filepath.Join(bin, "ssh"), "#!/bin/sh\nexec "+remote.Quote(ssh)+" -F none -o BatchMode=yes -o IdentityAgent=none \"$@\"\n")
	if out, err := exec.Command("chmod", "+x", filepath.Join(bin, "ssh")).CombinedOutput(); err != nil {
		t.Fatal(err, string(out))
	}
	other := remotetest.Start(t, remotetest.Config{}).Host().HostKey
	for _, c := range []struct {
		name   string
		change func(t *testing.T, h *remote.Host)
		want   string
	}{
		{"pinned keys", func(*testing.T, *remote.Host) {}, "arrived"},
		{"old and new key pinned", func(_ *testing.T, h *remote.Host) { h.HostKey = other + "\n" + h.HostKey }, "arrived"},
		{"known_hosts file", func(t *testing.T, h *remote.Host) {
			h.KnownHosts = filepath.Join(t.TempDir(), "known hosts")
			writeTo(t, h.KnownHosts, "["+h.Address+"]:"+strconv.Itoa(h.Port)+" "+h.HostKey+"\n")
			h.HostKey = ""
		}, "arrived"},
		{"wrong key pinned for a jump host", func(_ *testing.T, h *remote.Host) {
			if h.Jump == nil {
				h.HostKey = other
			}
		}, "Host key verification failed"},
	} {
		t.Run(c.name, func(t *testing.T) {
			var last *remote.Host
			for range 3 {
				h := remotetest.Start(t, remotetest.Config{}).Host()
				h.Jump, h.PrivateKeyFile = last, filepath.Join(t.TempDir(), "user's key")
				writeTo(t, h.PrivateKeyFile, h.PrivateKey)
				c.change(t, &h)
				last = &h
			}
			command := last.SSHCommand("echo arr''ived")
			out, err := exec.CommandContext(t.Context(), "sh", "-c", "PATH="+remote.Quote(bin)+":$PATH; "+command).CombinedOutput()
			if !strings.Contains(string(out), c.want) || (err == nil) != (c.want == "arrived") {
				t.Errorf("%s\ngot %v: %s\nwant %q", command, err, out, c.want)
			}
		})
	}
}
