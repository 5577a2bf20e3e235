//go:build soak

package e2e

import (
	"fmt"
	"net"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"weir/provision/kafka/kafkatest"
	"weir/testenv"
)

const outageStack = "e2e-away"

// away is a closed cluster, as ops init writes it, on machines that are removed when the test ends.
type outageCluster struct {
	project
	machines []testenv.Machine
	// file is the stack file, of which written is what ops init wrote; knownHosts lists the machines' keys, which are known.
	file, written     string
	knownHosts, known string
}

func newOutageCluster(t *testing.T) outageCluster {
	t.Helper()
	numbers := []int{41, 42, 43}
	t.Cleanup(func() {
		for _, n := range numbers {
			if err := testenv.Remove(cleanupContext(t), bareStack, fmt.Sprintf("bare-%d", n)); err != nil {
				t.Error(err)
			}
		}
	})
	a := outageCluster{project: newTestProject(t), machines: bareMachines(t, numbers...)}
	flags := []string{"init", outageStack, "--user", "root", "--key", a.machines[0].PrivateKeyFile}
	for _, m := range a.machines {
		a.known += m.Address + " " + m.HostKey + "\n"
		flags = append(flags, "--machine", m.Address)
	}
	a.knownHosts, a.file = filepath.Join(a.dir, "known_hosts"), filepath.Join(a.dir, "Pulumi."+outageStack+".yaml")
	writeText(t, a.knownHosts, a.known)
	a.mustOps(t, 0, append(flags, "--known-hosts", a.knownHosts)...)
	written, err := os.ReadFile(a.file)
	if err != nil {
		t.Fatal(err)
	}
	a.written = string(written)
	return a
}

func writeText(t *testing.T, file, text string) {
	t.Helper()
	if err := os.WriteFile(file, []byte(text), 0o600); err != nil {
		t.Fatal(err)
	}
}

// declare writes the stack file with settings of the brokers, each with a comma, and further sections.
func (a outageCluster) declare(t *testing.T, broker, rest string) {
	t.Helper()
	writeText(t, a.file, strings.Replace(a.written, "      security: {}\n", "      security: {}\n      heap: 400m\n      config: {"+broker+"log.cleaner.dedupe.buffer.size: 4194304}\n", 1)+rest)
}

func (a outageCluster) ops(t *testing.T, code int, args ...string) string {
	t.Helper()
	return a.mustOps(t, code, append(args, "--stack", outageStack)...).all()
}

