package topics

import (
	"strings"
	"testing"

	"weir/ops/internal/app/apptest"
	"weir/provision/inventory"
	"weir/provision/kafka"
)

func TestWarnNeedsAll(t *testing.T) {
	cluster := inventory.Cluster{Kafka: &inventory.Kafka{MinInsyncReplicas: 2}, Topics: []inventory.Topic{{Name: "strict", NeedsAllReplicas: true}}}
	for _, c := range []struct {
		topic kafka.Topic
		want  string
	}{
		{kafka.Topic{Name: "clicks", ReplicationFactor: 3}, ""},
		{kafka.Topic{Name: "clicks", ReplicationFactor: 2}, "topic clicks requires every replica to be in sync for acks=all writes (it has 2 replicas), so those writes fail whenever one of its brokers is down or restarting; set min.insync.replicas=1"},
		{kafka.Topic{Name: "strict", ReplicationFactor: 2}, ""},
	} {
		a, output := apptest.WithInput(t, "")
		commands{a}.warnNeedsAll(c.topic, cluster)
		if got := output.String(); !strings.Contains(got, c.want) || c.want == "" && got != "" {
			t.Errorf("%+v: got %q, want %q", c.topic, got, c.want)
		}
	}
	if got := writable(kafka.Topic{ReplicationFactor: 2}, cluster).Config["min.insync.replicas"]; got != "1" {
		t.Errorf("a new topic with two replicas: got min.insync.replicas=%q, want 1", got)
	}
}
