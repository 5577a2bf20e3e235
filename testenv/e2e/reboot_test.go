package e2e

import (
	"context"
	"errors"
	"fmt"
	"strings"
	"sync"
	"testing"
	"time"

	"weir/provision/kafka"
	kafkacluster "weir/provision/kafka/cluster"
)

// After a host reboot, the containers are stopped but keep their disks.
func testUp_RestoresClusterAfterHostReboot(t *testing.T) {
	p := cluster(t)
	inside(t, "weir-1", tools+"kafka-topics.sh", "--bootstrap-server", "172.30.78.11:9092", "--create", "--topic", "kept", "--replication-factor", "3", "--partitions", "1")
	inside(t, "weir-1", "sh", "-c", "echo written before the reboot | "+tools+"kafka-console-producer.sh --bootstrap-server 172.30.78.11:9092 --topic kept")
	for _, name := range []string{"weir-1", "weir-2", "weir-3"} {
		if err := machine(name).Kill(t.Context()); err != nil {
			t.Fatal(err)
		}
	}
	stopWatching := watchTopicExists(t, "kept")
	r := p.mustOps(t, 0, "up", "--stack", stackName)
	stopWatching()
	if strings.Contains(r.stdout, ": no changes") {
		t.Errorf("up found three stopped machines as they should be:\n%s", r.all())
	}
	out := inside(t, "weir-2", tools+"kafka-console-consumer.sh", "--bootstrap-server", "172.30.78.12:9092", "--topic", "kept",
		"--from-beginning", "--max-messages", "1", "--timeout-ms", "60000")
	wantAll(t, out, "written before the reboot")
	inside(t, "weir-1", tools+"kafka-topics.sh", "--bootstrap-server", "172.30.78.11:9092", "--delete", "--topic", "kept")
}

// On Debian, updates that require a reboot create /run/reboot-required, which the reboot clears.
func testRollingReboot_RebootsOnlyMachinesThatRequireIt(t *testing.T) {
	p := cluster(t)
	roll := []string{"roll", "--reboot", "--if-required", "--stack", stackName}
	inside(t, "weir-2", "touch", "/run/reboot-required")
	before := bootTimes(t)
	wantAll(t, p.mustOps(t, 0, append(roll, "--yes")...).stdout, "1 machine rebooted in", "receipt: ")
	after := bootTimes(t)
	if after[0] != before[0] || after[1] == before[1] || after[2] != before[2] {
		t.Errorf("the machines started at %v, were at %v; want weir-2 alone to have started again", after, before)
	}
	for _, unit := range []string{"weir-zookeeper", "weir-kafka", "weir-job-popularity"} {
		inside(t, "weir-2", "systemctl", "is-active", unit)
	}
	if moved := unpreferred(t, brokers); len(moved) > 0 {
		t.Errorf("not led by their preferred leaders: %v", moved)
	}
	wantAll(t, p.mustOps(t, 0, append(roll, "--dry-run")...).stdout, "weir-2  (no reboot required)", "nothing to reboot")
}

// bootTimes returns the start time of PID 1 on each machine, in host clock ticks.
func bootTimes(t *testing.T) (all [3]string) {
	t.Helper()
	for i := range all {
		all[i] = strings.Fields(inside(t, fmt.Sprintf("weir-%d", i+1), "cat", "/proc/1/stat"))[21]
	}
	return all
}

// watchTopicExists repeatedly describes a topic on every broker until end is called, and fails the test if the
// topic is ever reported missing. A starting broker knows no topics at first, and the client must not mistake
// that for a deletion.
func watchTopicExists(t *testing.T, topic string) (end func()) {
	t.Helper()
	version, _ := kafka.LookUp(kafka.DefaultVersion)
	ctx, cancel := context.WithCancel(t.Context())
	var wg sync.WaitGroup
	for _, broker := range brokers {
		admin, err := kafkacluster.NewAdmin([]string{broker}, version, nil, nil)
		if err != nil {
			t.Fatal(err)
		}
		wg.Go(func() {
			defer admin.Close()
			failures, found := 0, 0
			for ctx.Err() == nil {
				_, err := admin.Describe(ctx, topic)
				switch {
				case errors.Is(err, kafka.ErrNoTopic):
					t.Errorf("broker %s says that there is no topic %s", broker, topic)
					return
				case err != nil:
					failures++
				default:
					found++
				}
				select {
				case <-ctx.Done():
				case <-time.After(describeInterval):
				}
			}
			if failures == 0 || found == 0 {
				t.Errorf("broker %s did not answer %d times, and did %d times; want both while it starts", broker, failures, found)
			}
		})
	}
	return func() {
		cancel()
		wg.Wait()
	}
}

// describeInterval is much shorter than the window in which a starting broker has no metadata.
const describeInterval = 5 * time.Millisecond
