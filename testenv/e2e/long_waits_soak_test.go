//go:build soak

package e2e

import (
	"fmt"
	"regexp"
	"strings"
	"testing"
	"time"

	"github.com/IBM/sarama"

	"weir/provision/fleet/progress"
	"weir/provision/kafka/client/adminapi"
	"weir/testenv"
)

const longWaitsConfig = `config:
  weir:cluster:
    machines:
      - {name: k-1, address: NET.11, container: true}
      - {name: k-2, address: NET.12, container: true}
      - {name: k-3, address: NET.13, container: true}
    containers: {subnet: NET.0/24}
    kafka:
      mode: kraft
      version: 4.4.0
      heap: 320m
      jvmOptions: "-XX:+UseSerialGC -XX:TieredStopAtLevel=1 -XX:SharedArchiveFile=/var/cache/weir/kafka-4.4.0.jsa"
      config: {log.cleaner.dedupe.buffer.size: 4194304}
      logLevels: {root: WARN}
      brokers: {k-1: 1, k-2: 2, k-3: 3}
    topics:
      - {name: big, partitions: 1, replicationFactor: 3, config: {leader.replication.throttled.replicas: "*"}}
`

const longWaitsNet = "172.30.20"

// newLongWaitsCluster returns a cluster with 300 MB in one partition, and its last machine.
func newLongWaitsCluster(t *testing.T) (reassignCluster, testenv.Machine) {
	t.Helper()
	c := reassignCluster{project: newTestProject(t), stack: stackName + "-waits", brokers: []string{longWaitsNet + ".11:9092", longWaitsNet + ".12:9092"}}
	sweep := func() {
		if _, err := testenv.Sweep(cleanupContext(t), c.stack); err != nil {
			t.Error(err)
		}
	}
	sweep()
	t.Cleanup(sweep)
	if err := c.write(c.stack, strings.ReplaceAll(longWaitsConfig, "NET", longWaitsNet)); err != nil {
		t.Fatal(err)
	}
	c.run(t, 0, "up --yes --no-verify")
	if err := c.producer(t).SendMessages(filler("big", 3000)); err != nil {
		t.Fatal(err)
	}
	return c, testenv.Machine{Stack: c.stack, Name: "k-3"}
}

func TestLongWaits_Soak(t *testing.T) {
	c, last := newLongWaitsCluster(t)
	t.Run("follows_a_catch-up_until_it_stalls", func(t *testing.T) { c.followsCatchUp(t, last) })
	t.Run("reports_log_recovery", func(t *testing.T) { c.reportsLogRecovery(t, last) })
	t.Run("reports_an_unreachable_machine", func(t *testing.T) {
		on(t, last, "iptables -A INPUT -p tcp -j REJECT --reject-with tcp-reset")
		wantAll(t, c.run(t, 1, "roll --only k-1 --timeout 15s --yes"), "no progress for 15s: machine k-3 is unreachable", "replaces: OLD-NAME")
	})
}

// throttleLeaders limits the replication traffic of brokers 1 and 2.
func (c reassignCluster) throttleLeaders(t *testing.T, bytesPerSecond int) {
	t.Helper()
	rate := sarama.IncrementalAlterConfigsEntry{Operation: sarama.IncrementalAlterConfigsOperationSet, Value: new(fmt.Sprint(bytesPerSecond))}
	for _, id := range []string{"1", "2"} {
		if err := c.admin(t).IncrementalAlterConfig(sarama.BrokerResource, id, map[string]sarama.IncrementalAlterConfigsEntry{adminapi.LeaderRate: rate}, false); err != nil {
			t.Fatal(err)
		}
	}
}

const emptyDisk = "systemctl stop weir-kafka.service; find /var/lib/weir/kafka -mindepth 1 -delete"

func TestCatchUp_SucceedsAfter15Minutes_Soak(t *testing.T) {
	c, m := newLongWaitsCluster(t)
	c.throttleLeaders(t, 265_000) // 19 minutes for the topic
	on(t, m, emptyDisk)
	up := c.start(t, "up --yes --no-verify")
	select {
	case <-up.done:
		t.Fatalf("ops up exited after %s:\n%s", time.Since(up.began), up.output())
	case <-time.After(15 * time.Minute):
	}
	up.wait(t, 0)
	c.run(t, 0, "verify --only brokers,partitions,replicas") // the topics check would report the throttle
}

func (c reassignCluster) followsCatchUp(t *testing.T, m testenv.Machine) {
	const cutReplication = "INPUT -p tcp --sport 9092 -j DROP"
	c.throttleLeaders(t, 600_000) // eight minutes for the topic
	on(t, m, emptyDisk)
	up := c.start(t, "up --yes --no-verify")
	figures := regexp.MustCompile(`catch-up of broker 3 on k-3: \d+ MiB left, \d+ KiB/s, about \d+ (min|s)`)
	up.until(t, "it shows the progress", func() bool { return figures.MatchString(up.output()) })
	select {
	case <-up.done:
		t.Fatal("ops up exited while the broker was copying")
	case <-time.After(progress.StallTimeout + 10*time.Second):
	}
	on(t, m, "iptables -A "+cutReplication)
	stopped := time.Now()
	out := up.wait(t, 1)
	if took := time.Since(stopped); took < progress.StallTimeout-30*time.Second || took > 5*time.Minute {
		t.Errorf("ops up failed %s after the catch-up had stopped, want four to five minutes", took)
	}
	wantAll(t, out, "no progress for 4m0s: catch-up of broker 3 on k-3: ", "hint: check the broker's log")
	if lines, limit := strings.Count(out, "catch-up of broker 3"), 2*int(time.Since(up.began).Minutes())+8; lines > limit {
		t.Errorf("the catch-up is shown on %d lines, want at most %d", lines, limit)
	}
	on(t, m, "iptables -D "+cutReplication)
	c.throttleLeaders(t, 1<<30)
	c.run(t, 0, "up --yes --no-verify")
}

// reportsLogRecovery suspends a broker while it recovers its logs after a crash, once it has read the 16 MiB that weir can measure.
func (c reassignCluster) reportsLogRecovery(t *testing.T, m testenv.Machine) {
	on(t, m, `systemctl kill --signal=KILL weir-kafka.service; systemctl restart weir-kafka.service
pid=$(systemctl show --property=MainPID --value weir-kafka.service)
timeout 120 sh -c "until grep -qs '^log-rec' /proc/$pid/task/*/comm; do sleep 0.02; done"
timeout 120 runuser -u weir-kafka -- sh -c "until read -r _ n </proc/$pid/io && [ \$n -ge 16777216 ]; do sleep 0.005; done"
kill -STOP "$pid"`)
	wantAll(t, c.run(t, 1, "roll --only k-1 --timeout 40s --yes"), "no progress for 40s: log loading of broker 3 on k-3: ", "MiB so far")
}
