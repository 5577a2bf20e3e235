package popularity

import (
	"context"
	"errors"
	"fmt"
	"sync"
	"time"

	"github.com/IBM/sarama"

	"weir/jobs/behavior"
	"weir/jobs/cluster"
	"weir/jobs/popularity/snapshot"
)

// sendBound limits how long one attempt to send may take; deliveries try again.
const sendTimeout = 30 * time.Second

// publisher sends the calculator's messages to the cluster.
type publisher struct {
	client          sarama.Client
	producer        sarama.SyncProducer
	snapshotTopic   string
	deadLetterTopic string
	inputTopic      string
	// old tells that the brokers support neither headers nor timestamps.
	legacy bool
	// sure holds the partitions of which no letter in the outbox has arrived.
	mu       sync.Mutex
	verified map[int32]bool
	// fence is nil if no other process can own a partition, and if the brokers do not support it.
	fence *fence
}

// newPublisher connects. Sending is idempotent, so that order is kept and the
// library's own retries repeat nothing.
func newPublisher(s Settings) (*publisher, error) {
	config := cluster.ProducerConfig(clientID, s.Version, sendTimeout)
	if err := cluster.ConfigureAuth(config); err != nil {
		return nil, err
	}
	config.Producer.Compression = sarama.CompressionLZ4 // snapshots are repetitive text
	if s.Version.Old() {
		config.Producer.Compression = sarama.CompressionGZIP // what such brokers called LZ4 is another format (KAFKA-3160)
	}
	config.Producer.Partitioner = func(topic string) sarama.Partitioner {
		if topic == s.SnapshotTopic {
			return inputPartitioner{}
		}
		return sarama.NewHashPartitioner(topic)
	}
	client, err := sarama.NewClient(s.Brokers, config)
	if err != nil {
		return nil, fmt.Errorf("connect to %v for sending: %w", s.Brokers, err)
	}
	producer, err := sarama.NewSyncProducerFromClient(client)
	if err != nil {
		return nil, errors.Join(fmt.Errorf("connect to %v for sending: %w", s.Brokers, err), client.Close())
	}
	return &publisher{
		client: client, producer: producer, legacy: s.Version.Old(), verified: map[int32]bool{},
		snapshotTopic: s.SnapshotTopic, deadLetterTopic: s.DeadLetterTopic, inputTopic: s.Topic,
	}, nil
}

// awaitPublisher calls newPublisher until a broker lets it send, up to AwaitLimit: the
// broker that is asked for a producer id may be down.
func awaitPublisher(ctx context.Context, s Settings) (*publisher, error) {
	ctx, cancel := context.WithTimeout(ctx, cluster.AwaitLimit)
	defer cancel()
	for attempt := 1; ; attempt++ {
		o, err := newPublisher(s)
		if err == nil {
			return o, nil
		}
		if cluster.Pause(ctx, attempt) != nil {
			return nil, errors.Join(err, ctx.Err())
		}
	}
}

// within waits for something to end, up to a limit; it says whether it ended.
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

// byInput keeps all snapshot messages of an input partition in one partition,
// and so in order, also where somebody gave the snapshot topic more than one.
type inputPartitioner struct{}

func (inputPartitioner) Partition(m *sarama.ProducerMessage, partitions int32) (int32, error) {
	return m.Metadata.(int32) % partitions, nil
}

func (inputPartitioner) RequiresConsistency() bool { return true }

// newTop returns a top in its published form, with the offsets at which it was made.
func (l *Ledger) newTop(now time.Time, top []Ranked, offsets map[int32]int64, s Settings) snapshot.Top {
	t := snapshot.Top{
		Topic: l.identity.Topic, State: l.identity.Published(), Time: now.UnixMilli(), Weights: s.Weights.String(), WindowSeconds: int64(s.Window / time.Second),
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

// mostTop bounds a published top: brokers take a message of 1 MB by default
// (message.max.bytes), with its key and header.
const maxTopBytes = 1_000_000

// publishTop sends a top: as many of its pages as fit into a message.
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

// publish sends the changes.
func (o *publisher) publish(ctx context.Context, all []publication) error {
	var waiting batch
	for _, p := range all {
		err := p.messages(func(key string, value []byte) error {
			return o.add(ctx, &waiting, p.marker.Partition, key, value)
		})
		if err != nil {
			return err
		}
	}
	return o.sendFenced(ctx, waiting)
}

// tell sends messages about input partitions in such a way that none of an earlier owner
// arrives after them.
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

// tellOf sends news of one input partition to a partition of the topic.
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

// batch is messages that are sent together.
type batch []*sarama.ProducerMessage

// add adds a message to a batch, which is sent once it is full.
func (o *publisher) add(ctx context.Context, b *batch, partition int32, key string, value []byte) error {
	*b = append(*b, o.message(partition, key, value))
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

// message returns a message for the snapshot topic about an input partition;
// without a value it deletes the earlier ones with its key.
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

// first unpacks the library's list of errors, one a message.
func firstError(err error) error {
	var all sarama.ProducerErrors
	if errors.As(err, &all) && len(all) > 0 {
		return fmt.Errorf("%d messages: %w", len(all), all[0].Err)
	}
	return err
}
