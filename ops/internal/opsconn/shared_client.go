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

// retryPause is the retry interval while another goroutine opens a connection, or a new leader takes over.
const retryPause = 50 * time.Millisecond

// sharedClient is the client that a session's goroutines share.
//
// Sarama marks a broker as opened before it locks it to connect, so a concurrent request can fail with ErrNotConnected.
// GetOffset then closes the connection, which can fail further requests. Neither error says anything about the broker.
type sharedClient struct {
	sarama.Client
	session context.Context
}

// GetOffset retries after these errors and after a leader change, for up to kafkaTimeout. Sarama's consumers also call it
// before their first fetch.
func (c sharedClient) GetOffset(topic string, partition int32, at int64) (int64, error) {
	ctx, cancel := timeout.Limit(c.session, kafkaTimeout)
	defer cancel()
	for {
		offset, err := c.Client.GetOffset(topic, partition, at)
		retriable := LeaderChanged(err) || c.lostRace(err, topic, partition)
		if !retriable || timeout.Pause(ctx, retryPause) != nil {
			return offset, err
		}
	}
}

// LeaderChanged reports whether a ListOffsets request failed because of a recent election. A new leader refuses the request
// until its high watermark has reached the start of its epoch (KIP-207).
func LeaderChanged(err error) bool {
	return errors.Is(err, sarama.ErrNotLeaderForPartition) || errors.Is(err, sarama.ErrOffsetNotAvailable)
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
