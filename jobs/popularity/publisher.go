package popularity

import (
	"context"
	"errors"
	"fmt"
	"sync"
	"time"

	"github.com/IBM/sarama"

	"weir/jobs/behavior"
	"weir/jobs/kafkaclient"
	"weir/jobs/popularity/snapshot"
)

// sendTimeout limits a single send attempt. Retrying is left to the delivery.
const sendTimeout = 30 * time.Second

// publisher sends the calculator's messages to the cluster.
type publisher struct {
	client          sarama.Client
	producer        sarama.SyncProducer
	snapshotTopic   string
	deadLetterTopic string
	inputTopic      string
	// legacy is true if the brokers support neither record headers nor timestamps.
	legacy bool
	// mu guards verified, the set of partitions whose pending dead letters are known to be unsent.
	mu       sync.Mutex
	verified map[int32]bool
	// fence is nil if the brokers do not support fencing.
	fence *fence
	// acknowledged, unless it is nil, receives the place and the checksum of each published marker.
	acknowledged func(place, uint32)
}

// newPublisher connects to the cluster. The producer is idempotent, so sarama's internal retries neither
// reorder nor duplicate messages.
func newPublisher(s Settings) (*publisher, error) {
	config := kafkaclient.ProducerConfig(clientID, s.Version, sendTimeout)
	if err := kafkaclient.ConfigureAuth(config); err != nil {
		return nil, err
	}
	config.Producer.Compression = sarama.CompressionLZ4 // snapshots compress well
	if s.Version.IsLegacy() {
		config.Producer.Compression = sarama.CompressionGZIP // legacy brokers use an incompatible LZ4 framing (KAFKA-3160)
	}
	config.Producer.Partitioner = func(topic string) sarama.Partitioner {
		if topic == s.SnapshotTopic {
			return inputPartitioner{}
		}
		return sarama.NewHashPartitioner(topic)
	}
	client, err := sarama.NewClient(s.Brokers, config)
	if err != nil {
		return nil, fmt.Errorf("connect producer to %v: %w", s.Brokers, err)
	}
	producer, err := sarama.NewSyncProducerFromClient(client)
	if err != nil {
		return nil, errors.Join(fmt.Errorf("create producer for %v: %w", s.Brokers, err), client.Close())
	}
	return &publisher{
		client: client, producer: producer, legacy: s.Version.IsLegacy(), verified: map[int32]bool{},
		snapshotTopic: s.SnapshotTopic, deadLetterTopic: s.DeadLetterTopic, inputTopic: s.Topic,
	}, nil
}

// awaitPublisher retries newPublisher for up to AwaitLimit, because the broker chosen for the InitProducerId
// request may be down.
func awaitPublisher(ctx context.Context, s Settings) (*publisher, error) {
	ctx, cancel := context.WithTimeout(ctx, kafkaclient.AwaitLimit)
	defer cancel()
	for attempt := 1; ; attempt++ {
		o, err := newPublisher(s)
		if err == nil {
			return o, nil
		}
		if kafkaclient.Pause(ctx, attempt) != nil {
			return nil, errors.Join(err, ctx.Err())
		}
	}
}

// callWithTimeout runs fn and reports whether it returned within the limit.
func callWithTimeout(limit time.Duration, fn func() error) (finished bool, err error) {
	done := make(chan error, 1)
	go func() { done <- fn() }()
	select {
	case err := <-done:
		return true, err
	case <-time.After(limit):
		return false, nil
	}
}

func (o *publisher) close() error { return errors.Join(o.producer.Close(), o.client.Close()) }

// inputPartitioner sends all snapshot messages of an input partition to the same partition. This keeps them in
// order even if the snapshot topic has more than one partition.
type inputPartitioner struct{}

func (inputPartitioner) Partition(m *sarama.ProducerMessage, partitions int32) (int32, error) {
	return m.Metadata.(int32) % partitions, nil
}

func (inputPartitioner) RequiresConsistency() bool { return true }

// newTop converts a ranking and the offsets that it is based on to the published form.
func (l *Ledger) newTop(now time.Time, top []Ranked, offsets map[int32]int64, s Settings) snapshot.Top {
	t := snapshot.Top{
		Topic: l.identity.Topic, State: l.identity.Published(), Writer: l.identity.Writer,
		Time: now.UnixMilli(), Weights: s.Weights.String(), WindowSeconds: int64(s.Window / time.Second),
		Offsets: offsets, Pages: make([]snapshot.Ranked, len(top)),
	}
	clicks, stay, likes := s.Weights.Parts()
	for i, r := range top {
		text := func(part behavior.Weights) string { return part.Popularity(r.Sums).String() }
		t.Pages[i] = snapshot.Ranked{Page: r.Page, Popularity: r.Popularity.String(), Clicks: text(clicks), Stay: text(stay), Likes: text(likes)}
	}
	return t
}

