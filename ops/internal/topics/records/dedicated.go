package records

import (
	"context"
	"errors"
	"sync"

	"github.com/IBM/sarama"

	"weir/jobs/kafkaclient"
)

// RunDedicated is like Run, with a consumer that has its own connection. On one of the client's connections, each
// fetch would delay all other requests to that broker.
func (f Follower) RunDedicated(ctx context.Context, client sarama.Client) error {
	dedicated := &dedicatedClient{Client: client, from: f.From}
	defer dedicated.disconnect()
	consumer, err := sarama.NewConsumerFromClient(dedicated)
	if err != nil {
		return err
	}
	defer consumer.Close()
	return f.Run(ctx, client, consumer)
}

// dedicatedClient is the client of a consumer that reads one partition.
type dedicatedClient struct {
	sarama.Client
	from int64

	mu     sync.Mutex
	conn   *kafkaclient.Connection
	closed bool
}

// GetOffset spares the two requests with which a consumer validates its first offset. The leader rejects the first
// fetch with the same error if that offset is out of range.
func (c *dedicatedClient) GetOffset(string, int32, int64) (int64, error) { return c.from, nil }

// LeaderAndEpoch returns the dedicated connection. After a failure, it tries once more with fresh metadata. The
// consumer does not call it concurrently.
func (c *dedicatedClient) LeaderAndEpoch(topic string, partition int32) (*sarama.Broker, int32, error) {
	broker, epoch, err := c.connect(topic, partition)
	if err == nil || errors.Is(err, sarama.ErrClosedClient) {
		return broker, epoch, err
	}
	if err := c.RefreshMetadata(topic); err != nil {
		return nil, epoch, err
	}
	return c.connect(topic, partition)
}

// connect replaces the connection if it has failed or the leader has changed.
func (c *dedicatedClient) connect(topic string, partition int32) (*sarama.Broker, int32, error) {
	leader, epoch, err := c.Client.LeaderAndEpoch(topic, partition)
	if err != nil {
		return nil, epoch, err
	}
	c.mu.Lock()
	conn, closed := c.conn, c.closed
	c.mu.Unlock()
	if closed {
		return nil, epoch, sarama.ErrClosedClient
	}
	if conn != nil && conn.Broker.Addr() == leader.Addr() {
		if connected, _ := conn.Broker.Connected(); connected {
			return conn.Broker, epoch, nil
		}
	}
	conn, err = kafkaclient.Dial(leader.Addr(), c.Config())
	if err != nil {
		return nil, epoch, err
	}
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.closed {
		abort(conn)
		return nil, epoch, sarama.ErrClosedClient
	}
	abort(c.conn)
	c.conn = conn
	return conn.Broker, epoch, nil
}

func (c *dedicatedClient) disconnect() {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.closed = true
	abort(c.conn)
}

// abort closes a connection, if there is one, without waiting for the response to a fetch.
func abort(conn *kafkaclient.Connection) {
	if conn == nil {
		return
	}
	_ = conn.Conn.Close() // the connection was only used for reading
	go conn.Close()       // waits while the broker throttles the client
}
