package kafkatest

import (
	"context"
	"errors"
	"testing"
	"time"

	"github.com/IBM/sarama"

	"weir/provision/kafka/client/adminapi"
	"weir/provision/kafka/client/rawrequest"
	"weir/provision/remote"
)

// User is an authenticated client. Each method attempts one operation and returns the cluster's error, if any.
type User struct {
	client sarama.Client
}

// Connect authenticates to the brokers at the given addresses through dialer.
func Connect(t *testing.T, dialer remote.Dialer, l adminapi.Login, addresses ...string) (User, error) {
	t.Helper()
	const response = 20 * time.Second
	c := adminapi.Access{Client: "user", Version: sarama.V3_9_0_0, Negotiates: true, Dialer: dialer, Answer: response}.Config(context.WithoutCancel(t.Context()))
	if err := l.Apply(c); err != nil {
		return User{}, err
	}
	c.Metadata.Retry.Max, c.Metadata.Full = 0, false
	c.Producer.Return.Successes, c.Producer.Retry.Max, c.Producer.RequiredAcks = true, 0, sarama.WaitForAll
	c.Consumer.Return.Errors = true
	client, err := sarama.NewClient(addresses, c)
	if err != nil {
		return User{}, err
	}
	t.Cleanup(func() { _ = client.Close() })
	return User{client}, nil
}

// Write writes a record to partition 0 of a topic.
func (u User) Write(topic string) error {
	leader, err := u.leader(topic)
	if err != nil {
		return err
	}
	record := &sarama.Record{Value: []byte("x")}
	batch := &sarama.RecordBatch{Version: 2, ProducerID: -1, ProducerEpoch: -1, FirstSequence: -1, FirstTimestamp: time.Now(), MaxTimestamp: time.Now(), Records: []*sarama.Record{record}}
	request := &sarama.ProduceRequest{Version: 7, RequiredAcks: sarama.WaitForAll, Timeout: 10000}
	request.AddBatch(topic, 0, batch)
	response, err := leader.Produce(request)
	if err != nil {
		return err
	}
	return code(response.GetBlock(topic, 0).Err)
}

// Read reads partition 0 of a topic from its beginning.
func (u User) Read(topic string) error {
	leader, err := u.leader(topic)
	if err != nil {
		return err
	}
	_, err = rawrequest.Fetch{Version: 11, Topic: topic, MaxBytes: 1 << 20}.From(leader)
	return err
}

// Join commits an offset for a topic on behalf of a consumer group.
func (u User) Join(group, topic string) error {
	return retryCoordinator(func() error { return u.join(group, topic) })
}

func (u User) join(group, topic string) error {
	coordinator, err := u.client.Coordinator(group)
	if err != nil {
		return err
	}
	request := &sarama.OffsetCommitRequest{Version: 2, ConsumerGroup: group, ConsumerGroupGeneration: sarama.GroupGenerationUndefined, RetentionTime: -1}
	request.AddBlock(topic, 0, 0, sarama.ReceiveTime, "")
	response, err := coordinator.CommitOffset(request)
	if err != nil {
		return err
	}
	return code(response.Errors[topic][0])
}

// Transact initializes a producer with the given transactional ID.
func (u User) Transact(id string) error {
	return retryCoordinator(func() error { return u.transact(id) })
}

func (u User) transact(id string) error {
	coordinator, err := u.client.TransactionCoordinator(id)
	if err != nil {
		return err
	}
	_ = coordinator.Open(u.client.Config()) // no-op if already open; a failure surfaces in the next request
	response, err := coordinator.InitProducerID(&sarama.InitProducerIDRequest{Version: 1, TransactionalID: &id, TransactionTimeout: time.Minute})
	if err != nil {
		return err
	}
	return code(response.Err)
}

// coordinatorTimeout allows for creating the internal topic on a cluster's first coordinator lookup.
const coordinatorTimeout = 30 * time.Second

// retryCoordinator retries op while the coordinator is unavailable or still loading.
func retryCoordinator(op func() error) error {
	for deadline := time.Now().Add(coordinatorTimeout); ; time.Sleep(200 * time.Millisecond) {
		err := op()
		starts := errors.Is(err, sarama.ErrConsumerCoordinatorNotAvailable) || errors.Is(err, sarama.ErrOffsetsLoadInProgress)
		if !starts || time.Now().After(deadline) {
			return err
		}
	}
}

func (u User) leader(topic string) (*sarama.Broker, error) {
	if err := u.client.RefreshMetadata(topic); err != nil {
		return nil, err
	}
	leader, err := u.client.Leader(topic, 0)
	if err == nil {
		_ = leader.Open(u.client.Config()) // no-op if already open; a failure surfaces in the next request
	}
	return leader, err
}

func code(e sarama.KError) error {
	if e == sarama.ErrNoError {
		return nil
	}
	return e
}
