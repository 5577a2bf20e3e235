package e2e

import (
	"context"
	"net"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"weir/provision/remote"
	"weir/testenv"
)

// sshCase is one way to connect to a machine: its stack file settings, and the setup that it needs on the
// machines and the host.
type sshCase struct {
	name string
	// machine holds the fields after name and address in the machine's stack file entry, such as sshAddress.
	// ssh is the content of the ssh section.
	machine, ssh string
	secrets      map[string]string
	// arrange enables this connection method and blocks the others.
	arrange func(t *testing.T, net sshTopology)
	// up runs ops up for this case. The other cases run only preflight, which becomes root over the same
	// connection in a third of the time.
	up bool
}

// sshTopology holds the machines for these tests. inner is the target, and gate and second serve as jump hosts.
type sshTopology struct {
	gate, second, inner testenv.Machine
	// key is the private key for all three machines. encrypted is the same key, protected with passphrase.
	key, encrypted string
	values         map[string]any
}

const (
	passphrase = "open sesame, $(really) 'now'"
	// otherPort is the port on which a second sshd listens.
	otherPort = "2222"
	// limitsFile is a file that weir installs on every machine. If it reappears after being deleted, weir had
	// root access.
	limitsFile = "/etc/security/limits.d/60-weir.conf"
)

const reachedConfig = `config:
  weir:cluster:
    machines: [{name: inner, address: {{.inner.Address}}, MACHINE}]
    ssh: {SSH}
`

var sshCases = []sshCase{
	{
		name:    "jump host",
		machine: "hostKey: {{.inner.HostKey}}",
		ssh:     "privateKeyFile: {{.key}}, jump: {address: {{.gate.Address}}, hostKey: {{.gate.HostKey}}}",
		arrange: func(t *testing.T, n sshTopology) { allowOnly(t, n.inner, "22", n.gate.Address) },
	},
	{
		up:      true,
		name:    "two jump hosts with a custom user and port",
		machine: "hostKey: {{.inner.HostKey}}",
		ssh: "privateKeyFile: {{.key}}, jump: {address: {{.second.Address}}, hostKey: {{.second.HostKey}}, user: ops, port: " + otherPort + ", " +
			"jump: {address: {{.gate.Address}}, hostKey: {{.gate.HostKey}}}}",
		arrange: func(t *testing.T, n sshTopology) {
			startSSHD(t, n.second, otherPort)
			allowOnly(t, n.second, otherPort, n.gate.Address)
			allowOnly(t, n.inner, "22", n.second.Address)
		},
	},
	{
		name:    "agent without a key file",
		machine: "hostKey: {{.inner.HostKey}}",
		ssh:     "agent: true",
		arrange: func(t *testing.T, n sshTopology) { startAgent(t, n.key) },
	},
	{
		name:    "encrypted key in the agent, through a jump host",
		machine: "hostKey: {{.inner.HostKey}}",
		ssh:     "agent: true, privateKeyFile: {{.encrypted}}, jump: {address: {{.gate.Address}}, hostKey: {{.gate.HostKey}}}",
		arrange: func(t *testing.T, n sshTopology) {
			startAgent(t, n.key)
			allowOnly(t, n.inner, "22", n.gate.Address)
		},
	},
	{
		name:    "encrypted key with the passphrase in a stack secret",
		machine: "hostKey: {{.inner.HostKey}}",
		ssh:     "privateKeyFile: {{.encrypted}}",
		secrets: map[string]string{"sshPassphrase": passphrase},
	},
	{
		name:    "IPv6 address with known_hosts",
		machine: `sshAddress: "{{.six}}"`,
		ssh:     "privateKeyFile: {{.key}}, knownHosts: {{.known}}",
		arrange: func(t *testing.T, n sshTopology) { allowOnly(t, n.inner, "22", "127.0.0.1") },
	},
	{
		name:    "per-machine port and user with passwordless sudo",
		machine: "hostKey: {{.inner.HostKey}}, port: " + otherPort + ", user: ops",
		ssh:     "privateKeyFile: {{.key}}, user: nobody-there",
		arrange: func(t *testing.T, n sshTopology) {
			startSSHD(t, n.inner, otherPort)
			allowOnly(t, n.inner, "22", "127.0.0.1")
		},
	},
	{
		up:      true,
		name:    "SSH and sudo password, shell banner and MaxSessions 2",
		machine: "hostKey: {{.inner.HostKey}}, user: anna, port: " + otherPort,
		ssh:     "",
		secrets: map[string]string{"sshPassword": usersPassword, "sudoPassword": usersPassword},
		arrange: func(t *testing.T, n sshTopology) {
			newUsers(t, n.inner)
			on(t, n.inner, "sed -i '1i echo Property of ACME, all use is logged' /home/anna/.bashrc") // insert before Debian's early return for non-interactive shells
			startSSHD(t, n.inner, otherPort, "-o", "MaxSessions=2")
			allowOnly(t, n.inner, "22", "127.0.0.1")
		},
	},
	{
		name:    "OpenSSH client configuration",
		machine: "sshAddress: the-inner-one",
		ssh:     "config: ~/.ssh/config",
		arrange: func(t *testing.T, n sshTopology) {
			startSSHD(t, n.inner, otherPort)
			allowOnly(t, n.inner, otherPort, n.second.Address)
			allowOnly(t, n.second, "22", n.gate.Address)
			newHome(t, n)
		},
	},
}

