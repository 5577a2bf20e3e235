// Package client sends the Kafka requests of a backup and a restore, for many partitions per request and with batches that stay
// encoded. It uses request versions that Kafka 3.9 and later support.
//
// This package is not part of weir's public API.
package client

import (
	"cmp"
	"context"
	"encoding/hex"
	"errors"
	"fmt"
	"maps"
	"net"
	"slices"
	"strconv"
	"sync"
	"time"

	"github.com/IBM/sarama"
	"github.com/cenkalti/backoff/v5"
	"github.com/twmb/franz-go/pkg/kmsg"
)

// Client is safe for concurrent use. Its methods do not retry; see [Retry].
type Client struct {
	transport Transport
	bootstrap []string

	mu sync.Mutex
	// brokers holds the addresses from the latest metadata. preferred is the broker that responded last.
	brokers   []string
	preferred string
}

// New returns a client for the cluster with the given bootstrap addresses.
func New(t Transport, bootstrap []string) *Client {
	return &Client{transport: t, bootstrap: bootstrap, preferred: bootstrap[0]}
}

// Send sends a request to the broker at address, and returns its response.
func Send[R kmsg.Response](ctx context.Context, c *Client, address string, request kmsg.Request) (R, error) {
	response, err := c.transport.Exchange(ctx, address, request, new([]byte))
	typed, _ := response.(R)
	return typed, err
}

// SendAny sends a request to one broker after another, until one responds.
func SendAny[R kmsg.Response](ctx context.Context, c *Client, request kmsg.Request) (response R, err error) {
	c.mu.Lock()
	addresses := slices.Concat([]string{c.preferred}, c.brokers, c.bootstrap)
	c.mu.Unlock()
	for _, address := range addresses {
		if response, err = Send[R](ctx, c, address, request); err == nil {
			c.mu.Lock()
			defer c.mu.Unlock()
			c.preferred = address
			return response, nil
		}
	}
	return response, fmt.Errorf("no broker responded: %w", err)
}

// SwitchBroker makes [SendAny] start with another broker, because one that is cut off from the controller has stale metadata.
func (c *Client) SwitchBroker() {
	c.mu.Lock()
	defer c.mu.Unlock()
	if len(c.brokers) > 0 {
		c.preferred = c.brokers[(slices.Index(c.brokers, c.preferred)+1)%len(c.brokers)]
	}
}

// Error returns the error for a Kafka error code and its optional message, or nil for code 0.
func Error(code int16, message *string) error {
	switch {
	case code == 0:
		return nil
	case message != nil && *message != "":
		return fmt.Errorf("%w: %.500s", sarama.KError(code), *message)
	}
	return sarama.KError(code)
}

// retryTimeout allows for the fencing of a dead broker, and for the election that follows.
const retryTimeout = 2 * time.Minute

// Retry repeats try while it fails for a reason that can be temporary, for up to two minutes.
func Retry[T any](ctx context.Context, try func() (T, error)) (T, error) {
	pauses := &backoff.ExponentialBackOff{InitialInterval: 50 * time.Millisecond, Multiplier: 2, MaxInterval: time.Second}
	return backoff.Retry(ctx, func() (T, error) {
		result, err := try()
		if code, ok := errors.AsType[sarama.KError](err); ok && !slices.Contains(temporary, code) {
			err = backoff.Permanent(err)
		}
		return result, err
	}, backoff.WithBackOff(pauses), backoff.WithMaxElapsedTime(retryTimeout))
}

var temporary = []sarama.KError{
	sarama.ErrUnknownTopicOrPartition, sarama.ErrUnknownTopicID, sarama.ErrLeaderNotAvailable,
	sarama.ErrNotLeaderForPartition, sarama.ErrRequestTimedOut,
	sarama.ErrReplicaNotAvailable, sarama.ErrNetworkException, sarama.ErrOffsetsLoadInProgress, sarama.ErrConsumerCoordinatorNotAvailable,
	sarama.ErrNotCoordinatorForConsumer, sarama.ErrNotEnoughReplicas, sarama.ErrNotEnoughReplicasAfterAppend, sarama.ErrNotController,
	sarama.ErrKafkaStorageError, sarama.ErrFencedLeaderEpoch, sarama.ErrUnknownLeaderEpoch, sarama.ErrOffsetNotAvailable,
}

