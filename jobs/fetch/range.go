package fetch

import (
	"context"
	"log/slog"

	"github.com/IBM/sarama"
)

// Range calls visit for each committed record of a partition in the offset range [from, until). The log must
// already have reached until. Range blocks until it has read the whole range or ctx is done.
func Range(ctx context.Context, client sarama.Client, topic string, partition int32, from, until int64, visit func(*Record)) error {
	if from >= until {
		return nil
	}
	ctx, stop := context.WithCancel(ctx)
	defer stop()
	chunks, done := make(chan Chunk), make(chan error, 1)
	place := Position{Topic: topic, Partition: partition, Next: from, LeaderEpoch: noEpoch}
	reader := NewReader(client, place, slog.New(slog.DiscardHandler))
	go func() { done <- reader.runUntil(ctx, chunks, until) }()
	for {
		select {
		case chunk := <-chunks:
			records := chunk.Records()
			for records.Next() && records.Record.Offset < until {
				visit(&records.Record)
			}
			chunk.Release()
			if records.Err() != nil {
				return records.Err()
			}
		case err := <-done:
			return err
		}
	}
}