// resetHost is a script that removes the files that weir installs on every machine.
const resetHost = "rm -rf /var/lib/weir /etc/weir /etc/weir-mounts* " + limitsFile + " /etc/sysctl.d/*-weir-host.conf /etc/systemd/system/weir-*; systemctl daemon-reload"

// The cases that run up first delete a managed file and then check that it was restored, because a no-op run
// would prove little.
func testSSH_MachineIsReachedByEveryMethod(t *testing.T) {
	machines := bareMachines(t, 1, 2, 3)
	n := sshTopology{gate: machines[0], second: machines[1], inner: machines[2], key: machines[2].PrivateKeyFile}
	n.encrypted = encryptedKey(t, n.key)
	n.values = map[string]any{"gate": n.gate, "second": n.second, "inner": n.inner, "key": n.key, "encrypted": n.encrypted}
	six := ipv6(t, n.inner)
	n.values["six"], n.values["known"] = six, newFile(t, "known_hosts", six+" "+n.inner.HostKey+"\n")
	p := newProject(t, "reached")
	p.initPulumiStack(t)
	undo(t, n.inner, resetHost)
	for _, w := range sshCases {
		t.Run(w.name, func(t *testing.T) {
			w.write(t, p, n.values)
			if w.arrange != nil {
				w.arrange(t, n)
			}
			if !w.up {
				wantCleanOutput(t, p.preflight(t, 0).result, w.secrets)
				return
			}
			on(t, n.inner, "rm -f "+limitsFile)
			r := p.mustOps(t, 0, "up", "--yes", "--no-verify")
			wantCleanOutput(t, r, w.secrets)
			on(t, n.inner, "test -s "+limitsFile)
		})
	}
}

func (w sshCase) write(t *testing.T, p project, values map[string]any) {
	t.Helper()
	config := strings.NewReplacer("MACHINE", w.machine, "SSH", w.ssh).Replace(reachedConfig)
	p.setFile(t, fill(t, config, values))
	p.setPulumiSecrets(t, w.secrets)
}

// ipv6 assigns an IPv6 address to a machine and returns it. If the kernel or Docker lacks IPv6 support, the
// test fails rather than being skipped.
func ipv6(t *testing.T, m testenv.Machine) string {
	t.Helper()
	address, err := m.IPv6(t.Context())
	if err != nil {
		t.Fatalf("cannot assign an IPv6 address to %s: %v; check /proc/sys/net/ipv6/conf/all/disable_ipv6 and Docker's ip6tables setting", m.Name, err)
	}
	eventually(t, "sshd answers on IPv6", func() bool {
		conn, err := net.DialTimeout("tcp", net.JoinHostPort(address, "22"), time.Second) // short timeout, because the first attempt may hang with no route
		if err == nil {
			_ = conn.Close()
		}
		return err == nil
	})
	return address
}

