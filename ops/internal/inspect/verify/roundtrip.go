package verify

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/IBM/sarama"

	"weir/ops/internal/inspect/status"
	"weir/ops/internal/topics/records"
	"weir/provision/remote/parallel"
	"weir/provision/remote/timeout"
)

const (
	// probeIOLimit bounds producing and consuming through all leaders. It allows three attempts against an
	// unresponsive leader (3 s each).
	probeIOLimit = 12 * time.Second
	// sendLimit stops sending if the cluster is slow under load. The messages sent by then are evaluated.
	sendLimit = 6 * time.Second
	// Each leader gets up to probeMessages messages within sendTime. A slower cluster gets only
	// minProbeMessages, because each message costs a write and a read on every replica.
	probeMessages    = 100
	minProbeMessages = 10
	sendTime         = 500 * time.Millisecond
)

// partitionProbe holds the result of probing one partition.
type partitionProbe struct {
	partition, leader int32
	// from is the end offset before the first message, and to is the offset after the last message.
	from, to int64
	acked    latencies
	tally    *tally
	// records holds the records that the leader returned for that range.
	records []storedRecord
	// stamp is the offset of the leader's clock.
	stamp status.Offset
	err   error
}

type probeResult struct {
	partitions []partitionProbe
	err        error
}

// probePartitions produces messages through every leader of the probe topic and reads them back. The result is
// shared by all checks.
func (c *checker) probePartitions(ctx context.Context) ([]partitionProbe, error) {
	topic := c.probeTopicReady(ctx)
	if topic.err != nil {
		return nil, topic.err
	}
	p, err := c.probeResults.since(ctx, time.Time{}, func() (p probeResult) {
		ctx, cancel := c.bounded(c.ctx, probeIOLimit, "timed out after")
		defer cancel()
		p.partitions, p.err = c.probeLeaders(ctx, topic)
		return p
	})
	if err == nil {
		err = p.err
	}
	return p.partitions, err
}

// repairProbeTopic restores the probe topic's config. It ignores a broker that fails to return the config,
// because the probe messages will expose that broker.
func (c *checker) repairProbeTopic(ctx context.Context, topic probeTopic) error {
	if c.Registry() != nil {
		return nil // old brokers do not support DescribeConfigs
	}
	machine := brokerMachine(c.cluster, topic.leaders[0])
	found, err := c.queryBrokerSettings(machine, []string{ProbeTopic})
	if err != nil {
		return nil
	}
	return c.repairTopicConfig(ctx, found.topics[ProbeTopic], len(topic.replicas[0]))
}

// probeLeaders prepares the topic, the producer and the end offsets concurrently, and then probes every leader.
func (c *checker) probeLeaders(ctx context.Context, topic probeTopic) ([]partitionProbe, error) {
	partitions := slices.Sorted(maps.Keys(topic.leaders))
	repaired := inBackground(func() (struct{}, error) { return struct{}{}, c.repairProbeTopic(ctx, topic) })
	ends := map[int32]pending[int64]{}
	for _, partition := range partitions {
		ends[partition] = inBackground(func() (int64, error) { return c.probeEnd(ctx, partition) })
	}
	producer, err := timeout.Bounded(ctx, func() (*probeProducer, error) { return c.newProbeProducer(partitions) })
	if err != nil {
		return nil, err
	}
	// Close in the background, because Close waits for in-flight requests to complete or time out.
	defer func() { go producer.Close() }()
	if _, err := repaired(); err != nil {
		return nil, err
	}
	client, err := c.Client(ctx)
	if err != nil {
		return nil, err
	}
	return parallel.Map(partitions, func(partition int32) partitionProbe {
		p := partitionProbe{partition: partition, leader: topic.leaders[partition]}
		p.from, p.err = ends[partition]()
		if p.err == nil {
			p.err = p.run(ctx, c.run, client, producer)
		}
		if len(p.acked) > 0 {
			c.responders.broker(brokerMachine(c.cluster, p.leader))
		}
		return p
	}), nil
}

// probeEnd returns the end offset of a partition of the probe topic.
func (c *checker) probeEnd(ctx context.Context, partition int32) (int64, error) {
	client, err := c.Client(ctx)
	if err != nil {
		return 0, err
	}
	return records.End(ctx, client, ProbeTopic, partition)
}

