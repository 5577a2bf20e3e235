//go:build soak

package e2e

import (
	"encoding/json"
	"fmt"
	"os/exec"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	kafkacluster "weir/provision/kafka/cluster"
	"weir/testenv"
)

const (
	diagnosedStack = "diagnosed"
	// failoverLimit is below the 30 s for which brokers keep forwarding to a controller that is cut off.
	failoverLimit = 25 * time.Second
	exporterUnit  = "weir-job-exporter.service"
)

// diagnosed is a secured, monitored cluster in combined mode. Node N runs on machines[N].
type diagnosed struct {
	project
	machines []testenv.Machine
}

func (d diagnosed) declare(t *testing.T, topics string) {
	t.Helper()
	config := "config:\n  weir:cluster:\n    machines:\n"
	for _, m := range d.machines {
		config += fmt.Sprintf("      - {name: %s, address: %s, hostKey: %q}\n", m.Name, m.Address, m.HostKey)
	}
	config += fmt.Sprintf(`    ssh: {user: root, privateKeyFile: %s}
    kafka: {mode: kraft, version: 4.4.0, tls: {}, security: {}, config: {log.cleaner.dedupe.buffer.size: 4194304, offsets.topic.num.partitions: 3}, heap: 320m, jvmOptions: "%s -XX:SharedArchiveFile=/var/cache/weir/kafka-4.4.0.jsa"}
    monitoring: {}
    topics: [%s]
`, d.machines[0].PrivateKeyFile, quickJVM, topics)
	if err := d.write(diagnosedStack, config); err != nil {
		t.Fatal(err)
	}
}

// run runs ops, logs its output, and continues if the exit code is unexpected.
func (d diagnosed) run(t *testing.T, code int, args ...string) string {
	t.Helper()
	started := time.Now()
	r, err := d.ops(t.Context(), append(args, "--stack", diagnosedStack)...)
	t.Logf("ops %s (%.1f s):\n%s", strings.Join(args, " "), time.Since(started).Seconds(), r.all())
	if err != nil || r.code != code {
		t.Errorf("ops %s: exit code %d, %v; want %d", args[0], r.code, err, code)
	}
	return r.all()
}

// awaitLeader polls status until it names an active controller other than old.
func (d diagnosed) awaitLeader(t *testing.T, old int) int {
	t.Helper()
	started := time.Now()
	var status struct{ Kafka struct{ Controller int } }
	eventually(t, "status names the active controller", func() bool {
		began := time.Since(started)
		r, err := d.ops(t.Context(), "status", "--stack", diagnosedStack, "-o", "json")
		if err != nil || json.Unmarshal([]byte(r.stdout), &status) != nil {
			t.Fatalf("ops status: %v\n%s", err, r.all())
		}
		t.Logf("status from %.1f s to %.1f s: controller %d", began.Seconds(), time.Since(started).Seconds(), status.Kafka.Controller)
		return status.Kafka.Controller >= 0 && status.Kafka.Controller != old
	})
	return status.Kafka.Controller
}

// failover drops the packets between the active controller and the given machines, or all hosts.
// It returns the new leader.
func (d diagnosed) failover(t *testing.T, peers ...string) int {
	t.Helper()
	old := d.awaitLeader(t, -1)
	peers = slices.DeleteFunc(slices.Clone(peers), func(address string) bool { return address == d.machines[old].Address })
	if err := d.machines[old].Cut(t.Context(), peers...); err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { heal(t, d.machines[old]) })
	cut := time.Now()
	leader := d.awaitLeader(t, old)
	if took := time.Since(cut); took > failoverLimit {
		t.Errorf("status named the new leader after %s, want at most %s", took, failoverLimit)
	}
	eventually(t, "status reports the broker that is cut off", func() bool {
		r, _ := d.ops(t.Context(), "status", "--stack", diagnosedStack) // retried on failure
		return strings.Contains(r.stdout, fmt.Sprintf("broker %d on %s", old, d.machines[old].Name))
	})
	doctor := d.run(t, 10, "doctor")
	wantAll(t, doctor, fmt.Sprintf("node %d is the active controller", leader))
	if len(peers) == 0 { // the machine may be lost, so doctor also explains how to replace it
		wantAll(t, doctor, "replaces: "+d.machines[old].Name)
		doctor = regexp.MustCompile(`if it is lost, .*`).ReplaceAllString(doctor, "")
	}
	wantNone(t, doctor+d.run(t, 10, "verify", "--only", "machines,brokers"), kafkacluster.NoLeader, "is unknown", "broker -1", "ops up", "ops repair", "the controller is down")
	return leader
}