// allowOnly firewalls a port so that only one source address can connect until the test ends, and verifies that
// the host is blocked.
func allowOnly(t *testing.T, m testenv.Machine, port, from string) {
	t.Helper()
	rule := "INPUT -p tcp --dport " + port + " ! -s " + from + " -j REJECT --reject-with tcp-reset"
	undo(t, m, "iptables -w -D "+rule)
	on(t, m, "iptables -w -I "+rule)
	conn, err := net.DialTimeout("tcp", net.JoinHostPort(m.Address, port), settleTimeout)
	if err == nil {
		_ = conn.Close()
		t.Fatalf("got a connection to port %s of %s, want the firewall to block it", port, m.Name)
	}
}

// startSSHD starts an additional sshd on port until the test ends.
func startSSHD(t *testing.T, m testenv.Machine, port string, options ...string) {
	t.Helper()
	undo(t, m, "systemctl stop other-sshd")
	on(t, m, "systemd-run --quiet --unit other-sshd /usr/sbin/sshd -D -p "+port+" "+remote.QuoteAll(options...)+"\n"+
		"for i in $(seq 100); do ss -Hltn | grep -q ':"+port+" ' && exit; sleep 0.05; done; exit 1")
}

// encryptedKey returns the path of a copy of key that is encrypted with passphrase.
func encryptedKey(t *testing.T, key string) string {
	t.Helper()
	text, err := os.ReadFile(key)
	if err != nil {
		t.Fatal(err)
	}
	path := newFile(t, "encrypted", string(text))
	command(t, "ssh-keygen", "-q", "-p", "-f", path, "-P", "", "-N", passphrase)
	return path
}

// startAgent starts ssh-agent, adds key to it and sets SSH_AUTH_SOCK.
func startAgent(t *testing.T, key string) {
	t.Helper()
	// Avoid t.TempDir, because socket paths are limited to 108 bytes.
	dir, err := os.MkdirTemp("", "weir-agent-")
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = os.RemoveAll(dir) })
	socket := filepath.Join(dir, "agent")
	agent := exec.CommandContext(t.Context(), "ssh-agent", "-D", "-a", socket)
	if err := agent.Start(); err != nil {
		t.Fatalf("%v: install openssh-client, as `make setup` does", err)
	}
	t.Cleanup(func() { _ = agent.Process.Kill(); _ = agent.Wait() })
	eventually(t, "the agent listens", func() bool {
		conn, err := net.DialTimeout("unix", socket, time.Second) // the file exists before the agent listens
		return err == nil && conn.Close() == nil
	})
	t.Setenv("SSH_AUTH_SOCK", socket)
	command(t, "ssh-add", "-q", key)
}

// newHome points HOME at a temporary directory with a typical ~/.ssh.
func newHome(t *testing.T, n sshTopology) {
	t.Helper()
	home := t.TempDir()
	if err := os.Mkdir(filepath.Join(home, ".ssh"), 0o700); err != nil {
		t.Fatal(err)
	}
	key, err := os.ReadFile(n.key)
	if err != nil {
		t.Fatal(err)
	}
	for name, text := range map[string]string{
		"id_of_the_inner": string(key),
		"id_ed25519":      string(key),
		"known_hosts": "{{.gate.Address}} {{.gate.HostKey}}\nsecond-by-alias {{.second.HostKey}}\n" +
			"[{{.inner.Address}}]:" + otherPort + " {{.inner.HostKey}}\n",
		"config": `Host the-inner-*
    HostName {{.inner.Address}}
    Port ` + otherPort + `
    User ops
    IdentityFile ~/.ssh/id_of_the_inner
    ProxyJump gate,second
Host gate
    HostName {{.gate.Address}}
Host second
    HostName {{.second.Address}}
    HostKeyAlias second-by-alias
    User ops
Host *
    User root
`,
	} {
		if err := os.WriteFile(filepath.Join(home, ".ssh", name), []byte(fill(t, text, n.values)), 0o600); err != nil {
			t.Fatal(err)
		}
	}
	t.Setenv("HOME", home)
}

// commandTimeout bounds OpenSSH commands that should finish immediately, but would hang forever if they
// prompted for input.
const commandTimeout = 30 * time.Second

func command(t *testing.T, name string, args ...string) {
	t.Helper()
	ctx, cancel := context.WithTimeout(t.Context(), commandTimeout)
	defer cancel()
	if out, err := exec.CommandContext(ctx, name, args...).CombinedOutput(); err != nil {
		t.Fatalf("%s %s: %v\n%s", name, remote.QuoteAll(args...), err, out)
	}
}
