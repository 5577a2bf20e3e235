package send

import (
	"fmt"
	"time"

	"github.com/IBM/sarama"

	"weir/jobs/kafkaclient"
)

const (
	// maxInFlight is the maximum number of in-flight batches per partition. Since Kafka 1.0 (KAFKA-5494), a
	// broker caches a producer's last five batches and can only detect duplicates of those.
	maxInFlight = 5
	// produceTimeout is how long the leader waits for its followers before it responds with a timeout error. It
	// is shorter than the 10 s connection timeout, because an error response is more informative than a dropped
	// connection.
	produceTimeout = 8 * time.Second
)

// Config returns the client configuration that writers require.
func Config(clientID string, v kafkaclient.Version) *sarama.Config {
	c := kafkaclient.Config(clientID, v)
	c.Net.MaxOpenRequests = maxInFlight
	c.Metadata.Retry.Max = 0 // writers do their own retrying and logging
	return c
}

// connection is a connection to a partition leader. Tests provide a simulated implementation.
type connection interface {
	// produce sends a batch. Unless it returns an error, it calls callback exactly once, from any goroutine,
	// with either the base offset (-1 if unknown) or an error.
	produce(b *Batch, callback func(offset int64, err error)) error
	// producerID requests a new producer ID.
	producerID() (Identity, error)
	// remembers returns the number of recent batches for which the broker can detect duplicates.
	remembers() int
	// close fails all in-flight requests.
	close()
}

// leader connects to a partition's leader. After a failure, it refreshes the metadata first.
type leader interface {
	connect(failures int) (connection, error)
}

// partition implements leader for a real cluster.
type partition struct {
	client sarama.Client
	topic  string
	id     int32
	acks   sarama.RequiredAcks
	old    bool // whether the brokers predate record batches
}

func (p partition) connect(failures int) (connection, error) {
	if failures > 0 {
		// The error may concern another partition. An error for this one surfaces below.
		_ = p.client.RefreshMetadata(p.topic)
	}
	if p.old {
		broker, err := p.dial()
		if err != nil {
			return nil, err
		}
		return &legacyConn{p, broker}, nil
	}
	address, err := p.leaderAddress(failures)
	if err != nil {
		return nil, err
	}
	conn, err := kafkaclient.Dial(address, p.client.Config())
	if err != nil {
		return nil, err
	}
	version, err := conn.HighestVersion(produceKey, oldestProduce, newestProduce)
	if err != nil {
		_ = conn.Close() // nothing has been produced on this connection
		return nil, err
	}
	return newProduceConn(p, conn, version, p.client.Config()), nil
}

func (p partition) leaderAddress(failures int) (string, error) {
	if failures >= kafkaclient.SuspectAfter {
		if leader, hidden := kafkaclient.HiddenLeader(p.client, p.topic, p.id); hidden {
			return leader.Address, nil
		}
	}
	leader, err := p.findLeader()
	if err != nil {
		return "", err
	}
	return leader.Addr(), nil
}

func (p partition) findLeader() (*sarama.Broker, error) {
	leader, err := p.client.Leader(p.topic, p.id)
	if err != nil {
		return nil, fmt.Errorf("find partition leader: %w", err)
	}
	return leader, nil
}

// dial opens a dedicated connection to the leader, because a broker processes the requests on a connection
// sequentially.
func (p partition) dial() (*sarama.Broker, error) {
	known, err := p.findLeader()
	if err != nil {
		return nil, err
	}
	return kafkaclient.Connect(known.Addr(), p.client.Config())
}
