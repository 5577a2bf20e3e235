package e2e

import (
	"context"
	"fmt"
	"net/netip"
	"os"
	"path/filepath"
	"strings"
	"sync"
	"testing"
	"weir/provision/remote/remotetest"

	"weir/provision/remote"
	"weir/testenv"
)

// firstBare is the offset of the first bare machine's address within the subnet.
const firstBare = 11

// bareMachine returns a freshly installed machine that belongs to no cluster, creating it if necessary.
// Machines are reused, so tests must undo their changes.
func bareMachine(t *testing.T, number int) testenv.Machine {
	t.Helper()
	archives := classes
	if bareSystem != "" { // another Java would replace the archives
		archives = ""
	}
	m, err := testenv.Ensure(t.Context(), testenv.Spec{
		Stack: bareStack, Distribution: bareSystem, Name: fmt.Sprintf("bare-%d", number), Subnet: bareSubnet,
		Address: bareAddress(t, firstBare+number-1), KeysDir: filepath.Join(shared.dir, "bare-keys"),
		Shared: archives, Disposable: true,
	}, nil)
	if err != nil {
		t.Fatal(err)
	}
	return m
}

// bareMachines creates several bare machines concurrently.
func bareMachines(t *testing.T, numbers ...int) []testenv.Machine {
	t.Helper()
	machines := make([]testenv.Machine, len(numbers))
	var wg sync.WaitGroup
	for i, number := range numbers {
		wg.Go(func() { machines[i] = bareMachine(t, number) })
	}
	wg.Wait()
	if t.Failed() {
		t.FailNow() // t.Fatal in another goroutine does not stop this one
	}
	return machines
}

// bareAddress returns the address at the given offset in the bare machines' subnet.
func bareAddress(t *testing.T, offset int) string {
	t.Helper()
	subnet, err := netip.ParsePrefix(bareSubnet)
	if err != nil {
		t.Fatal(err)
	}
	address := subnet.Masked().Addr().As4()
	address[3] += byte(offset)
	return netip.AddrFrom4(address).String()
}

// sshHost returns the SSH connection settings for a bare machine.
func sshHost(m testenv.Machine) remote.Host {
	return remote.Host{Name: m.Name, Address: m.Address, PrivateKeyFile: m.PrivateKeyFile, HostKey: m.HostKey}
}

// on runs a shell script on a machine, bypassing SSH, and returns its output.
func on(t *testing.T, m testenv.Machine, script string) string {
	t.Helper()
	out, err := m.Exec(t.Context(), "sh", "-ec", script)
	if err != nil {
		t.Fatalf("on %s: %v", m.Name, err)
	}
	return out
}

// undo registers a shell script to run on a machine when the test ends.
func undo(t *testing.T, m testenv.Machine, script string) {
	t.Helper()
	t.Cleanup(func() {
		if out, err := m.Exec(cleanupContext(t), "sh", "-ec", script); err != nil {
			t.Errorf("machine %s is not as it was: %v\n%s", m.Name, err, out)
		}
	})
}

// cleanupContext returns a context for use in cleanup functions, which run after the test's context is
// canceled.
func cleanupContext(t *testing.T) context.Context { return context.WithoutCancel(t.Context()) }

// fingerprintScript lists everything that weir could change: files (with type, mode, owner, size and
// modification time), users, packages, and enabled and running units. It excludes files that change as a side
// effect of logging in or querying packages: the apt cache and the state of sudo and systemd.
const fingerprintScript = `
find /etc /home /opt /root /srv /usr/bin /usr/local /var/lib \( \
    -path /var/lib/apt -o -path /var/lib/sudo -o -path /var/lib/systemd -o -path /var/lib/dpkg/lock -o -path /var/lib/dpkg/lock-frontend \
  \) -prune -o -not -path /var/lib -printf '%p %y %m %u:%g %s %T@ %l\n' | sort
getent passwd
getent group
dpkg-query --show
systemctl list-units --no-legend --no-pager --plain --type=service --state=running 'weir-*'`

