package e2e

import (
	"context"
	"fmt"
	"slices"
	"strings"
	"testing"

	"weir/provision/kafka/client/adminapi"
	"weir/testenv"
)

// kraftStack is the stack of a KRaft cluster.
var kraftStack = stackName + "-kraft"

const kraftConfig = `config:
  weir:cluster:
    machines:
      - {name: kraft-1, address: 172.30.98.11, container: true}
      - {name: kraft-2, address: 172.30.98.12, container: true}
      - {name: kraft-3, address: 172.30.98.13, container: true}
    containers: {subnet: 172.30.98.0/24}
    kafka: {mode: kraft, version: VERSION, config: {SETTINGSbroker.heartbeat.interval.ms: 500, broker.session.timeout.ms: 5000, log.cleaner.dedupe.buffer.size: 4194304, offsets.topic.num.partitions: 3, transaction.state.log.num.partitions: 3}, heap: 384m, jvmOptions: "-XX:+UseSerialGC -XX:TieredStopAtLevel=1 -XX:SharedArchiveFile=/var/cache/weir/kafka-RELEASE.jsa"}
    topics:
      - {name: user-behavior-topic, partitions: 3}
    jobs:
      - {name: producer, kind: producer, machine: kraft-1, topic: user-behavior-topic}
      - {name: popularity, kind: popularity, machine: kraft-2, topic: user-behavior-topic}
`

// kraft is the project and machines of kraftStack.
type kraft struct {
	project
	machines []testenv.Machine
	brokers  []string
}

// newKraft writes the stack file. The machines are removed when the test ends.
func newKraft(t *testing.T, version string) kraft {
	t.Helper()
	k := kraft{project: newTestProject(t)}
	for i := range 3 {
		k.machines = append(k.machines, testenv.Machine{Stack: kraftStack, Name: fmt.Sprintf("kraft-%d", i+1)})
		k.brokers = append(k.brokers, fmt.Sprintf("172.30.98.%d:9092", 11+i))
	}
	if _, err := testenv.Sweep(t.Context(), kraftStack); err != nil { // clean up after a killed run
		t.Fatal(err)
	}
	t.Cleanup(func() {
		if _, err := testenv.Sweep(cleanupContext(t), kraftStack); err != nil {
			t.Error(err)
		}
	})
	k.declare(t, version)
	return k
}

// declare writes the stack file. version may be followed by other keys of the kafka section. settings are extra
// broker settings, each followed by a comma.
func (k kraft) declare(t *testing.T, version string, settings ...string) {
	t.Helper()
	release, _, _ := strings.Cut(version, ",")
	if err := k.write(kraftStack, strings.NewReplacer("VERSION", version, "RELEASE", release, "SETTINGS", strings.Join(settings, "")).Replace(kraftConfig)); err != nil {
		t.Fatal(err)
	}
}

// up runs `ops up` and returns its output.
func (k kraft) up(t *testing.T, args ...string) string {
	t.Helper()
	return k.mustOps(t, 0, append([]string{"up", "--stack", kraftStack}, args...)...).stdout
}

// processes returns the brokers' PIDs.
func (k kraft) processes(t *testing.T) []string {
	t.Helper()
	var all []string
	for _, m := range k.machines {
		all = append(all, strings.TrimSpace(on(t, m, "systemctl show --property=MainPID --value weir-kafka.service")))
	}
	return all
}

// formatted reports whether any broker's log directory has been formatted.
func (k kraft) formatted(ctx context.Context) bool {
	return slices.ContainsFunc(k.machines, func(m testenv.Machine) bool {
		_, err := m.Exec(ctx, "test", "-e", "/var/lib/weir/kafka/meta.properties")
		return err == nil // also fails if the machine does not exist yet
	})
}

