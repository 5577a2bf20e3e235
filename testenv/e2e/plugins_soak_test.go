//go:build soak

package e2e

import (
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/IBM/sarama"

	"weir/testenv"
)

var pluginsStack = stackName + "-plugins"

const pluginsConfig = `config:
  weir:cluster:
    machines:
      - {name: plugins-1, address: 172.30.190.11, container: true}
      - {name: plugins-2, address: 172.30.190.12, container: true}
      - {name: plugins-3, address: 172.30.190.13, container: true}
    containers: {subnet: 172.30.190.0/24}
    kafka:
      mode: kraft
      version: 4.3.2
      heap: 384m
      jvmOptions: "-XX:+UseSerialGC -XX:TieredStopAtLevel=1"
      plugins: [%s]
      config: {%slog.cleaner.dedupe.buffer.size: 4194304, offsets.topic.num.partitions: 3}
`

// Aiven's tiered storage, with a directory on each machine as the remote storage. It needs a class that Kafka 4.4 moved.
const (
	tieredPlugin = `{name: tiered, isolated: true, maven: ["io.aiven:tiered-storage-for-apache-kafka-core:1.0.0", ` +
		`"io.aiven:tiered-storage-for-apache-kafka-storage-filesystem:1.0.0"]}`
	tieredClassPath = `remote.log.storage.manager.class.path: "/opt/weir/kafka/current/plugins/tiered/*", `
	tieredSettings  = "remote.log.storage.system.enable: true, remote.log.storage.manager.class.name: io.aiven.kafka.tieredstorage.RemoteStorageManager, " +
		"remote.log.metadata.manager.listener.name: PLAINTEXT, rlmm.config.remote.log.metadata.topic.num.partitions: 1, remote.log.manager.task.interval.ms: 1000, " +
		"rsm.config.chunk.size: 65536, rsm.config.storage.root: /var/lib/weir/tmp/kafka, " +
		"rsm.config.storage.backend.class: io.aiven.kafka.tieredstorage.storage.filesystem.FileSystemStorage, "
)

// Two real plugins are added to a cluster under load, and one is removed again.
func TestPlugins_Lifecycle_Soak(t *testing.T) {
	k := kraft{project: newProject(t, pluginsStack)}
	for i := range 3 {
		k.machines = append(k.machines, testenv.Machine{Stack: pluginsStack, Name: fmt.Sprintf("plugins-%d", i+1)})
		k.brokers = append(k.brokers, fmt.Sprintf("172.30.190.%d:9092", 11+i))
	}
	sweep := func() {
		if _, err := testenv.Sweep(cleanupContext(t), pluginsStack); err != nil {
			t.Error(err)
		}
	}
	sweep() // clean up after a killed run
	t.Cleanup(sweep)
	t.Cleanup(func() {
		if t.Failed() {
			for _, m := range k.machines {
				journal, _ := m.Exec(cleanupContext(t), "sh", "-c", "journalctl -u weir-kafka -o cat | grep -A8 -E ' (ERROR|FATAL) ' | tail -n 30 | cut -c -300")
				t.Logf("%s:\n%s", m.Name, journal)
			}
		}
	})
	declare := func(t *testing.T, plugins, settings string) {
		if err := k.write(pluginsStack, fmt.Sprintf(pluginsConfig, plugins, settings)); err != nil {
			t.Fatal(err)
		}
	}
	up := func(t *testing.T) string { return k.mustOps(t, 0, "up", "--stack", pluginsStack, "--no-verify").all() }
	both, quotas := quotaPlugin+", "+tieredPlugin, quotaSettings(k.brokers[0])

	step(t, "no plugins", func(t *testing.T) {
		declare(t, "", "")
		up(t)
	})
	l := startLoad(t, "load", k.brokers)

	step(t, "missing classes", func(t *testing.T) {
		declare(t, both, quotas+tieredSettings+"metric.reporters: com.example.Reporter, ")
		k.wantRefused(t, "metric.reporters: class com.example.Reporter was not found", "is in the isolated plugin tiered")
		if locks, _ := filepath.Glob(filepath.Join(k.dir, "locks", "plugin-*.yaml")); len(locks) != 2 {
			t.Errorf("got the lock files %v, want one for each plugin", locks)
		}
	})

	step(t, "add", func(t *testing.T) {
		declare(t, both, quotas+tieredSettings+tieredClassPath)
		t.Log(up(t))
		k.wantReceipt(t)
		wantThrottled(t, k.brokers, "throttled", true)
	})

	step(t, "recover", func(t *testing.T) {
		p := newTestProject(t)
		output := p.mustOps(t, 0, slices.Concat([]string{"stack", "recover", "anew"}, authorizeNewKey(t, k.machines))...).all()
		wantAll(t, output, "the lock file of plugin quotas cannot be recovered")
		text, err := os.ReadFile(filepath.Join(p.dir, "Pulumi.anew.yaml"))
		if err != nil {
			t.Fatal(err)
		}
		wantAll(t, string(text), "io.strimzi:kafka-quotas-plugin:0.4.0", "name: tiered", "isolated: true")
	})

	step(t, "remove", func(t *testing.T) {
		declare(t, tieredPlugin, quotas+tieredSettings+tieredClassPath)
		k.wantRefused(t, "client.quota.callback.class: class "+quotaCallback+" was not found")
		declare(t, tieredPlugin, tieredSettings+tieredClassPath)
		wantNone(t, up(t), "cannot check")
		wantThrottled(t, k.brokers, "unthrottled", false)
		if dirs := strings.Fields(on(t, k.machines[0], "ls /opt/weir/kafka/current/plugins")); !slices.Equal(dirs, []string{"tiered"}) {
			t.Errorf("got the plugin directories %v, want only tiered", dirs)
		}
		k.mustOps(t, 0, "drift", "--stack", pluginsStack)
	})
	l.finish(t)

	step(t, "tiered storage", func(t *testing.T) {
		createPartition(t, k.brokers, "tiered", map[string]*string{"remote.storage.enable": new("true"), "segment.bytes": new("1048576")})
		producer, err := sarama.NewSyncProducer(k.brokers, loadConfig())
		if err != nil {
			t.Fatal(err)
		}
		defer producer.Close()
		for range 3 {
			if _, _, err := producer.SendMessage(&sarama.ProducerMessage{Topic: "tiered", Value: make(sarama.ByteEncoder, 750_000)}); err != nil {
				t.Fatal(err)
			}
		}
		eventually(t, "a segment is copied to the remote storage", func() bool {
			return slices.ContainsFunc(k.machines, func(m testenv.Machine) bool {
				return strings.Contains(on(t, m, "find /var/lib/weir/tmp/kafka -name '*.rsm-manifest'"), "tiered")
			})
		})
	})
}