// fingerprint returns the current state of a machine, one item per line.
func fingerprint(t *testing.T, m testenv.Machine) string {
	t.Helper()
	return on(t, m, fingerprintScript)
}

// wantUnchanged checks that a machine still matches an earlier fingerprint.
func wantUnchanged(t *testing.T, m testenv.Machine, before string) {
	t.Helper()
	after := fingerprint(t, m)
	if after == before {
		return
	}
	t.Errorf("%s: got these changes, want none:\n%s", m.Name, difference(before, after))
}

// difference returns the lines that appear in only one of before and after.
func difference(before, after string) string {
	var b strings.Builder
	show := func(sign, text, other string) {
		has := map[string]bool{}
		for line := range strings.Lines(other) {
			has[line] = true
		}
		for line := range strings.Lines(text) {
			if !has[line] {
				b.WriteString(sign + line)
			}
		}
	}
	show("- ", before, after)
	show("+ ", after, before)
	return b.String()
}

// tempMachine returns a bare machine that is deleted when the test ends, which is faster than uninstalling a
// cluster from it.
func tempMachine(t *testing.T, number int) testenv.Machine {
	t.Helper()
	cleanUpBareMachines(t, number)
	return bareMachine(t, number)
}

// cleanUpBareMachines removes the numbered bare machines when the test ends.
func cleanUpBareMachines(t *testing.T, numbers ...int) {
	t.Cleanup(func() {
		for _, number := range numbers {
			if err := testenv.Remove(cleanupContext(t), bareStack, fmt.Sprintf("bare-%d", number)); err != nil {
				t.Error(err)
			}
		}
	})
}

// authorizeNewKey authorizes a new SSH key on the machines for the duration of the test, and returns the flags
// that make ops use it.
func authorizeNewKey(t *testing.T, machines []testenv.Machine) []string {
	t.Helper()
	dir := t.TempDir()
	key, known := filepath.Join(dir, "key"), filepath.Join(dir, "known_hosts")
	signer, text, err := remotetest.NewKey("")
	if err != nil {
		t.Fatal(err)
	}
	public := strings.TrimSpace(remotetest.AuthorizedKeys(signer))
	flags, lines := []string{"--user", "root", "--key", key, "--known-hosts", known}, ""
	for _, m := range machines {
		address := strings.Fields(on(t, m, "hostname -I"))[0]
		on(t, m, "cp -p /root/.ssh/authorized_keys /root/.ssh/kept && echo '"+public+"' >>/root/.ssh/authorized_keys")
		t.Cleanup(func() {
			if out, err := m.Exec(cleanupContext(t), "mv", "/root/.ssh/kept", "/root/.ssh/authorized_keys"); err != nil {
				t.Errorf("%s keeps the key: %v\n%s", m.Name, err, out)
			}
		})
		lines += address + " " + on(t, m, "ssh-keygen -y -f /etc/ssh/ssh_host_ed25519_key")
		flags = append(flags, "--machine", address)
	}
	for file, text := range map[string]string{key: text, known: lines} {
		if err := os.WriteFile(file, []byte(text), 0o600); err != nil {
			t.Fatal(err)
		}
	}
	return flags
}

func heal(t *testing.T, m testenv.Machine) {
	t.Helper()
	if err := m.Heal(cleanupContext(t)); err != nil {
		t.Errorf("machine %s stays cut off: %v", m.Name, err)
	}
}

const tools = "/opt/weir/kafka/current/bin/"

// inside runs a command on a machine of the shared cluster, bypassing SSH.
func inside(t *testing.T, name string, command ...string) string {
	t.Helper()
	out, err := machine(name).Exec(t.Context(), command...)
	if err != nil {
		t.Fatalf("on %s: %v\n%s", name, err, out)
	}
	return out
}

func mainPID(t *testing.T, name, unit string) string {
	t.Helper()
	return strings.TrimSpace(inside(t, name, "systemctl", "show", "--property=MainPID", "--value", unit))
}
