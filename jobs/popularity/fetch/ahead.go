package fetch

import (
	"context"
	"errors"
	"fmt"
	"log/slog"

	"github.com/IBM/sarama"
)

// Ahead describes the records that a partition still has for a reader of committed
// records, as its leader reports them.
type Ahead struct {
	// Next is the offset of the next record, or the end of the range that was asked for.
	Next int64
	// Open tells that a transaction is open there: nothing from Next on can be read
	// before it ends.
	Open bool
}

// notSaid is the last stable offset before any answer has reported it.
const unknownStable = -1

// Look asks a partition's leader for the state of its log from one offset up to, not
// including, another. An error means that this is unknown: a leader that is silent,
// slow or new proves nothing about the log.
func Peek(ctx context.Context, client sarama.Client, topic string, partition int32, from, until int64) (Ahead, error) {
	r := NewReader(client, Position{topic, partition, from, noEpoch}, slog.New(slog.DiscardHandler))
	defer r.disconnect()
	for r.pos.Next < until {
		found, known, err := r.peek(ctx, until)
		if known || err != nil {
			return found, err
		}
	}
	return Ahead{Next: until}, nil
}

// look sends one request, and continues after records that no reader sees.
func (r *Reader) peek(ctx context.Context, until int64) (found Ahead, known bool, err error) {
	r.stable = unknownStable
	chunk, err := r.fetch(ctx)
	if errors.Is(err, ErrOldFormat) { // older than transactions: each of them is seen
		return Ahead{Next: r.pos.Next}, true, nil
	}
	if err != nil {
		return Ahead{}, false, err
	}
	defer chunk.Release()
	records := chunk.Records()
	if records.Next() {
		return Ahead{Next: min(records.Record.Offset, until)}, true, nil
	}
	if records.Err() != nil {
		return Ahead{}, false, records.Err()
	}
	if chunk.Next > chunk.From {
		r.pos.Next, r.pos.LeaderEpoch = chunk.Next, chunk.LeaderEpoch
		return Ahead{}, false, nil
	}
	return r.interpretEmpty(until)
}

// nothing interprets an answer without a batch. Brokers also send none if
// compaction has deleted everything after the offset (LocalLog.read).
func (r *Reader) interpretEmpty(until int64) (found Ahead, known bool, err error) {
	switch {
	case r.stable == unknownStable: // throttled: the log was not read
		return Ahead{}, false, nil
	case r.HighWater() < until:
		return Ahead{}, false, fmt.Errorf("the leader knows of records up to offset %d, and not yet of those up to %d", r.HighWater(), until)
	case r.stable < until:
		return Ahead{Next: max(r.pos.Next, r.stable), Open: true}, true, nil
	}
	return Ahead{Next: until}, true, nil
}
