package e2e

import (
	"errors"
	"slices"
	"time"

	"github.com/IBM/sarama"
)

// electionErrors are the responses to ListOffsets while a partition changes its leader. A new leader refuses the request until its
// high watermark has reached the start of its epoch (KIP-207).
var electionErrors = []error{sarama.ErrLeaderNotAvailable, sarama.ErrNotLeaderForPartition, sarama.ErrOffsetNotAvailable}

// readingClient waits for a new leader. A test cannot rule out an election, because the controller restores the preferred
// leaders on its own schedule.
type readingClient struct{ sarama.Client }

// newReadingClient returns the client for tests that read offsets or records.
func newReadingClient(brokers []string, config *sarama.Config) (sarama.Client, error) {
	client, err := sarama.NewClient(brokers, config)
	if err != nil {
		return nil, err
	}
	return readingClient{client}, nil
}

// GetOffset retries for up to settleTimeout, whereas sarama retries only once. Sarama's consumers also call it before their first fetch.
func (c readingClient) GetOffset(topic string, partition int32, at int64) (int64, error) {
	for deadline := time.Now().Add(settleTimeout); ; time.Sleep(100 * time.Millisecond) {
		offset, err := c.Client.GetOffset(topic, partition, at)
		electing := slices.ContainsFunc(electionErrors, func(e error) bool { return errors.Is(err, e) })
		if !electing || time.Now().After(deadline) {
			return offset, err
		}
	}
}
