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

// kraft is the project of kraftStack, with the addresses of its brokers.
type kraft struct {
	project
	brokers []string
}

// kraftFile returns the stack file. version may be followed by other keys of the kafka section. settings are extra
// broker settings, each followed by a comma.
func kraftFile(version string, settings ...string) string {
	release, _, _ := strings.Cut(version, ",")
	return strings.NewReplacer("VERSION", version, "RELEASE", release, "SETTINGS", strings.Join(settings, "")).Replace(kraftConfig)
}

// newKraft writes the stack file. The machines are removed when the test ends.
func newKraft(t *testing.T, version string) kraft {
	t.Helper()
	k := kraft{project: newProject(t, kraftStack).withContainers(t, "kraft-", 3)}
	for i := range k.machines {
		k.brokers = append(k.brokers, fmt.Sprintf("172.30.98.%d:9092", 11+i))
	}
	k.setFile(t, kraftFile(version))
	return k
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
		k.killWhen(t, k.formatted, "up")
		wantNone(t, k.mustOps(t, 0, "up", "--no-verify").all(), "feature levels")
		k.wantFeatureTable(t, "4.4.0")
	})
	l := startLoad(t, "lived", k.brokers)
	step(t, "TLS", k.wantTLSWrites)

	step(t, "drift", func(t *testing.T) {
		on(t, k.machines[2], "echo num.io.threads=3 >>/etc/weir/kafka/server.properties")
		wantAll(t, k.mustOps(t, 10, "drift").stdout, "kraft-3", "num.io.threads=3")
	})

	step(t, "cluster-wide setting", func(t *testing.T) {
		// In Kafka 4, min.insync.replicas is a cluster-wide dynamic config, so the properties file cannot change it
		// on a running cluster.
		k.setFile(t, kraftFile("4.4.0, tls: {}", "min.insync.replicas: 1, "))
		before := k.mainPIDs(t, kafkaUnit)
		k.mustOps(t, 0, "up", "--no-verify")
		for id := range k.machines {
			r := k.mustOps(t, 0, "config", "get", "broker", fmt.Sprint(id), "min.insync.replicas")
			wantAll(t, strings.Join(strings.Fields(r.stdout), " "), "min.insync.replicas 1 ")
		}
		if after := k.mainPIDs(t, kafkaUnit); !slices.Equal(after[:2], before[:2]) || after[2] == before[2] {
			t.Errorf("got PIDs %v after %v, want a restart only on kraft-3, because the setting is dynamic", after, before)
		}
		k.wantReceipt(t)
		k.mustOps(t, 0, "drift")
	})

	step(t, "lost machine", func(t *testing.T) {
		// A machine is lost along with its disk. Its replacement is a new voter and must take the old voter's place
		// in the quorum, or verify fails. No other node may be restarted before that.
		if err := testenv.Remove(t.Context(), kraftStack, "kraft-3"); err != nil {
			t.Fatal(err)
		}
		k.setFile(t, kraftFile("4.4.0, tls: {}", "min.insync.replicas: 1, queued.max.requests: 400, "))
		wantAll(t, k.mustOps(t, 0, "up").stdout, "cluster "+kraftStack+" is healthy")
	})

	const settings = "min.insync.replicas: 1, queued.max.requests: 400, "
	const twoDisks = "4.4.0, tls: {}, dataDirs: [/var/lib/weir/kafka, /var/lib/weir/second]"
	step(t, "new log directory", func(t *testing.T) {
		// Kafka does not start with an unformatted log directory, so a new disk must be formatted first. The same
		// rolling restart adds the plugin for the last steps.
		k.setFile(t, kraftFile(twoDisks+", plugins: ["+quotaPlugin+"]", settings, quotaSettings(k.brokers[0])))
		k.mustOps(t, 0, "up", "--no-verify")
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
		wantAll(t, k.mustOps(t, 0, "disk", "balance", "--yes").stdout, "/var/lib/weir/second", " complete: moved ")
		for i, n := range second() {
			if n <= had[i] {
				t.Errorf("%s: got %d replicas on the second disk, want more than %d", k.machines[i].Name, n, had[i])
			}
		}
		wantAll(t, k.mustOps(t, 0, "config", "get", "broker", "0", adminapi.DiskRate).stdout, "default")
	})

	l.finish(t)

	step(t, "plugin", func(t *testing.T) { wantThrottled(t, k.brokers, "throttled", true) })

	step(t, "plugin that is still in use", func(t *testing.T) {
		k.setFile(t, kraftFile(twoDisks, settings, quotaSettings(k.brokers[0])))
		k.wantRefused(t, "client.quota.callback.class: class "+quotaCallback+" was not found")
	})
}