// probeProducer is a producer that owns its client.
type probeProducer struct {
	sarama.SyncProducer
	client sarama.Client
}

// newProbeProducer connects to the leaders while the producer requests its ID.
func (c *checker) newProbeProducer(partitions []int32) (*probeProducer, error) {
	client, err := sarama.NewClient(c.cluster.Bootstrap(), probeConfig(c.Config()))
	if err != nil {
		return nil, err
	}
	for _, p := range partitions {
		_, _ = client.Leader(ProbeTopic, p) // starts to connect; the first message reports a failure
	}
	producer, err := sarama.NewSyncProducerFromClient(client)
	if err != nil {
		return nil, errors.Join(err, client.Close())
	}
	return &probeProducer{producer, client}, nil
}

func (p *probeProducer) Close() error {
	err := p.SyncProducer.Close()
	return errors.Join(err, p.client.Close())
}

// probeConfig makes the producer idempotent if the brokers support it, so that any duplicate is the cluster's
// fault.
func probeConfig(config *sarama.Config) *sarama.Config {
	config.Producer.Partitioner = sarama.NewManualPartitioner
	config.Producer.Idempotent = config.Version.IsAtLeast(sarama.V0_11_0_0)
	// Retry for 3 s, which is how long a new leader may take to learn of its election.
	config.Producer.Retry.Max, config.Producer.Retry.Backoff = 30, 100*time.Millisecond
	config.Net.MaxOpenRequests = 1
	return config
}

// run sends the messages one at a time and then reads them back.
func (p *partitionProbe) run(ctx context.Context, run string, client sarama.Client, producer sarama.SyncProducer) error {
	prefix := "probe " + run + " "
	p.to = p.from
	if err := p.send(ctx, prefix, producer); err != nil {
		return err
	}
	p.tally = newTally(len(p.acked))
	return records.Range{Topic: ProbeTopic, Partition: p.partition, From: p.from, To: p.to}.Read(ctx, client, func(m *sarama.ConsumerMessage) {
		p.records = append(p.records, storedRecord{m.Offset, string(m.Value)})
		if rest, ours := strings.CutPrefix(string(m.Value), prefix); ours {
			if seq, err := strconv.Atoi(rest); err == nil {
				p.tally.add(seq)
			}
		}
	})
}

func (p *partitionProbe) send(ctx context.Context, prefix string, producer sarama.SyncProducer) error {
	began := time.Now()
	more := func(seq int) bool {
		took := time.Since(began)
		return seq < minProbeMessages && took < sendLimit || seq < probeMessages && took < sendTime
	}
	for seq := 0; more(seq); seq++ {
		message := &sarama.ProducerMessage{
			Topic: ProbeTopic, Partition: p.partition, Value: sarama.StringEncoder(prefix + strconv.Itoa(seq)),
		}
		started := time.Now()
		offset, err := timeout.Bounded(ctx, func() (int64, error) {
			_, offset, err := producer.SendMessage(message)
			return offset, err
		})
		if err != nil {
			return fmt.Errorf("message %d of %d was not acknowledged: %w", seq+1, probeMessages, err)
		}
		ackedAt := time.Now()
		p.acked = append(p.acked, ackedAt.Sub(started))
		if offset < p.to {
			return fmt.Errorf("message %d was acknowledged at offset %d, which is below the known end offset", seq+1, offset)
		}
		p.to = offset + 1
		p.sampleClock(message.Timestamp, started, ackedAt)
	}
	return nil
}

// sampleClock keeps the most precise sample of the leader's clock. sarama sets the timestamp only if the broker
// assigned one, and it has millisecond resolution.
func (p *partitionProbe) sampleClock(stamped, sent, ackedAt time.Time) {
	if stamped.IsZero() {
		return
	}
	o := status.OffsetBetween(stamped, sent, ackedAt)
	o.Max += time.Millisecond
	if !p.stamp.Known || o.Uncertainty() < p.stamp.Uncertainty() {
		p.stamp = o
	}
}

// storedRecord is a record as stored by a replica.
type storedRecord struct {
	offset int64
	value  string
}
