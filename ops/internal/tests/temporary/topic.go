package temporary

import (
	"cmp"
	"context"
	"fmt"
	"time"

	"github.com/IBM/sarama"

	"weir/ops/internal/tests/keeper"
	"weir/provision/kafka/client/adminapi"
	"weir/provision/remote/timeout"
)

// leaderPoll is the interval between attempts to reach the leaders of a new topic, which take a few milliseconds.
const leaderPoll = 5 * time.Millisecond

// createTopic returns once every partition has a leader that serves. The name is new, so there are no leftover
// settings to clear, as cluster.Admin would over SSH.
func (c *cluster) createTopic(ctx context.Context, t keeper.Topic) (err error) {
	const brokerDefault = -1
	if c.session == nil { // a secured cluster's first connection is the slow part
		if c.session, err = c.connect(ctx); err != nil {
			return err
		}
	}
	client, err := c.session.Client(ctx)
	if err != nil {
		return err
	}
	detail := &sarama.TopicDetail{
		NumPartitions: cmp.Or(t.Partitions, 1), ReplicationFactor: brokerDefault, ConfigEntries: map[string]*string{},
	}
	for key, value := range t.Config {
		detail.ConfigEntries[key] = &value
	}
	failed, err := adminapi.CreateTopics(client, map[string]*sarama.TopicDetail{t.Name: detail})
	if err = cmp.Or(err, failed[t.Name]); err != nil {
		return fmt.Errorf("create topic %s: %w", t.Name, err)
	}
	for partition := int32(0); partition < detail.NumPartitions; {
		if _, err := client.GetOffset(t.Name, partition, sarama.OffsetNewest); err == nil {
			partition++
		} else if cause := timeout.Pause(ctx, leaderPoll); cause != nil {
			return fmt.Errorf("wait for the leader of %s-%d: %w; last attempt: %w", t.Name, partition, cause, err)
		}
	}
	return nil
}
