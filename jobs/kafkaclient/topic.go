package kafkaclient

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"slices"
	"time"

	"github.com/IBM/sarama"
)

// AwaitLimit is how long a job waits for its topics. A cluster that starts together with the job is available
// within 20 s, and its topics are created right after that.
const AwaitLimit = 60 * time.Second

// CheckTopic is the topic used for cluster health checks. Consumer lag on it is irrelevant.
const CheckTopic = "weir-verify"

// pollInterval is how often a job checks for a missing topic.
const pollInterval = time.Second

// Topic holds the metadata of a topic.
type Topic struct {
	// ClusterID is empty for brokers older than Kafka 0.10.1.
	ClusterID string
	Name      string
	// ID distinguishes the topic from a recreated one with the same name. It is empty for brokers older than
	// Kafka 2.8.
	ID string
	// Partitions holds the partition IDs in ascending order.
	Partitions []int32
}

// A MissingTopicError is returned if a topic does not become available within AwaitLimit.
type MissingTopicError struct {
	Topic  string
	Waited time.Duration
	// Create is a command that would create the topic.
	Create string
	Err    error
}

func (e *MissingTopicError) Error() string {
	return fmt.Sprintf("topic %s is still unavailable after %s: %v; if it does not exist, create it with: %s",
		e.Topic, e.Waited, e.Err, e.Create)
}

func (e *MissingTopicError) Unwrap() error { return e.Err }

// RequiredTopic is a topic that a job needs in order to run.
type RequiredTopic struct {
	Topic string
	// Options holds extra kafka-topics.sh arguments for creating the topic, such as "--partitions 3
	// --replication-factor 3".
	Options string
}

// Await waits for up to AwaitLimit until all topics exist and have partitions. It logs each distinct reason for
// waiting once per topic.
func Await(ctx context.Context, log *slog.Logger, c *sarama.Config, brokers []string, needs ...RequiredTopic) error {
	started := time.Now()
	ctx, cancel := context.WithTimeoutCause(ctx, AwaitLimit, context.DeadlineExceeded)
	defer cancel()
	// Disable sarama's internal retries, which would ignore ctx and log nothing.
	c = withoutRetries(c)
	for _, need := range needs {
		if err := await(ctx, log, c, brokers, need); err != nil {
			if errors.Is(context.Cause(ctx), context.Canceled) {
				return context.Canceled
			}
			return &MissingTopicError{
				Topic: need.Topic, Waited: time.Since(started).Round(time.Second), Err: err,
				Create: fmt.Sprintf("kafka-topics.sh --bootstrap-server %s --create --topic %s %s",
					brokers[0], need.Topic, need.Options),
			}
		}
	}
	return nil
}

func withoutRetries(c *sarama.Config) *sarama.Config {
	once := *c
	once.Metadata.Retry.Max = 0
	once.Metadata.Timeout = 0
	return &once
}

func await(ctx context.Context, log *slog.Logger, c *sarama.Config, brokers []string, need RequiredTopic) error {
	lastLogged := ""
	for {
		err := Probe(c, brokers, need.Topic)
		if err == nil {
			return nil
		}
		if err.Error() != lastLogged {
			lastLogged = err.Error()
			log.Warn("waiting for topic to become available", "topic", need.Topic, "reason", lastLogged, "timeout", AwaitLimit)
		}
		select {
		case <-ctx.Done():
			return err
		case <-time.After(pollInterval):
		}
	}
}

// Probe makes a single attempt to check that a topic is available.
func Probe(c *sarama.Config, brokers []string, topic string) error {
	client, err := sarama.NewClient(brokers, withoutRetries(c))
	if err != nil {
		return err
	}
	defer client.Close()
	_, err = Describe(client, topic)
	return err
}

// Describe fetches a topic's metadata from a broker, bypassing the client's cache.
func Describe(client sarama.Client, name string) (Topic, error) {
	broker := client.LeastLoadedBroker()
	if broker == nil {
		return Topic{}, sarama.ErrOutOfBrokers
	}
	return DescribeOn(broker, client.Config().Version, name)
}

// DescribeOn is like Describe, but queries the given broker.
func DescribeOn(broker *sarama.Broker, version sarama.KafkaVersion, name string) (Topic, error) {
	request := sarama.NewMetadataRequest(version, []string{name})
	response, err := broker.GetMetadata(request)
	if err != nil {
		_ = broker.Close() // do not reuse a broken connection
		return Topic{}, fmt.Errorf("query %s for the metadata of topic %s: %w", broker.Addr(), name, err)
	}
	topic := Topic{Name: name}
	if response.ClusterID != nil {
		topic.ClusterID = *response.ClusterID
	}
	for _, t := range response.Topics {
		if t.Name != name {
			continue
		}
		err := topic.fill(t)
		return topic, err
	}
	return topic, sarama.ErrUnknownTopicOrPartition
}

// AwaitDescription retries Describe for up to AwaitLimit, because the first broker chosen may be down.
func AwaitDescription(ctx context.Context, client sarama.Client, name string) (Topic, error) {
	ctx, cancel := context.WithTimeout(ctx, AwaitLimit)
	defer cancel()
	for attempt := 1; ; attempt++ {
		topic, err := Describe(client, name)
		if err == nil {
			return topic, nil
		}
		select {
		case <-ctx.Done():
			return topic, errors.Join(err, ctx.Err())
		case <-time.After(Backoff(attempt, 0)):
		}
	}
}

func (t *Topic) fill(m *sarama.TopicMetadata) error {
	if !errors.Is(m.Err, sarama.ErrNoError) {
		return m.Err
	}
	if len(m.Partitions) == 0 {
		return sarama.ErrUnknownTopicOrPartition
	}
	if m.Uuid != (sarama.Uuid{}) {
		t.ID = m.Uuid.String()
	}
	for _, p := range m.Partitions {
		t.Partitions = append(t.Partitions, p.ID)
	}
	slices.Sort(t.Partitions)
	return nil
}

// AwaitOffset is like [sarama.Client.GetOffset], but retries for up to AwaitLimit while the partition has no leader.
func AwaitOffset(ctx context.Context, client sarama.Client, topic string, partition int32, at int64) (int64, error) {
	ctx, cancel := context.WithTimeout(ctx, AwaitLimit)
	defer cancel()
	for attempt := 1; ; attempt++ {
		offset, err := client.GetOffset(topic, partition, at)
		if err == nil {
			return offset, nil
		}
		if Pause(ctx, attempt) != nil {
			return 0, fmt.Errorf("list offsets of %s-%d: %w: %w", topic, partition, err, ctx.Err())
		}
	}
}
