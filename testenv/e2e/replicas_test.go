package e2e

import (
	"fmt"
	"regexp"
	"strings"
	"testing"

	"github.com/IBM/sarama"
)

// laggingTopic is a topic with two replicas, one of which is out of the ISR.
type laggingTopic struct {
	topic, machine string
	lagging        int32
}

// seedTopicOn creates a single-partition topic with the given replicas and fills it with numbered messages.
func seedTopicOn(t *testing.T, topic string, replicas ...int32) {
	t.Helper()
	admin, err := sarama.NewClusterAdmin(brokers, loadConfig())
	if err != nil {
		t.Fatal(err)
	}
	defer admin.Close()
	inSync := "1"
	detail := &sarama.TopicDetail{
		NumPartitions: -1, ReplicationFactor: -1, ReplicaAssignment: map[int32][]int32{0: replicas},
		ConfigEntries: map[string]*string{"min.insync.replicas": &inSync},
	}
	if err := admin.CreateTopic(topic, detail, false); err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() {
		if admin, err := sarama.NewClusterAdmin(brokers, loadConfig()); err == nil {
			_ = admin.DeleteTopic(topic)
			_ = admin.Close()
		}
	})
	produceNumbered(t, brokers, topic, countedMessages)
}

// newLaggingTopic creates a topic on two brokers and stops the second, so that only the first remains in the
// ISR.
func newLaggingTopic(t *testing.T, ahead, lagging int32) laggingTopic {
	t.Helper()
	b := laggingTopic{topic: "kept-by-one", machine: fmt.Sprintf("weir-%d", lagging+1), lagging: lagging}
	seedTopicOn(t, b.topic, ahead, lagging)
	inside(t, b.machine, "systemctl", "stop", "weir-kafka.service")
	return b
}

var electHint = regexp.MustCompile("`bin/ops (topic elect --unclean [^`]*)`")

// lead starts the out-of-sync broker and makes it the leader, using the command that ops up suggests when it
// refuses to continue.
func (b laggingTopic) lead(t *testing.T, p project) {
	t.Helper()
	inside(t, b.machine, "systemctl", "start", "weir-kafka.service")
	var r result
	eventually(t, "the copy that was left behind is counted", func() bool {
		r = p.mustOps(t, 1, "up", "--stack", stackName, "--no-verify")
		return strings.Contains(r.all(), fmt.Sprintf("%s-0 (broker %d has %d records)", b.topic, b.lagging, countedMessages))
	})
	t.Logf("ops up said:\n%s", r.all())
	wantAll(t, r.all(), "no changes were made", "would start on weir-3 without its data")
	command := electHint.FindStringSubmatch(r.all())
	if command == nil {
		t.Fatal("it advises no election")
	}
	r = p.mustOps(t, 0, append(strings.Fields(command[1]), "--yes")...)
	t.Logf("ops %s said:\n%s", command[1], r.all())
}

func (b laggingTopic) wantKept(t *testing.T) {
	t.Helper()
	existingCluster{brokers: brokers}.wantMessages(t, b.topic, countedMessages)
}

func testDataDir_RejectsChangeThatLosesOnlyReplica(t *testing.T) {
	p := cluster(t)
	seedTopicOn(t, "kept-once", 0)
	config := strings.Replace(stackConfig, "kafka: {", "kafka: {dataDir: /srv/kafka, ", 1)
	if err := p.write(stackName, config); err != nil {
		t.Fatal(err)
	}
	r := p.mustOps(t, 1, "preview", "--stack", stackName)
	if err := p.write(stackName, stackConfig); err != nil {
		t.Fatal(err)
	}
	wantAll(t, r.all(), "broker 0 would start on weir-1 without its data", "kept-once-0", "cp -a /var/lib/weir/kafka/. /srv/kafka/",
		"bin/ops topic reassign kept-once --replication-factor 2 --stack "+stackName)
}
