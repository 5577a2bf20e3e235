package records

import (
	"context"
	"errors"

	"github.com/IBM/sarama"

	"weir/provision/remote/timeout"
)

// End returns a partition's end offset, which is the offset of the next record to be written.
func End(ctx context.Context, client sarama.Client, topic string, partition int32) (int64, error) {
	return offset(ctx, client, topic, partition, sarama.OffsetNewest)
}

// Start returns a partition's log start offset.
func Start(ctx context.Context, client sarama.Client, topic string, partition int32) (int64, error) {
	return offset(ctx, client, topic, partition, sarama.OffsetOldest)
}

func offset(ctx context.Context, client sarama.Client, topic string, partition int32, at int64) (int64, error) {
	return timeout.Bounded(ctx, func() (int64, error) { return client.GetOffset(topic, partition, at) })
}

// IsOffsetDeleted reports whether err means that retention has deleted the requested offset.
func IsOffsetDeleted(err error) bool { return errors.Is(err, sarama.ErrOffsetOutOfRange) }
