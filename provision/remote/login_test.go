package remote_test

import (
	"fmt"
	"os"
	"os/exec"
	"os/user"
	"strings"
	"testing"

	"weir/provision/remote"
	"weir/provision/remote/remotetest"
	"weir/testenv/child"
)

// loginFixture is a machine with the alias db, and a host with the alias gate. Each accepts one user.
type loginFixture struct {
	machine, gate remote.Host
}

func newLoginFixture(t *testing.T, machineUser, gateUser string) loginFixture {
	t.Helper()
	child.Program(t, "ssh")
	t.Setenv("SSH_AUTH_SOCK", "")
	return loginFixture{
		machine: remotetest.Start(t, remotetest.Config{User: machineUser}).Host(),
		gate:    remotetest.Start(t, remotetest.Config{User: gateUser}).Host(),
	}
}

// config returns a file with the text, followed by the address and the keys of both hosts.
func (f loginFixture) config(t *testing.T, text string) string {
	for alias, h := range map[string]remote.Host{"db": f.machine, "gate": f.gate} {
		text += fmt.Sprintf("\nHost %s\nHostName %s\nPort %d\nIdentityFile %s\nUserKnownHostsFile %s\nBatchMode yes\n",
			alias, h.Address, h.Port, writeFile(t, h.PrivateKey), knownHostsLine(t, h))
	}
	return writeFile(t, text)
}

func loginWith(t *testing.T, config string) error {
	t.Helper()
	c, err := remote.ReadSSHConfig(config, t.TempDir())
	if err != nil {
		t.Fatal(err)
	}
	client, err := remote.Dial(t.Context(), complete(t, c, remote.Host{}, "db"))
	if err != nil {
		return err
	}
	return client.Close()
}

func localUser(t *testing.T) string {
	t.Helper()
	local, err := user.Current()
	if err != nil {
		t.Fatal(err)
	}
	return local.Username
}

func TestLogin_MatchesOpenSSH(t *testing.T) {
	local := localUser(t)
	const behindGate = "Host db\nUser admin\nProxyJump gate\n"
	for name, c := range map[string]struct {
		config, machineUser, gateUser string
		refused                       bool
	}{
		"a jump host without a user":      {behindGate, "admin", local, false},
		"… that expects another user":     {behindGate, "admin", "guest", true},
		"a jump host with a user":         {behindGate + "Host gate\nUser guest", "admin", "guest", false},
		"a user in ProxyJump":             {"Host db\nUser admin\nProxyJump guest@gate", "admin", "guest", false},
		"a user in the final pass":        {"Match final host 127.*\nUser admin", "admin", "", false},
		"… for a jump host":               {behindGate + "Match final originalhost gate\nUser guest", "admin", "guest", false},
		"the local user":                  {"User " + local, local, "", false},
		"the local user, in a final pass": {"Match final all\nUser " + local, local, "", false},
		"an agent in an unset variable":   {"User admin\nIdentityAgent $WEIR_NOT_SET", "admin", "", false},
		"the usual agent, not running":    {"User admin\nIdentityAgent $SSH_AUTH_SOCK", "admin", "", false},
		"an agent that has ended":         {"User admin\nIdentityAgent /nowhere/agent", "admin", "", false},
	} {
		t.Run(name, func(t *testing.T) {
			config := newLoginFixture(t, c.machineUser, c.gateUser).config(t, c.config)
			output, err := exec.CommandContext(t.Context(), "ssh", "-F", config, "db", "true").CombinedOutput()
			if (err != nil) != c.refused {
				t.Fatalf("ssh: got %v, want a refusal: %t\n%s", err, c.refused, output)
			}
			if err := loginWith(t, config); (err != nil) != c.refused {
				t.Errorf("weir: got %v, want a refusal: %t", err, c.refused)
			}
		})
	}
}

// Unlike ssh, weir logs in to a machine as root by default.
func TestLogin_MachineDefaultsToRoot(t *testing.T) {
	for name, text := range map[string]string{
		"no user":                           "",
		"a user that needs the second pass": "Host 127.0.0.1\nUser admin",
	} {
		t.Run(name, func(t *testing.T) {
			if err := loginWith(t, newLoginFixture(t, "root", "").config(t, text)); err != nil {
				t.Error(err)
			}
		})
	}
}

func TestLogin_RefusedAtJumpHostMentionsRoot(t *testing.T) {
	err := loginWith(t, newLoginFixture(t, "root", "root").config(t, "Host db\nProxyJump guest@gate"))
	if err == nil || strings.Count(err.Error(), "`User root`") != 1 {
		t.Errorf("got %v, want one mention of User root", err)
	}
}

func TestLogin_UsesAgentInVariable(t *testing.T) {
	f := newLoginFixture(t, "root", "")
	startAgent(t, f.machine.PrivateKey)
	t.Setenv("WEIR_AGENT", os.Getenv("SSH_AUTH_SOCK"))
	t.Setenv("SSH_AUTH_SOCK", "")
	_, f.machine.PrivateKey = newKey(t, "")
	if err := loginWith(t, f.config(t, "IdentityAgent $WEIR_AGENT")); err != nil {
		t.Error(err)
	}
}