// A machine of a closed cluster, as ops init writes it, is off while users, passwords, rights, quotas, topics
// and settings change. It gets its part from the first up after its return, and the next one has nothing to do.
func TestUp_AppliesChangesWhileMachineIsDown_Soak(t *testing.T) {
	a := newOutageCluster(t)
	declare := func(broker, rest string) { t.Helper(); a.declare(t, broker, rest) }
	ops := func(code int, args ...string) string { t.Helper(); return a.ops(t, code, args...) }
	var passwords []string
	for _, m := range a.machines {
		passwords = append(passwords, m.Address+":9096")
	}
	const first = "    topics:\n      - {name: orders, partitions: 3}\n"
	declare("", first+"    users:\n      shop: {write: [orders]}\n")
	ops(0, "up", "--yes")

	off, name := a.machines[2], outageStack+"-3" // as ops init calls it
	if err := off.Stop(t.Context()); err != nil {
		t.Fatal(err)
	}
	const then = first + "      - {name: returns, partitions: 3}\n" +
		"    users:\n      shop: {write: [orders, returns], quotas: {producer_byte_rate: 1000000}}\n      newcomer: {write: [returns]}\n"
	declare("log.retention.ms: 86400000, ", then)
	wantAll(t, ops(10, "up", "--yes"), name+" lacks its part of a change of Kafka kafka")
	for _, command := range []string{
		"user password shop --yes", "topic create tried --yes", "topic alter tried --config retention.ms=3600000 --yes", "config set topic tried max.message.bytes=2000000 --yes",
		"topic delete tried --yes", "acl list", "group list", "user password shop --end-old --yes",
	} {
		ops(0, strings.Fields(command)...)
	}
	for _, user := range []string{"shop", "newcomer"} {
		u, err := kafkatest.Connect(t, &net.Dialer{}, a.login(t, outageStack, user), passwords[:2]...)
		if err == nil {
			err = u.Write("returns")
		}
		if err != nil {
			t.Errorf("%s: %v", user, err)
		}
	}
	t.Run("a restart waits", func(t *testing.T) {
		declare("queued.max.requests: 400, log.retention.ms: 86400000, ", then)
		wantAll(t, ops(10, "up", "--yes"), "change once "+name+" can be reached again")
	})
	wantAll(t, ops(10, "status"), "waiting: "+name)
	t.Run("a lost disk waits", func(t *testing.T) { // the controllers have no majority
		on(t, a.machines[1], "systemctl stop weir-kafka.service && rm -r /var/lib/weir/kafka/*")
		began := time.Now()
		r, err := a.project.ops(t.Context(), "up", "--yes", "--stack", outageStack)
		if err != nil {
			t.Fatal(err)
		}
		wantAll(t, r.all(), "unless its disk was lost")
		if took := time.Since(began); r.code == 0 || took > 5*time.Minute {
			t.Errorf("up ended with %d after %s, want that it says soon what is missing\n%s", r.code, took, r.all())
		}
	})

	if err := off.Start(t.Context()); err != nil {
		t.Fatal(err)
	}
	ops(0, "up", "--yes") // it also gives the topic made meanwhile a leader there
	for _, m := range a.machines {
		on(t, m, "grep -q '^queued.max.requests=400' /etc/weir/kafka/server.properties")
	}
	wantAll(t, ops(0, "up", "--yes"), "nothing to change")
	wantNone(t, ops(0, "status"), "waiting:")
}

// Its broker has the id of another one then.
func TestUp_CleansUpReplacedMachineThatReturns_Soak(t *testing.T) {
	a := newOutageCluster(t)
	a.declare(t, "", "    topics:\n      - {name: orders, partitions: 3}\n")
	a.ops(t, 0, "up", "--yes", "--no-verify")
	off, name, replacement := a.machines[2], outageStack+"-3", tempMachine(t, 44)
	if err := off.Stop(t.Context()); err != nil {
		t.Fatal(err)
	}
	writeText(t, a.knownHosts, a.known+replacement.Address+" "+replacement.HostKey+"\n")
	text, err := os.ReadFile(a.file)
	if err != nil {
		t.Fatal(err)
	}
	writeText(t, a.file, strings.Replace(string(text), "{name: "+name+", address: "+off.Address, "{name: heir, replaces: "+name+", address: "+replacement.Address, 1))
	wantAll(t, a.ops(t, 0, "up", "--yes"), "machine "+name+" leaves and cannot be reached")
	wantNone(t, a.ops(t, 0, "status"), "back again:")
	if err := off.Start(t.Context()); err != nil {
		t.Fatal(err)
	}
	eventually(t, "status names it", func() bool {
		r, err := a.project.ops(t.Context(), "status", "--stack", outageStack)
		return err == nil && strings.Contains(r.all(), "back again: "+name+" left while it could not be reached")
	})
	wantAll(t, a.ops(t, 10, "doctor"), name+" left while it could not be reached")
	a.ops(t, 0, "up", "--yes")
	if left := on(t, off, "ls /etc/systemd/system | grep weir-kafka || true; systemctl is-active weir-kafka || true"); left != "inactive\n" {
		t.Errorf("what is left on %s: %s", name, left)
	}
	wantNone(t, a.ops(t, 0, "status"), "back again:")
	wantAll(t, a.ops(t, 0, "up", "--yes", "--no-verify"), "nothing to change")
}
