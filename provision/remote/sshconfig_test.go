package remote_test

import (
	"os"
	"path/filepath"
	"strings"
	"testing"

	"weir/provision/remote"
	"weir/testenv/child"
)

// typicalConfig is a realistic ssh_config. HOME is replaced with the home directory.
const typicalConfig = `
# what comes first wins
Host db-1 db-2
    HostName %h.example.org
    User fams

Host db-2
    Port 2202
    User overruled

Host = quoted
    IdentityFile "HOME/.ssh/with space"
    UserKnownHostsFile HOME/nowhere HOME/known/other
    IdentitiesOnly=yes

Host 10.0.0.? !10.0.0.9
    ProxyJump gate
    HostKeyAlias inner

Host gate
    HostName 192.0.2.7
    User guest
    Port 2200
    IdentityFile ~/.ssh/gate

Host far
    HostName fd00::12
    ProxyJump ops@gate:2222,[fd00::1]:2201,second
Host second
    ProxyJump gate
    HostName second.example.org

Host loop
    ProxyJump loop
Host direct
    ProxyJump none
    ProxyCommand none
Host by-agent
    IdentityAgent HOME/agent.socket
Match host matched.*
    User matched
Host *
    User everybody
    ServerAliveInterval 15
`

// home creates a home directory with config and the key files that it refers to.
func home(t *testing.T, config string) (dir, file string) {
	t.Helper()
	dir = t.TempDir()
	for _, name := range []string{".ssh/with space", ".ssh/gate", ".ssh/id_ecdsa", "known/other"} {
		path := filepath.Join(dir, name)
		if err := os.MkdirAll(filepath.Dir(path), 0o700); err != nil {
			t.Fatal(err)
		}
		if err := os.WriteFile(path, nil, 0o600); err != nil {
			t.Fatal(err)
		}
	}
	file = filepath.Join(dir, ".ssh", "config")
	if err := os.WriteFile(file, []byte(strings.ReplaceAll(config, "HOME", dir)), 0o600); err != nil {
		t.Fatal(err)
	}
	return dir, file
}

func read(t *testing.T, config string) (*remote.SSHConfig, string) {
	t.Helper()
	child.Program(t, "ssh")
	dir, file := home(t, config)
	for name, text := range map[string]string{
		".ssh/known hosts": "", ".ssh/prod key.pub": "", ".ssh/two-cert.pub": "", "known/system": "",
		".ssh/more": "Host included\n  HostName %h.example.org\n  User anna\n",
	} {
		writeTo(t, filepath.Join(dir, name), text)
	}
	c, err := remote.ReadSSHConfig(file, dir)
	if err != nil {
		t.Fatal(err)
	}
	return c, dir
}

func complete(t *testing.T, c *remote.SSHConfig, h remote.Host, alias string) remote.Host {
	t.Helper()
	h.Address = alias
	h, notes, err := c.Complete(h, alias)
	if err != nil {
		t.Fatal(err)
	}
	if len(notes) > 0 {
		t.Logf("notes: %q", notes)
	}
	return h
}

func TestComplete_FillsHostFromConfig(t *testing.T) {
	c, dir := read(t, typicalConfig)
	key, known := filepath.Join(dir, ".ssh/id_ecdsa"), filepath.Join(dir, ".ssh/known_hosts")
	gate := remote.Host{Name: "jump host gate", Address: "192.0.2.7", Port: 2200, User: "guest", PrivateKeyFile: filepath.Join(dir, ".ssh/gate"), KnownHosts: known}
	for name, test := range map[string]struct {
		alias string
		has   remote.Host
		want  remote.Host
	}{
		"matched only by the wildcard": {"unknown", remote.Host{}, remote.Host{Address: "unknown", User: "everybody"}},
		"by the first of two values":   {"db-2", remote.Host{}, remote.Host{Address: "db-2.example.org", Port: 2202, User: "fams"}},
		"with explicit settings": {
			"db-2", remote.Host{User: "own", Port: 1, KnownHosts: "/k", PrivateKeyFile: "/p"},
			remote.Host{Address: "db-2.example.org", Port: 1, User: "own", KnownHosts: "/k", PrivateKeyFile: "/p"},
		},
		"with a key and known_hosts of its own": {
			"quoted", remote.Host{},
			remote.Host{Address: "quoted", User: "everybody", PrivateKeyFile: dir + "/.ssh/with space", KnownHosts: dir + "/known/other", IdentitiesOnly: true},
		},
		"behind a jump host":  {"10.0.0.1", remote.Host{}, remote.Host{Address: "10.0.0.1", User: "everybody", HostKeyAlias: "inner", Jump: &gate}},
		"excluded by a \"!\"": {"10.0.0.9", remote.Host{}, remote.Host{Address: "10.0.0.9", User: "everybody"}},
		"with a key that is pinned": {
			"10.0.0.9", remote.Host{HostKey: "ssh-ed25519 AAAA"}, remote.Host{Address: "10.0.0.9", User: "everybody", HostKey: "ssh-ed25519 AAAA", KnownHosts: "none"},
		},
		"with ProxyJump none": {"direct", remote.Host{}, remote.Host{Address: "direct", User: "everybody"}},
		"by the socket of an agent": {
			"by-agent", remote.Host{}, remote.Host{Address: "by-agent", User: "everybody", AgentSocket: dir + "/agent.socket"},
		},
		"in a block that matches its name": {"matched.org", remote.Host{}, remote.Host{Address: "matched.org", User: "matched"}},
	} {
		t.Run(name, func(t *testing.T) {
			want := test.want
			defaults := func(field *string, value string) {
				if *field == "" {
					*field = value
				} else if *field == "none" {
					*field = ""
				}
			}
			defaults(&want.PrivateKeyFile, key)
			defaults(&want.KnownHosts, known)
			compare(t, complete(t, c, test.has, test.alias), want)
		})
	}
}

