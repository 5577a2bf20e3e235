//go:build soak

package e2e

import (
	"context"
	"testing"

	"github.com/IBM/sarama"

	"weir/jobs/fetch"
	"weir/jobs/kafkaclient"
)

// After an unclean leader election, new records overwrite the offsets of the lost ones. A reader that had
// consumed the lost records must detect the divergence.
func TestFetch_DetectsLogTruncation_Soak(t *testing.T) {
	l := newFloodTopic(t, "lost-end-of-others") // used only for its clients; nothing is written to this topic
	const topic = "lost-end"
	seedTopicOn(t, topic, 0, 1)
	yes := "true"
	unclean := map[string]sarama.IncrementalAlterConfigsEntry{"unclean.leader.election.enable": {Operation: sarama.IncrementalAlterConfigsOperationSet, Value: &yes}}
	if err := l.admin.IncrementalAlterConfig(sarama.TopicResource, topic, unclean, false); err != nil {
		t.Fatal(err)
	}
	const stop, start = "stop", "start"
	do := func(what, machine string) { inside(t, machine, "systemctl", what, "weir-kafka.service") }
	t.Cleanup(func() {
		for _, name := range []string{"weir-1", "weir-2"} {
			_, _ = machine(name).Exec(cleanupContext(t), "systemctl", start, "weir-kafka.service")
		}
	})
	do(stop, "weir-1")
	produceNumbered(t, brokers[1:], topic, countedMessages)
	do(stop, "weir-2")
	do(start, "weir-1")
	l.until("the copy that was behind leads", func() bool {
		_ = l.client.RefreshMetadata(topic)
		leader, err := l.client.Leader(topic, 0)
		return err == nil && leader.ID() == 0
	})
	produceNumbered(t, brokers, topic, countedMessages)
	do(start, "weir-2")
	l.until("all brokers are in sync", l.healthy)

	const lostEpoch = 1 // broker 1 led in epoch 1, broker 0 in epoch 0
	place := fetch.Position{Topic: topic, Next: countedMessages + 5, LeaderEpoch: lostEpoch}
	ctx, cancel := context.WithTimeout(t.Context(), floodTimeout)
	defer cancel()
	described, err := kafkaclient.AwaitDescription(ctx, l.client, topic)
	if err != nil {
		t.Fatal(err)
	}
	place.TopicID = described.ID
	chunk, err := fetch.Check(ctx, l.client, place)
	if err != nil || chunk.Break == nil || chunk.Next != countedMessages {
		t.Errorf("got %+v and %v, want a break that continues at %d", chunk, err, countedMessages)
	}
}
