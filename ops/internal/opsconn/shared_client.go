package opsconn

import (
	"context"
	"errors"
	"net"
	"slices"
	"time"

	"github.com/IBM/sarama"

	"weir/provision/remote/timeout"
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
	// Sarama also reports a missing leader if it has forgotten that broker, after a failed metadata request. Calling Leader
	// again could lose the same race, so check whether the cluster's metadata names a leader.
	if errors.Is(err, sarama.ErrLeaderNotAvailable) {
		withLeader, _ := c.WritablePartitions(topic)
		return slices.Contains(withLeader, partition)
	}
	return errors.Is(err, sarama.ErrNotConnected) || errors.Is(err, net.ErrClosed)
}