func TestSoakDiagnosis(t *testing.T) {
	d := diagnosed{project: newTestProject(t)}
	var addresses []string
	for n := range 3 {
		m := tempMachine(t, n+1)
		on(t, m, "mount --make-rprivate /")
		d.machines, addresses = append(d.machines, m), append(addresses, m.Address)
	}
	d.declare(t, "{name: orders, partitions: 3}")
	installed := d.run(t, 0, "up", "--yes")
	monitored := slices.IndexFunc(d.machines, func(m testenv.Machine) bool {
		return strings.Contains(on(t, m, "systemctl show -p LoadState "+exporterUnit), "=loaded")
	})
	if monitored < 0 {
		t.Fatal("the exporter was not installed")
	}

	t.Run("credentials on a private root mount", func(t *testing.T) {
		wantAll(t, installed, " alerts, 0 firing")
		wantAll(t, on(t, d.machines[monitored], "systemctl show -p NRestarts,SubState "+exporterUnit), "NRestarts=0\n", "SubState=running")
	})
	t.Run("ssh through a jump host", func(t *testing.T) {
		jump, target := sshHost(d.machines[0]), sshHost(d.machines[1])
		target.Jump = &jump
		if out, err := exec.CommandContext(t.Context(), "sh", "-c", target.SSHCommand("hostname")).Output(); err != nil || strings.TrimSpace(string(out)) != target.Name {
			t.Errorf("%s: got %q, %v", target.SSHCommand("hostname"), out, err)
		}
	})
	t.Run("new kernel", func(t *testing.T) {
		on(t, d.machines[1], "mkdir -p /boot && touch /boot/vmlinuz-99.1.0-1-amd64")
		plan := d.run(t, 0, "roll", "--reboot", "--if-required", "--dry-run")
		wantAll(t, plan, d.machines[0].Name+"  (no reboot required)")
		wantNone(t, plan, d.machines[1].Name+"  (no reboot required)")
	})
	t.Run("active controller cut off from its peers", func(t *testing.T) { d.failover(t, addresses...) })
	t.Run("active controller cut off from everything", func(t *testing.T) {
		leader := d.failover(t)
		if err := d.machines[leader].Cut(t.Context()); err != nil {
			t.Fatal(err)
		}
		defer heal(t, d.machines[leader])
		status := d.run(t, 10, "status")
		wantAll(t, status, "the active controller is unknown")
		wantNone(t, status, kafkacluster.NoLeader)
	})
	t.Run("crash loop during up", func(t *testing.T) {
		d.awaitLeader(t, -1)
		// Without nsenter the unit cannot share /run, and the exporter crashes for lack of credentials.
		on(t, d.machines[monitored], "mv /usr/bin/nsenter /root && mount --make-rprivate / && systemctl restart "+exporterUnit)
		undo(t, d.machines[monitored], "mv /root/nsenter /usr/bin")
		wantAll(t, d.run(t, 10, "verify", "--only", "machines", "--exit-when-healthy", "--interval", "1s", "--timeout", "20s"), exporterUnit)
		d.declare(t, "{name: orders, partitions: 3}, {name: added, partitions: 1}")
		out := d.run(t, 10, "up", "--yes")
		wantAll(t, out, exporterUnit, "most alerts cannot fire")
		wantNone(t, out, "0 firing")
	})
	t.Run("majority stopped", func(t *testing.T) {
		for _, m := range d.machines[1:] { // the firewall sends ops through SSH, where it is refused
			on(t, m, "systemctl kill -s KILL weir-kafka.service && systemctl stop weir-kafka.service && "+
				"iptables -w -A INPUT ! -i lo -p tcp --dport 9091:9097 -j DROP")
		}
		eventually(t, "status reports that there is no leader", func() bool { return strings.Contains(d.run(t, 10, "status"), kafkacluster.NoLeader) })
		out := d.run(t, 10, "status") + d.run(t, 10, "doctor") + d.run(t, 10, "verify", "--only", "brokers")
		wantAll(t, out, "connection refused", d.machines[0].Name+": running, not the leader")
		wantNone(t, out, "--slow")
	})
}