// compare compares two Hosts, including their jump hosts.
func compare(t *testing.T, got, want remote.Host) {
	t.Helper()
	for at := "the host"; ; at = "the jump host of " + at {
		g, w := got, want
		g.Jump, w.Jump = nil, nil
		g.SSHConfigFile = ""
		if g != w {
			t.Errorf("%s:\ngot  %+v\nwant %+v", at, g, w)
		}
		if (got.Jump == nil) != (want.Jump == nil) {
			t.Fatalf("%s: got jump host %v, want %v", at, got.Jump, want.Jump)
		}
		if got.Jump == nil {
			return
		}
		got, want = *got.Jump, *want.Jump
	}
}

func TestComplete_BuildsJumpHostChain(t *testing.T) {
	c, _ := read(t, typicalConfig)
	h := complete(t, c, remote.Host{Name: "far", Passphrase: "p", SudoPassword: "s", HostKey: "k"}, "far")
	// "second" has its own ProxyJump, which is ignored because the list determines how it is reached.
	if got, want := h.JumpOption(), "ops@192.0.2.7:2222,everybody@[fd00::1]:2201,everybody@second.example.org:22"; got != want {
		t.Errorf("got the jump hosts %s, want %s", got, want)
	}
	for j := h.Jump; j != nil; j = j.Jump {
		if j.Passphrase != "p" || j.SudoPassword != "" || j.HostKey != "" {
			t.Errorf("%s: want the login of the machine, and neither its key nor its sudo password: %+v", j.Name, *j)
		}
	}
	if h = complete(t, c, remote.Host{}, "second"); h.JumpOption() != "guest@192.0.2.7:2200" {
		t.Errorf("second: got the jump hosts %s", h.JumpOption())
	}
	own := &remote.Host{Address: "10.0.0.3"}
	if h = complete(t, c, remote.Host{Jump: own}, "second"); h.JumpOption() != "guest@192.0.2.7:2200,everybody@10.0.0.3:22" {
		t.Errorf("with a jump host of its own: got the jump hosts %s", h.JumpOption())
	}
}

func TestComplete_ReportsUnsupportedSettings(t *testing.T) {
	for name, test := range map[string]struct {
		config string
		want   string
		fails  bool
	}{
		"an unknown proxy token":     {"ProxyCommand nc %d", `unknown token "%d"`, true},
		"a proxy that passes an fd":  {"ProxyCommand nc -F %h %p\n  ProxyUseFdpass yes", "ProxyUseFdpass is not supported", true},
		"standard input as a proxy":  {"ProxyCommand -", "ProxyCommand - is not supported", true},
		"a loop of jump hosts":       {"ProxyJump b\nHost b\nProxyJump db", "for a loop", true},
		"an invalid port":            {"Port 70000", "line 2: Bad port '70000'", true},
		"a token":                    {"IdentityFile ~/%C", "unsupported token %C", true},
		"a variable that is not set": {"IdentityFile ${WEIR_NOT_SET}/key", "not set", true},
		"host key checking disabled": {"StrictHostKeyChecking no", "host keys are always verified", false},
		"a certificate":              {"CertificateFile ~/cert\nGlobalKnownHostsFile HOME/known/system", "", false},
		"ciphers":                    {"Ciphers aes128-ctr", "ignoring unsupported option Ciphers aes128-ctr", false},
		"an option of a jump host":   {"ProxyJump other\nHost other\nCiphers aes128-ctr", "host other: ignoring unsupported option Ciphers aes128-ctr", false},
		"only supported options":     {"User fams\nServerAliveInterval 3\nLogLevel DEBUG", "", false},
	} {
		t.Run(name, func(t *testing.T) {
			c, _ := read(t, "Host db\n"+test.config+"\n")
			_, notes, err := c.Complete(remote.Host{Address: "db"}, "db")
			got := strings.Join(notes, "\n")
			if err != nil {
				got = err.Error()
			}
			if test.fails != (err != nil) || !strings.Contains(got, test.want) || test.want == "" && got != "" {
				t.Errorf("got %q, want %q (an error: %v)", got, test.want, test.fails)
			}
		})
	}
}

func TestComplete_RejectsOptionAsHost(t *testing.T) {
	c, _ := read(t, typicalConfig)
	if _, _, err := c.Complete(remote.Host{}, "-oProxyCommand=false"); err == nil {
		t.Error("an option was taken for a host")
	}
}

func TestReadSSHConfig_RejectsOversizedFile(t *testing.T) {
	dir, file := home(t, strings.Repeat("# frames\n", 200_000))
	if _, err := remote.ReadSSHConfig(file, dir); err == nil || !strings.Contains(err.Error(), file) {
		t.Errorf("got %v, want an error that names %s", err, file)
	}
}

func TestReadSSHConfig_NamesMissingPackage(t *testing.T) {
	t.Setenv("PATH", "")
	dir, file := home(t, typicalConfig)
	if _, err := remote.ReadSSHConfig(file, dir); err == nil || !strings.Contains(err.Error(), "openssh-client") {
		t.Errorf("got %v, want an error that names openssh-client", err)
	}
}
