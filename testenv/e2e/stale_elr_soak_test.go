//go:build soak

package e2e

import (
	"testing"

	"github.com/IBM/sarama"
)

// If a partition has fewer replicas than min.insync.replicas, Kafka keeps the source of a move among its eligible leaders.
// It then waits for that broker after the only replica has crashed.
func TestStaleELR_Soak(t *testing.T) {
	c := startRecreatedCluster(t)
	check(t, c.admin(t).CreateTopic("one", &sarama.TopicDetail{NumPartitions: -1, ReplicationFactor: -1, ReplicaAssignment: map[int32][]int32{0: {2}}}, false))
	c.fill(t, "one")
	c.run(t, 0, "topic reassign one --to 3 --yes")
	c.on(t, "k-3", "systemctl kill -s KILL weir-kafka.service; systemctl stop weir-kafka.service")

	const election = "topic elect"
	for _, out := range []string{c.run(t, 1, "repair --yes --no-verify"), c.run(t, 10, "doctor")} {
		wantAll(t, out, election, "--unclean one")
		wantNone(t, out, "one of brokers [2]")
	}
	c.run(t, 0, election+" --unclean one --yes")
	c.run(t, 0, "repair --yes --no-verify")
	c.run(t, 0, "roll --yes")
	if n := c.count(t, "one"); n != recreatedRecords {
		t.Errorf("the topic has %d of %d records", n, recreatedRecords)
	}
}
