package connection

import (
	"context"
	"errors"
	"net"
	"time"

	"github.com/IBM/sarama"

	"weir/provision/timeout"
)

// reconnectPause is the retry interval while another goroutine opens a connection.
const reconnectPause = 20 * time.Millisecond

// sharedClient is the client that a session's goroutines share.
//
// Sarama marks a broker as opened before it locks it to connect, so a concurrent request can fail with ErrNotConnected.
// GetOffset then closes the connection, which can fail further requests. Neither error says anything about the broker.
type sharedClient struct {
	sarama.Client
	session context.Context
}

// GetOffset retries after these errors. Sarama's consumers also call it before their first fetch.
func (c sharedClient) GetOffset(topic string, partition int32, at int64) (int64, error) {
	ctx, cancel := timeout.Limit(c.session, kafkaTimeout)
	defer cancel()
	for {
		offset, err := c.Client.GetOffset(topic, partition, at)
		if !c.lostRace(err, topic, partition) || timeout.Pause(ctx, reconnectPause) != nil {
			return offset, err
		}
	}
}

func (c sharedClient) lostRace(err error, topic string, partition int32) bool {
	if errors.Is(err, sarama.ErrLeaderNotAvailable) { // sarama forgets a broker on which a metadata request has failed
		_, err := c.Leader(topic, partition)
		return err == nil
	}
	return errors.Is(err, sarama.ErrNotConnected) || errors.Is(err, net.ErrClosed)
}
