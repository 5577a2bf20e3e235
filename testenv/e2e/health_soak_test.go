//go:build soak

package e2e

import (
	"fmt"
	"regexp"
	"strings"
	"sync"
	"testing"
	"time"

	"weir/provision/kafka"
)

const (
	healthNet = "172.30.212"
	// No machine has the external listener's advertised address.
	healthConfig = `config:
  weir:cluster:
    machines:
      - {name: m1, address: NET.11, container: true}
      - {name: m2, address: NET.12, container: true}
      - {name: m3, address: NET.13, container: true}
    containers: {subnet: NET.0/24}
    kafka:
      mode: kraft
      version: 4.4.0
      heap: 320m
      jvmOptions: %q
      config: {log.cleaner.dedupe.buffer.size: 4194304, offsets.topic.num.partitions: 3, replica.lag.time.max.ms: 10000}
      tls: {}
      security: {}
      externalListeners: [{name: EXTERNAL, port: 9192, advertised: "NET.99:{21100+id}"}]
    users: {app: {write: [orders]}}
    topics: [{name: orders, partitions: %d}]
    backups: [{name: main, topics: [orders], to: /srv/backup, keep: 30d, interval: 3s}]
`
)

// healthCluster is a secured cluster in combined mode, with broker N on machine N+1.
type healthCluster struct{ backupCluster }

func (c healthCluster) declare(t *testing.T, partitions int) {
	t.Helper()
	if err := c.write(c.stack, fmt.Sprintf(strings.ReplaceAll(healthConfig, "NET", healthNet), quickJVM, partitions)); err != nil {
		t.Fatal(err)
	}
}

// inspect logs the output of ops, and continues if the exit code is unexpected.
func (c healthCluster) inspect(t *testing.T, code int, line string) string {
	t.Helper()
	started := time.Now()
	r, err := c.ops(t.Context(), append(strings.Fields(line), "--stack", c.stack, "--slow", "3")...)
	t.Logf("ops %s (%.1f s):\n%s", line, time.Since(started).Seconds(), r.all())
	if err != nil || r.code != code {
		t.Errorf("ops %s: got exit code %d and error %v, want %d", line, r.code, err, code)
	}
	return r.all()
}

// wantHealth requires the same result from all three commands, and the given exit codes of status, doctor and verify.
func (c healthCluster) wantHealth(t *testing.T, health string, codes [3]int) (doctor, verify string) {
	t.Helper()
	var out [3]string
	var wg sync.WaitGroup
	for i, line := range []string{"status", "doctor", "verify --skip console,keystores,groups,replicas"} {
		wg.Go(func() { out[i] = c.inspect(t, codes[i], line) })
	}
	wg.Wait()
	for _, text := range out {
		wantAll(t, text, "cluster "+c.stack+" "+health+": ")
		wantNone(t, text, "wait for startup", "ops up")
	}
	return out[1], out[2]
}

// follow runs the first ops exec command that the doctor suggests.
func (c healthCluster) follow(t *testing.T, doctor string) string {
	t.Helper()
	command := regexp.MustCompile(`ops (exec .*?) -- '([^']*)'`).FindStringSubmatch(doctor)
	if command == nil {
		t.Fatal("got no command from ops doctor, want one")
	}
	return c.mustOps(t, 0, append(strings.Fields(command[1]), "--", command[2])...).all()
}

func TestHealth_CommandsAgree_Soak(t *testing.T) {
	c := healthCluster{newBackupCluster(t, "e2e-health", healthNet, 3)}
	c.declare(t, 3)
	c.run(t, 0, "up --yes --no-verify")
	t.Run("healthy", c.healthy)
	t.Run("unapplied edit", c.unappliedEdit)
	t.Run("one-way partition", c.oneWayPartition)
	t.Run("cut off from its peers", c.cutOff)
	t.Run("frozen process", c.frozen)
	t.Run("failed mount probe", c.failedMountProbe)
	t.Run("half-restored undeclared topic", c.halfRestoredTopic)
	t.Run("deleted topic", c.deletedTopic)
}

func (c healthCluster) healthy(t *testing.T) {
	verify := c.inspect(t, 0, "verify --exit-when-healthy --interval 1s")
	for _, command := range []string{"status", "doctor"} { // on a busy host, a controller can lag for seconds
		c.await(t, 0, command, "cluster "+c.stack+" is healthy: ")
	}
	wantAll(t, verify, "warning: listener EXTERNAL was not verified")
}

