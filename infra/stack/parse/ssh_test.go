package parse_test

import (
	"os"
	"path/filepath"
	"strconv"
	"strings"
	"testing"

	"weir/infra/stack/catalog"
	"weir/infra/stack/config"
	"weir/infra/stack/parse"
	"weir/infra/stack/parse/parsetest"
)

// withSSHConfig parses a stack with the given machines, and an ssh.config file that contains text.
func withSSHConfig(t *testing.T, text, machines, ssh string) (config.Config, error) {
	t.Helper()
	src := parsetest.Source("demo")
	src.Home = t.TempDir()
	file := filepath.Join(src.Home, ".ssh", "config")
	for path, content := range map[string]string{file: text, filepath.Join(src.Home, ".ssh", "id_ed25519"): ""} {
		if err := os.MkdirAll(filepath.Dir(path), 0o700); err != nil {
			t.Fatal(err)
		}
		if err := os.WriteFile(path, []byte(content), 0o600); err != nil {
			t.Fatal(err)
		}
	}
	src.Cluster = []byte("machines: [" + machines + "]\nssh: {config: ~/.ssh/config" + ssh + "}\n")
	return parse.Cluster(src)
}

func TestSSHConfig_FillsInMissingSettings(t *testing.T) {
	const text = "Host db-*\n  HostName %h.example.org\n  Port 2200\n  User fams\n  ProxyJump gate\nHost gate\n  User guest\n"
	for name, test := range map[string]struct {
		machine, ssh string
		address      string
		port         int
		user, jumps  string
	}{
		"all settings":                     {"{name: a, address: 10.0.0.1, sshAddress: db-1}", "", "db-1.example.org", 2200, "fams", "guest@gate:22"},
		"machine settings take precedence": {"{name: a, address: 10.0.0.1, sshAddress: db-1, port: 22, user: own}", "", "db-1.example.org", 22, "own", "guest@gate:22"},
		"stack settings take precedence": {
			"{name: a, address: 10.0.0.1, sshAddress: db-1}", ", user: anna, port: 23, jump: {address: gate, port: 24}",
			"db-1.example.org", 23, "anna", "anna@gate:24",
		},
		"no matching Host block": {"{name: a, address: 10.0.0.1}", "", "10.0.0.1", 22, "root", ""},
	} {
		t.Run(name, func(t *testing.T) {
			c, err := withSSHConfig(t, text, test.machine, test.ssh)
			if err != nil {
				t.Fatal(err)
			}
			h := catalog.Inventory(c, "/project").Machines[0].Host
			if h.Address != test.address || h.Port != test.port || h.User != test.user || h.JumpOption() != test.jumps {
				t.Errorf("got %s@%s port %d through %q, want %s@%s port %d through %q",
					h.User, h.Address, h.Port, h.JumpOption(), test.user, test.address, test.port, test.jumps)
			}
			for at := &h; at != nil; at = at.Jump {
				if !strings.HasSuffix(at.PrivateKeyFile, "/.ssh/id_ed25519") || !strings.HasSuffix(at.KnownHosts, "/.ssh/known_hosts") {
					t.Errorf("%s: want OpenSSH's usual key and known_hosts, got %q and %q", at.Name, at.PrivateKeyFile, at.KnownHosts)
				}
			}
		})
	}
}

func TestSSHConfig_ReportsUnsupportedDirectives(t *testing.T) {
	const machines = "{name: a, address: 10.0.0.1}, {name: b, address: 10.0.0.2}"
	_, err := withSSHConfig(t, "Host 10.0.0.2\n  ProxyCommand -\n", machines, "")
	if err == nil || !strings.Contains(err.Error(), "machines[1]: cannot use the connection settings from ssh.config") || !strings.Contains(err.Error(), "ProxyCommand") {
		t.Errorf("got %v, want a problem of machines[1] that names ProxyCommand", err)
	}
	path := os.Getenv("PATH")
	t.Setenv("PATH", "") // otherwise the ssh client would evaluate the Match block
	_, err = withSSHConfig(t, "Match exec true\n", machines, "")
	t.Setenv("PATH", path)
	if err == nil || !strings.Contains(err.Error(), "ssh.config: cannot load the OpenSSH configuration") {
		t.Errorf("got %v, want a problem of ssh.config", err)
	}
	c, err := withSSHConfig(t, "Host *\n  StrictHostKeyChecking no\n", machines, "")
	if err != nil {
		t.Fatal(err)
	}
	warned := catalog.Warnings(c)
	if len(warned) != 2 || !strings.Contains(warned[0].String(), "host keys are always verified") {
		t.Errorf("got warnings %v, want one for each machine", warned)
	}
}

