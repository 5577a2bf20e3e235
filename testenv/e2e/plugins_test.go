package e2e

import (
	"crypto/rand"
	"slices"
	"strings"
	"testing"

	"github.com/IBM/sarama"
)

// Strimzi's quota plugin, which limits all producers of a broker together.
const (
	quotaPlugin   = `{name: quotas, maven: ["io.strimzi:kafka-quotas-plugin:0.4.0"]}`
	quotaCallback = "io.strimzi.kafka.quotas.StaticQuotaCallback"
)

// quotaSettings returns the settings for a limit of 100 kB/s, which is far above the background load.
func quotaSettings(bootstrap string) string {
	return "client.quota.callback.class: " + quotaCallback + ", client.quota.callback.static.produce: 100000, " +
		`client.quota.callback.static.kafka.admin.bootstrap.servers: "` + bootstrap + `", `
}

// wantThrottled creates a topic, produces a burst of 1.5 MB, and checks whether the broker asked for a pause. The
// cluster has no client quotas, so only the plugin can cause that.
func wantThrottled(t *testing.T, brokers []string, topic string, want bool) {
	t.Helper()
	config := loadConfig()
	createPartition(t, brokers, topic, nil)
	producer, err := sarama.NewSyncProducer(brokers, config)
	if err != nil {
		t.Fatal(err)
	}
	defer producer.Close()
	for range 2 {
		value := make([]byte, 750_000)
		rand.Read(value)
		if _, _, err := producer.SendMessage(&sarama.ProducerMessage{Topic: topic, Value: sarama.ByteEncoder(value)}); err != nil {
			t.Fatal(err)
		}
	}
	var longest int64
	config.MetricRegistry.Each(func(name string, metric any) {
		if histogram, ok := metric.(interface{ Max() int64 }); ok && strings.HasPrefix(name, "throttle-time-in-ms") {
			longest = max(longest, histogram.Max())
		}
	})
	t.Logf("the producer was throttled for %d ms", longest)
	if (longest > 0) != want {
		t.Errorf("got a throttle time of %d ms, want throttling: %t", longest, want)
	}
}

// createPartition creates a topic with one partition and three replicas.
func createPartition(t *testing.T, brokers []string, topic string, settings map[string]*string) {
	t.Helper()
	admin, err := sarama.NewClusterAdmin(brokers, loadConfig())
	if err != nil {
		t.Fatal(err)
	}
	defer admin.Close()
	if err := admin.CreateTopic(topic, &sarama.TopicDetail{NumPartitions: 1, ReplicationFactor: 3, ConfigEntries: settings}, false); err != nil {
		t.Fatal(err)
	}
}

// wantRefused checks that `ops up` fails with the given findings of the class check, and restarts no broker.
func (k kraft) wantRefused(t *testing.T, findings ...string) {
	t.Helper()
	before := k.mainPIDs(t, kafkaUnit)
	output := k.mustOps(t, 1, "up", "--no-verify").all()
	wantAll(t, output, append(findings, "no services were changed", "docs/plugins.md#missing-classes")...)
	if after := k.mainPIDs(t, kafkaUnit); !slices.Equal(before, after) {
		t.Errorf("after the refusal: got PIDs %v, want %v", after, before)
	}
}