func (c healthCluster) unappliedEdit(t *testing.T) {
	wantNone(t, c.inspect(t, 0, "status"), "unapplied edits")
	c.declare(t, 6)
	defer c.declare(t, 3)
	for _, command := range []string{"status", "doctor"} {
		c.await(t, 0, command, "unapplied edits (topics[orders].partitions)")
		c.await(t, 0, command+" -o json", `"topics[orders].partitions"`)
	}
}

func (c healthCluster) failedMountProbe(t *testing.T) {
	undo(t, c.machine(2), "mv /root/readlink /usr/bin")
	on(t, c.machine(2), "mv /usr/bin/readlink /root")
	wantAll(t, c.inspect(t, 1, "verify --only disk -o json"), `"unknown": true`, "cannot check the mounts")
}

func (c healthCluster) halfRestoredTopic(t *testing.T) {
	create := "topic create half --partitions 1 --yes"
	for name, value := range kafka.RestoreSettings {
		create += " --config " + name + "=" + value
	}
	c.run(t, 0, create)
	defer c.run(t, 0, "topic delete half --yes")
	doctor, verify := c.wantHealth(t, "is NOT healthy", [3]int{0, 10, 10})
	for _, text := range []string{doctor, verify} {
		wantAll(t, text, "the restore of topic half has not finished")
	}
}

func (c healthCluster) deletedTopic(t *testing.T) {
	c.await(t, 0, "verify --only backup", "1 topic, up to")
	c.run(t, 0, "topic delete orders --allow-declared --yes")
	doctor, _ := c.wantHealth(t, "is NOT healthy", [3]int{10, 10, 10})
	command := regexp.MustCompile("ops (backup restore [^`]*)` before").FindStringSubmatch(doctor)
	if command == nil {
		t.Fatal("got no restore command from ops doctor, want one")
	}
	c.inspect(t, 0, command[1]+" --yes")
	c.inspect(t, 0, "verify --only topics")
}

func (c healthCluster) oneWayPartition(t *testing.T) {
	const rule = "OUTPUT -d " + healthNet + ".12 -p tcp --dport 9091 -j DROP"
	undo(t, c.machine(3), "iptables -w -D "+rule)
	on(t, c.machine(3), "iptables -w -I "+rule)
	_, _ = c.ops(t.Context(), c.args("verify --only probe")...) // a follower leaves the ISR only if it misses records
	c.await(t, 0, "status", "under-replicated")
	doctor, _ := c.wantHealth(t, "is NOT healthy", [3]int{0, 10, 10})
	wantAll(t, doctor, "m3 cannot reach broker 1 on m2", "broker 2 is not in the ISR")
	wantNone(t, doctor, "m2 cannot reach")
	wantAll(t, c.follow(t, doctor), "--dport 9091 -j DROP")
}

func (c healthCluster) cutOff(t *testing.T) {
	m := c.machine(3)
	m.Address = healthNet + ".13"
	defer heal(t, m)
	if err := m.Cut(t.Context(), healthNet+".11", healthNet+".12"); err != nil {
		t.Fatal(err)
	}
	c.await(t, 10, "status", "not registered")
	doctor, verify := c.wantHealth(t, "is NOT healthy", [3]int{10, 10, 10})
	wantAll(t, doctor, "broker 2 responds but is not registered", "m3 cannot reach controller 0 on m1", "m1 cannot reach broker 2 on m3")
	wantNone(t, doctor+verify, "topic elect", "ops repair")
}

func (c healthCluster) frozen(t *testing.T) {
	on(t, c.machine(3), "systemctl kill --kill-who=main --signal=STOP "+kafkaUnit)
	doctor, _ := c.wantHealth(t, "is NOT healthy", [3]int{10, 10, 10})
	wantAll(t, doctor, "is frozen because it was stopped by a signal")
	wantNone(t, doctor, "ops repair", "firewalls")
	c.follow(t, doctor)
	c.inspect(t, 0, "verify --only machines,brokers,listeners,partitions --exit-when-healthy --interval 1s")
	c.run(t, 0, "topic elect orders --yes")
}