// This test covers the lifecycle of a KRaft cluster under load: an interrupted install, config changes, the
// loss of a machine, a new disk and a plugin.
func testKRaft_Lifecycle(t *testing.T) {
	k := newKraft(t, "4.4.0, tls: {}")
	step(t, "interrupted install", func(t *testing.T) {
		if err := killUpWhen(t, k.project, kraftStack, k.formatted); err != nil {
			t.Fatal(err)
		}
		wantNone(t, k.mustOps(t, 0, "up", "--stack", kraftStack, "--no-verify").all(), "feature levels")
		k.wantFeatureTable(t, "4.4.0")
	})
	l := startLoad(t, "lived", k.brokers)
	step(t, "TLS", k.wantTLSWrites)

	step(t, "drift", func(t *testing.T) {
		on(t, k.machines[2], "echo num.io.threads=3 >>/etc/weir/kafka/server.properties")
		wantAll(t, k.mustOps(t, 10, "drift", "--stack", kraftStack).stdout, "kraft-3", "num.io.threads=3")
	})

	step(t, "cluster-wide setting", func(t *testing.T) {
		// In Kafka 4, min.insync.replicas is a cluster-wide dynamic config, so the properties file cannot change it
		// on a running cluster.
		k.declare(t, "4.4.0, tls: {}", "min.insync.replicas: 1, ")
		before := k.processes(t)
		k.up(t, "--no-verify")
		for id := range k.machines {
			r := k.mustOps(t, 0, "config", "get", "broker", fmt.Sprint(id), "min.insync.replicas", "--stack", kraftStack)
			wantAll(t, strings.Join(strings.Fields(r.stdout), " "), "min.insync.replicas 1 ")
		}
		if after := k.processes(t); !slices.Equal(after[:2], before[:2]) || after[2] == before[2] {
			t.Errorf("processes are %v, were %v; want that of kraft-3 alone to be another: brokers take the setting while they run", after, before)
		}
		k.wantReceipt(t, kraftStack)
		k.mustOps(t, 0, "drift", "--stack", kraftStack)
	})

	step(t, "lost machine", func(t *testing.T) {
		// A machine is lost along with its disk. Its replacement is a new voter and must take the old voter's place
		// in the quorum, or verify fails. No other node may be restarted before that.
		if err := testenv.Remove(t.Context(), kraftStack, "kraft-3"); err != nil {
			t.Fatal(err)
		}
		k.declare(t, "4.4.0, tls: {}", "min.insync.replicas: 1, queued.max.requests: 400, ")
		wantAll(t, k.up(t), "cluster "+kraftStack+" is healthy")
	})

	const settings = "min.insync.replicas: 1, queued.max.requests: 400, "
	const twoDisks = "4.4.0, tls: {}, dataDirs: [/var/lib/weir/kafka, /var/lib/weir/second]"
	step(t, "new log directory", func(t *testing.T) {
		// Kafka does not start with an unformatted log directory, so a new disk must be formatted first. The same
		// rolling restart adds the plugin for the last steps.
		k.declare(t, twoDisks+", plugins: ["+quotaPlugin+"]", settings, quotaSettings(k.brokers[0]))
		k.up(t, "--no-verify")
		for _, m := range k.machines {
			wantAll(t, on(t, m, "cat /var/lib/weir/second/meta.properties"), "cluster.id=")
		}
	})

	step(t, "rebalance across disks", func(t *testing.T) {
		// On request, existing partitions are moved to the new disk while they are being written to.
		second := func() (replicas []int) {
			for _, m := range k.machines {
				replicas = append(replicas, len(strings.Fields(on(t, m, "find /var/lib/weir/second -maxdepth 1 -name '*-[0-9]*'"))))
			}
			return replicas
		}
		had := second()
		wantAll(t, k.mustOps(t, 0, "disk", "balance", "--yes", "--stack", kraftStack).stdout, "/var/lib/weir/second", " complete: moved ")
		for i, n := range second() {
			if n <= had[i] {
				t.Errorf("%s has %d replicas on its second disk, and had %d before they were balanced", k.machines[i].Name, n, had[i])
			}
		}
		wantAll(t, k.mustOps(t, 0, "config", "get", "broker", "0", adminapi.DiskRate, "--stack", kraftStack).stdout, "default")
	})

	l.finish(t)

	step(t, "plugin", func(t *testing.T) { wantThrottled(t, k.brokers, "throttled", true) })

	step(t, "plugin that is still in use", func(t *testing.T) {
		k.declare(t, twoDisks, settings, quotaSettings(k.brokers[0]))
		k.wantRefused(t, kraftStack, "client.quota.callback.class: class "+quotaCallback+" was not found")
	})
}