// Metadata describes the cluster.
type Metadata struct {
	ClusterID string
	Brokers   []string
	Topics    map[string]*Topic
	// Errors holds the topics that may exist, but were not described.
	Errors map[string]error
}

// Topic describes a topic.
type Topic struct {
	Name string
	id   [16]byte
	// Replicas is the smallest number of replicas of a partition, because a reassignment adds some.
	Replicas int16
	Leaders  []Leader
}

// ID returns the topic id in hexadecimal.
func (t *Topic) ID() string { return hex.EncodeToString(t.id[:]) }

// Leader is the leader of a partition. Address is empty if there is none.
type Leader struct {
	Address string
	Epoch   int32
}

func address(host string, port int32) string { return net.JoinHostPort(host, strconv.Itoa(int(port))) }

// Metadata describes the given topics, or all topics if there are no names.
func (c *Client) Metadata(ctx context.Context, names ...string) (*Metadata, error) {
	request := &kmsg.MetadataRequest{Version: 12}
	for _, name := range names {
		request.Topics = append(request.Topics, kmsg.MetadataRequestTopic{Topic: &name})
	}
	response, err := SendAny[*kmsg.MetadataResponse](ctx, c, request)
	if err != nil {
		return nil, err
	}
	if response.ClusterID == nil || len(response.Brokers) == 0 {
		c.SwitchBroker()
		return nil, errors.New("the broker has not loaded the cluster's metadata yet")
	}
	brokers := map[int32]string{}
	for _, b := range response.Brokers {
		brokers[b.NodeID] = address(b.Host, b.Port)
	}
	m := &Metadata{*response.ClusterID, slices.Sorted(maps.Values(brokers)), map[string]*Topic{}, map[string]error{}}
	for _, t := range response.Topics {
		switch err := Error(t.ErrorCode, nil); {
		case t.Topic == nil || errors.Is(err, sarama.ErrUnknownTopicOrPartition):
		case err != nil || len(t.Partitions) == 0:
			m.Errors[*t.Topic] = cmp.Or(err, error(sarama.ErrLeaderNotAvailable))
		default:
			m.Topics[*t.Topic] = newTopic(t, brokers)
		}
	}
	c.mu.Lock()
	defer c.mu.Unlock()
	c.brokers = m.Brokers
	return m, nil
}

func newTopic(t kmsg.MetadataResponseTopic, brokers map[int32]string) *Topic {
	topic := &Topic{*t.Topic, t.TopicID, int16(len(t.Partitions[0].Replicas)), make([]Leader, len(t.Partitions))}
	for _, p := range t.Partitions {
		if topic.has(p.Partition) {
			topic.Leaders[p.Partition], topic.Replicas = Leader{brokers[p.Leader], p.LeaderEpoch}, min(topic.Replicas, int16(len(p.Replicas)))
		}
	}
	return topic
}

func (t *Topic) has(partition int32) bool {
	return t != nil && partition >= 0 && int(partition) < len(t.Leaders)
}

// Topic describes a topic that must exist.
func (c *Client) Topic(ctx context.Context, name string) (*Topic, error) {
	m, err := c.Metadata(ctx, name)
	if err != nil {
		return nil, err
	} else if m.Topics[name] == nil {
		return nil, cmp.Or(m.Errors[name], error(sarama.ErrUnknownTopicOrPartition))
	}
	return m.Topics[name], nil
}

// eachBroker calls do concurrently for each entry.
func eachBroker[T any](work map[string]T, do func(address string, work T)) {
	var wg sync.WaitGroup
	for address, one := range work {
		wg.Go(func() { do(address, one) })
	}
	wg.Wait()
}
