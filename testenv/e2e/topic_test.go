package e2e

import (
	"strings"
	"testing"
)

// withTopic returns the shared cluster's config with one additional topic.
func withTopic(line string) string {
	const first = "      - {name: user-behavior-topic, partitions: 3, replicationFactor: 3}\n"
	return strings.Replace(stackConfig, first, first+"      - "+line+"\n", 1)
}

func testTopic_CreateUpdateAndDelete(t *testing.T) {
	p := cluster(t)
	t.Cleanup(func() { p.setFile(t, stackConfig) })
	up := func(code int, line string) result {
		t.Helper()
		config := stackConfig
		if line != "" {
			config = withTopic(line)
		}
		p.setFile(t, config)
		return p.mustOps(t, code, "up", "--no-verify")
	}
	up(0, "{name: scratch, partitions: 2, replicationFactor: 2}")
	wantAll(t, described("scratch", t), "PartitionCount: 2", "ReplicationFactor: 2")

	up(0, "{name: scratch, partitions: 4, replicationFactor: 2, config: {retention.ms: 600000}}")
	wantAll(t, described("scratch", t), "PartitionCount: 4", "retention.ms=600000")

	up(0, "{name: scratch, partitions: 4, replicationFactor: 3, config: {retention.ms: 600000}}")
	wantAll(t, described("scratch", t), "ReplicationFactor: 3", "retention.ms=600000")
	wantNone(t, described("scratch", t), "throttled.replicas")
	if r := up(0, "{name: scratch, partitions: 4, replicationFactor: 3, config: {retention.ms: 600000}}"); !strings.Contains(r.stdout, ": no changes") {
		t.Errorf("got changes in the next update, want none:\n%s", r.all())
	}

	up(0, "{name: scratch, partitions: 4, replicationFactor: 2, config: {retention.ms: 600000}}")
	wantAll(t, described("scratch", t), "ReplicationFactor: 2")
	up(0, "")
	wantAll(t, described("scratch", t), "PartitionCount: 4") // an undeclared topic is kept

	const deletable = "{name: scratch, partitions: 4, replicationFactor: 2, config: {retention.ms: 600000}, deleteData: true}"
	wantAll(t, up(0, deletable).all(), "topic scratch already exists")
	wantAll(t, up(0, "").all(), "this stack adopted it")
	wantAll(t, described("scratch", t), "PartitionCount: 4") // an adopted topic is kept, despite deleteData

	// Changing deleteData from false to true makes the stack the topic's owner.
	up(0, strings.Replace(deletable, "true", "false", 1))
	up(0, deletable)
	up(0, "")
	eventually(t, "the topic is gone", func() bool { return !strings.Contains(listed(t), "scratch") })
}

func described(topic string, t *testing.T) string {
	t.Helper()
	return inside(t, "weir-1", tools+"kafka-topics.sh", "--bootstrap-server", "172.30.78.11:9092", "--describe", "--topic", topic)
}

func listed(t *testing.T) string {
	t.Helper()
	return inside(t, "weir-1", tools+"kafka-topics.sh", "--bootstrap-server", "172.30.78.11:9092", "--list")
}

func testCalculator_SendsBadRecordToDeadLetterTopic(t *testing.T) {
	p := cluster(t)
	inside(t, "weir-3", "sh", "-c", "echo 'page1|many|0.5|1' | "+tools+"kafka-console-producer.sh --bootstrap-server 172.30.78.13:9092 --topic user-behavior-topic")
	out := inside(t, "weir-3", tools+"kafka-console-consumer.sh", "--bootstrap-server", "172.30.78.13:9092", "--topic", "user-behavior-topic.dead-letter",
		"--from-beginning", "--max-messages", "1", "--timeout-ms", "60000", "--property", "print.headers=true", "--property", "print.key=true")
	wantAll(t, out, "page1|many|0.5|1", "clicks")
	p.mustOps(t, 0, "verify", "--only", "jobs")
}
