package remote_test

import (
	"os"
	"path/filepath"
	"testing"

	"weir/provision/remote"
	"weir/provision/remote/remotetest"
)

// After a machine is reinstalled, the state has its old host key and the stack file has the new one.
func TestWithPinned_UsesCurrentHostKey(t *testing.T) {
	server := remotetest.Start(t, remotetest.Config{})
	now, last := server.Host(), server.Host()
	last.HostKey = remotetest.AuthorizedKeys(first(newKey(t, "")))
	if _, err := newPool(t, remote.WithPinned([]remote.Host{now})).Get(t.Context(), last); err != nil {
		t.Errorf("with the new key pinned: %v", err)
	}
	another := now
	another.Address = "192.0.2.1"
	for name, hosts := range map[string][]remote.Host{
		"nothing":                     nil,
		"another machine's key":       {another},
		"two machines at one address": {now, last, now},
	} {
		if _, err := newPool(t, remote.WithPinned(hosts)).Get(t.Context(), last); !as[*remote.HostKeyError](err) {
			t.Errorf("%s pinned: got %v, want another host key", name, err)
		}
	}
}

// The state has the key file paths of the operator who last ran ops up.
func TestWithPinned_UsesCurrentKeyFile(t *testing.T) {
	server := remotetest.Start(t, remotetest.Config{})
	mine, theirs := server.Host(), server.Host()
	mine.PrivateKeyFile, mine.PrivateKey = filepath.Join(t.TempDir(), "id"), ""
	if err := os.WriteFile(mine.PrivateKeyFile, []byte(theirs.PrivateKey), 0o600); err != nil {
		t.Fatal(err)
	}
	theirs.PrivateKeyFile, theirs.PrivateKey = "/home/anna/.ssh/id", ""
	if _, err := newPool(t, remote.WithPinned([]remote.Host{mine})).Get(t.Context(), theirs); err != nil {
		t.Errorf("a machine of the stack file: %v", err)
	}
	another := mine
	another.Address = "192.0.2.1" // this address is never dialed
	if _, err := newPool(t, remote.WithPinned([]remote.Host{another})).Get(t.Context(), theirs); err != nil {
		t.Errorf("a machine that was taken out of it: %v", err)
	}
}

func TestLogins_RemovedMachineKeepsReadableKey(t *testing.T) {
	here := filepath.Join(t.TempDir(), "id")
	if err := os.WriteFile(here, []byte("a key"), 0o600); err != nil {
		t.Fatal(err)
	}
	logins := remote.NewLogins([]remote.Host{{Address: "10.0.0.1", User: "me", PrivateKeyFile: "/mine", KnownHosts: "/hosts", HostKey: "a", HostKeyAlias: "a"}})
	for _, c := range []struct {
		name, file string
		container  bool
		want       string
	}{
		{"a key that can be read", here, false, "root"},
		{"several keys with the first readable", here + "\n/home/anna/.ssh/other", false, "root"},
		{"a colleague's key", "/home/anna/.ssh/id", false, "me"},
		{"a container's key", "/home/anna/.weir/id", true, "root"},
		{"none", "", false, "root"},
	} {
		got := logins.Of(remote.Host{Address: "10.0.0.2", User: "root", PrivateKeyFile: c.file, Container: c.container, HostKey: "b"})
		if got.User != c.want || got.HostKey != "b" || got.HostKeyAlias != "" {
			t.Errorf("%s: logs in as %s, host key %q, alias %q; want %s and the machine's own host key", c.name, got.User, got.HostKey, got.HostKeyAlias, c.want)
		}
	}
}

func TestLogins_AppliesToJumpHost(t *testing.T) {
	through := func(file string) remote.Host {
		return remote.Host{Address: "10.0.0.1", User: "root", PrivateKeyFile: file, Jump: &remote.Host{Address: "192.0.2.1", User: "root", PrivateKeyFile: file}}
	}
	theirs := through("/home/anna/.ssh/id")
	got := remote.NewLogins([]remote.Host{through("/mine")}).Of(theirs)
	if got.PrivateKeyFile != "/mine" || got.Jump.PrivateKeyFile != "/mine" || theirs.Jump.PrivateKeyFile != "/home/anna/.ssh/id" {
		t.Errorf("logs in with %s by a jump host with %s, and the state's has %s now", got.PrivateKeyFile, got.Jump.PrivateKeyFile, theirs.Jump.PrivateKeyFile)
	}
}

// A CI pipeline has no key file and uses the private key from the stack's secrets instead.
func TestWithLogin_InlineKeyReplacesKeyFile(t *testing.T) {
	theirs := remote.Host{User: "anna", PrivateKeyFile: "/home/anna/.ssh/id", Password: "pw"}
	got := theirs.WithLogin(remote.Host{User: "root", PrivateKey: "a key"})
	if got.User != "root" || got.PrivateKey != "a key" || got.PrivateKeyFile != "" || got.Password != "pw" {
		t.Errorf("logs in as %s with file %q, key %q and password %q", got.User, got.PrivateKeyFile, got.PrivateKey, got.Password)
	}
}