// Host aliases of machines and jump hosts are passed to the OpenSSH configuration unchanged, because its Host
// patterns are case-sensitive.
func TestSSHConfig_PreservesHostAliases(t *testing.T) {
	const text = "Host RepOne rep_two\n  HostName 10.0.0.2\nHost Gate_1\n  HostName 10.0.0.9\nHost *\n  HostName 10.0.0.3\n"
	for name, test := range map[string]struct{ machine, ssh, address, jumps string }{
		"uppercase letters":             {"{name: a, address: 10.0.0.1, sshAddress: RepOne}", "", "10.0.0.2", ""},
		"underscore":                    {"{name: a, address: 10.0.0.1, sshAddress: rep_two}", "", "10.0.0.2", ""},
		"uppercase letters in address":  {"{name: a, address: RepOne}", "", "10.0.0.2", ""},
		"different case does not match": {"{name: a, address: 10.0.0.1, sshAddress: repone}", "", "10.0.0.3", ""},
		"jump host":                     {"{name: a, address: 10.0.0.1, sshAddress: RepOne}", ", jump: {address: Gate_1}", "10.0.0.2", "root@10.0.0.9:22"},
	} {
		t.Run(name, func(t *testing.T) {
			c, err := withSSHConfig(t, text, test.machine, test.ssh)
			if err != nil {
				t.Fatal(err)
			}
			h := catalog.Inventory(c, "/project").Machines[0].Host
			if h.Address != test.address || h.JumpOption() != test.jumps {
				t.Errorf("got %s through %q, want %s through %q", h.Address, h.JumpOption(), test.address, test.jumps)
			}
		})
	}
	for _, name := range []string{"-oProxyCommand=x", "ops@db-1", "db-1:22", "db 1", "$(x)"} {
		_, err := withSSHConfig(t, text, "{name: a, address: 10.0.0.1, sshAddress: '"+name+"'}", "")
		if err == nil || !strings.Contains(err.Error(), "must be a hostname or SSH host alias") {
			t.Errorf("%s: got %v, want it refused", name, err)
		}
	}
}

func TestHostKey_AcceptsSSHKeyscanOutput(t *testing.T) {
	const key = "ssh-ed25519 AAAAC3NzaC1lZDI1NTE5AAAAIDS3WBtK0ldLUQxQp29VqPgvT9z6mVuUYyHzWXcm9Ktd"
	for text, taken := range map[string]bool{
		"# 10.0.0.1:22 SSH-2.0-OpenSSH_9.2p1\n10.0.0.1 " + key: true,
		key + "\n\n# the old one\n" + key + " root@db":         true,
		"# 10.0.0.1:22 SSH-2.0-OpenSSH_9.2p1\n":                false,
		"10.0.0.1 ssh-ed25519 AAAA":                            false,
	} {
		src := parsetest.Source("demo")
		src.Cluster = []byte(`{"machines": [{"name": "a", "address": "10.0.0.1", "hostKey": ` + strconv.Quote(text) + `}], "ssh": {"agent": true}}`)
		if _, err := parse.Cluster(src); (err == nil) != taken {
			t.Errorf("%q: got %v, want it taken: %v", text, err, taken)
		}
	}
}

func TestConfigEqual_IgnoresParsedSSHConfig(t *testing.T) {
	read := func(machine string) config.Config {
		c, err := withSSHConfig(t, "Host *\n  User fams\n", machine, ", privateKeyFile: /etc/hostname, knownHosts: /etc/hostname")
		if err != nil {
			t.Fatal(err)
		}
		return c
	}
	used, again := read("{name: a, address: 10.0.0.1}"), read("{name: a, address: 10.0.0.1}")
	catalog.Inventory(used, "/project")
	again.SSH.Config = used.SSH.Config // each config was parsed with a different temporary home
	if !used.Equal(again) {
		t.Error("a config that was used differs from what its file says")
	}
	if used.Equal(read("{name: a, address: 10.0.0.2}")) {
		t.Error("another address makes no difference")
	}
}

// A teammate's workstation may not have ~/.ssh/known_hosts.
func TestParse_TreatsMissingKnownHostsAsEmpty(t *testing.T) {
	src := parsetest.Source("demo")
	src.Home, src.Exists = t.TempDir(), func(path string) bool { return strings.HasSuffix(path, "id_ed25519") }
	src.Cluster = []byte("machines: [{name: a, address: 10.0.0.1}]\nssh: {privateKeyFile: ~/.ssh/id_ed25519, knownHosts: ~/.ssh/known_hosts}\n")
	if _, err := parse.Cluster(src); err == nil || !strings.Contains(err.Error(), "to review the host key and add it to the stack file, run `ops up`") {
		t.Errorf("got %v, want that ops up shows the machine's key", err)
	}
	src.Unpinned = true
	c, err := parse.Cluster(src)
	if err != nil || catalog.Inventory(c, "/project").Machines[0].Host.KeyKnown() {
		t.Errorf("ops up: got %v, want a machine whose key is not known", err)
	}
}