// sendBatch is the number of snapshot messages that are encoded and sent at a time.
const sendBatch = 10_000

// maxTopBytes is the maximum encoded size of a published ranking. By default, brokers accept messages of 1 MB
// including key and header (message.max.bytes).
const maxTopBytes = 1_000_000

// publishTop sends a ranking, truncated if necessary to fit in one message.
func (o *publisher) publishTop(top snapshot.Top) error {
	value, err := top.Encode()
	for err == nil && len(value) > maxTopBytes && len(top.Pages) > 0 {
		top.Pages = top.Pages[:len(top.Pages)/2]
		value, err = top.Encode()
	}
	if err != nil {
		return err
	}
	return o.send([]*sarama.ProducerMessage{o.message(0, snapshot.TopKey, value)})
}

// publish sends the publications to the snapshot topic.
func (o *publisher) publish(ctx context.Context, all []publication) error {
	var waiting, markers batch
	for _, p := range all {
		var last *sarama.ProducerMessage
		err := p.messages(func(key string, value []byte) error {
			last = o.message(p.marker.Partition, key, value)
			return o.add(ctx, &waiting, last)
		})
		if err != nil {
			return err
		}
		markers = append(markers, last)
	}
	if err := o.sendFenced(ctx, waiting); err != nil {
		return err
	}
	if o.acknowledged == nil {
		return nil
	}
	for _, m := range markers {
		key, value := m.Key.(sarama.StringEncoder), m.Value.(sarama.ByteEncoder)
		o.acknowledged(place{m.Partition, m.Offset}, checksum([]byte(key), value))
	}
	return nil
}

// sendFenced sends snapshot messages so that no message from a previous owner of their input partitions can be
// appended after them.
func (o *publisher) sendFenced(ctx context.Context, msgs batch) error {
	if o.fence == nil {
		return o.send(msgs)
	}
	partitions, err := o.client.Partitions(o.snapshotTopic)
	for len(msgs) > 0 && err == nil {
		input, n := msgs[0].Metadata, 1
		for n < len(msgs) && msgs[n].Metadata == input {
			n++
		}
		var to int32
		if to, err = (inputPartitioner{}).Partition(msgs[0], int32(len(partitions))); err == nil {
			err = o.sendPartition(ctx, input.(int32), to, msgs[:n])
		}
		msgs = msgs[n:]
	}
	return err
}

// sendPartition sends the messages of one input partition to a partition of the snapshot topic. It falls back
// to the regular producer if fencing is unavailable.
func (o *publisher) sendPartition(ctx context.Context, partition, to int32, msgs batch) error {
	fenced, err := o.fence.send(ctx, partition, to, msgs)
	switch {
	case err != nil:
		return fmt.Errorf("publish to %s: %w", o.snapshotTopic, err)
	case fenced:
		return nil
	}
	return o.send(msgs)
}

// batch is a list of messages that are sent together.
type batch []*sarama.ProducerMessage

// add appends a message to b and flushes b when it is full.
func (o *publisher) add(ctx context.Context, b *batch, m *sarama.ProducerMessage) error {
	*b = append(*b, m)
	if len(*b) < sendBatch {
		return nil
	}
	err := ctx.Err()
	if err == nil {
		err = o.sendFenced(ctx, *b)
	}
	*b = (*b)[:0]
	return err
}

// message builds a snapshot message for an input partition. A nil value makes it a tombstone.
func (o *publisher) message(partition int32, key string, value []byte) *sarama.ProducerMessage {
	m := &sarama.ProducerMessage{Topic: o.snapshotTopic, Key: sarama.StringEncoder(key), Metadata: partition}
	if value != nil {
		m.Value = sarama.ByteEncoder(value)
	}
	return m
}

func (o *publisher) send(batch []*sarama.ProducerMessage) error {
	if err := firstError(o.producer.SendMessages(batch)); err != nil {
		return fmt.Errorf("publish to %s: %w", o.snapshotTopic, err)
	}
	return nil
}

// firstError reduces sarama's list of per-message errors to a count and the first error.
func firstError(err error) error {
	var all sarama.ProducerErrors
	if errors.As(err, &all) && len(all) > 0 {
		return fmt.Errorf("failed to send %d message(s): %w", len(all), all[0].Err)
	}
	return err
}
