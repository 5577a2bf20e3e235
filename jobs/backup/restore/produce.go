package restore

import (
	"bytes"
	"cmp"
	"context"
	"errors"
	"fmt"
	"math"
	"slices"

	"github.com/IBM/sarama"
	"github.com/cenkalti/backoff/v5"
	"github.com/twmb/franz-go/pkg/kmsg"

	"weir/jobs/backup/client"
	"weir/jobs/fetch"
)

// replicationTimeoutMillis is below the timeout of a request.
const replicationTimeoutMillis = 25_000

// send empties the builder into a partition, unless an earlier attempt has written that batch.
func (c *topicCopy) send(ctx context.Context, p *partitionCopy, b *builder) error {
	if b.count == 0 {
		return nil
	}
	m, end := c.topic.marker, p.Next+int64(b.count)
	batch, err := b.encode(m.Producer, m.ProducerEpoch, int32((p.Next-p.Base)&math.MaxInt32)) // sequence numbers wrap around
	switch {
	case err != nil:
	case p.Next >= p.written:
		err = c.produceOnce(ctx, p, batch, end)
	case end >= p.written && !m.ReadBack:
		err = c.checkLast(ctx, p, b)
	}
	if err != nil {
		return fmt.Errorf("partition %d: %w", p.id, err)
	}
	p.Next, p.Bytes = end, p.Bytes+int64(len(batch))
	b.reset()
	return nil
}

func (c *topicCopy) refresh(ctx context.Context) error {
	target, err := c.client.Topic(ctx, c.topic.Target)
	if err != nil {
		return err
	} else if target.ID() != c.topic.marker.TargetID || len(target.Leaders) < len(c.partitions) {
		return backoff.Permanent(errModified)
	}
	c.target.Store(target)
	return nil
}

// replicatedEnds returns the end offsets of the topic. It fails while one of the partitions, by default any, has records that are
// not replicated yet, because those can still be either committed or truncated.
func (c *topicCopy) replicatedEnds(ctx context.Context, partitions ...int32) (ends []int64, _ error) {
	if err := c.refresh(ctx); err != nil {
		return nil, err
	}
	t := c.target.Load()
	replicated := c.client.Offsets(ctx, client.HighWatermark, t)[t.Name]
	for i, end := range c.client.Offsets(ctx, client.LogEnd, t)[t.Name] {
		if (len(partitions) == 0 || slices.Contains(partitions, int32(i))) && (end.Err != nil || end != replicated[i]) {
			c.client.SwitchBroker()
			return nil, cmp.Or(end.Err, replicated[i].Err, error(sarama.ErrNotEnoughReplicasAfterAppend))
		}
		ends = append(ends, end.Offset)
	}
	return ends, nil
}

// produceOnce sends a batch again only if the log does not have it. Sequence numbers are not enough, because Kafka expires a
// producer by the timestamps of its records, which can be years old.
func (c *topicCopy) produceOnce(ctx context.Context, p *partitionCopy, batch []byte, end int64) error {
	sent := false
	_, err := client.Retry(ctx, func() (any, error) {
		if sent {
			if ends, err := c.replicatedEnds(ctx, p.id); err != nil || ends[p.id] == end {
				return nil, err
			} else if ends[p.id] != p.Next {
				return nil, backoff.Permanent(errModified)
			}
		}
		sent = true
		return nil, c.produce(ctx, p, batch)
	})
	return err
}

func (c *topicCopy) produce(ctx context.Context, p *partitionCopy, batch []byte) error {
	result, err := c.request(ctx, p.id, batch)
	switch {
	case errors.Is(err, sarama.ErrOutOfOrderSequenceNumber):
		return backoff.Permanent(refuse("let that restore finish, or stop it and run the command again", "another restore is writing to the topic"))
	case err != nil:
		c.client.SwitchBroker()
		return err
	case result.BaseOffset != p.Next:
		return backoff.Permanent(errModified)
	}
	return nil
}

func (c *topicCopy) request(ctx context.Context, partition int32, batch []byte) (*kmsg.ProduceResponseTopicPartition, error) {
	leader := c.target.Load().Leaders[partition].Address
	if leader == "" {
		return nil, sarama.ErrLeaderNotAvailable
	}
	response, err := client.Send[*kmsg.ProduceResponse](ctx, c.client, leader, &kmsg.ProduceRequest{
		Version: 9, Acks: int16(sarama.WaitForAll), TimeoutMillis: replicationTimeoutMillis,
		Topics: []kmsg.ProduceRequestTopic{{Topic: c.topic.Target, Partitions: []kmsg.ProduceRequestTopicPartition{{Partition: partition, Records: batch}}}},
	})
	if err != nil || len(response.Topics) != 1 || len(response.Topics[0].Partitions) != 1 {
		return nil, cmp.Or(err, sarama.ErrIncompleteResponse)
	}
	result := &response.Topics[0].Partitions[0]
	return result, client.Error(result.ErrorCode, result.ErrorMessage)
}

// checkLast verifies that the partition ends with the builder's records, before a resumed restore appends to it.
func (c *topicCopy) checkLast(ctx context.Context, p *partitionCopy, want *builder) error {
	response, err := (&client.Fetcher{Client: c.client}).FetchOne(ctx, new(*c.target.Load()), p.id, p.Next, 1)
	if err != nil {
		return err
	}
	var got builder
	records, _, err := new(fetch.Decoder).Next(response.RecordBatches)
	for records.Next() {
		got.add(&records.Record, 0)
	}
	if err == nil && (records.Record.Offset+1 != p.Next+int64(want.count) || got.first != want.first || !bytes.Equal(got.records, want.records)) {
		return errModified
	}
	return err
}
