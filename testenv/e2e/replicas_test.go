package e2e

import (
	"strings"
	"testing"

	"github.com/IBM/sarama"
)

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

func testDataDir_RejectsChangeThatLosesOnlyReplica(t *testing.T) {
	p := cluster(t)
	seedTopicOn(t, "kept-once", 0)
	config := strings.Replace(stackConfig, "kafka: {", "kafka: {dataDir: /srv/kafka, ", 1)
	p.setFile(t, config)
	r := p.mustOps(t, 1, "preview")
	p.setFile(t, stackConfig)
	wantAll(t, r.all(), "broker 0 would start on weir-1 without its data", "kept-once-0", "cp -a /var/lib/weir/kafka/. /srv/kafka/",
		"bin/ops topic reassign kept-once --replication-factor 2 --stack "+stackName)
}
