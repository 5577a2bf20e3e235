package fetch

import (
	"context"
	"errors"
	"fmt"
	"log/slog"

	"github.com/IBM/sarama"
)

// Backlog describes what a read_committed consumer has left to read in a partition, according to its leader.
type Backlog struct {
	// Next is the offset of the next visible record, or the end of the requested range if there is none.
	Next int64
	// Open is true if a transaction is open at Next, so nothing from there on can be read until it completes.
	Open bool
}

// unknownStable is the value of the last stable offset until a response reports it.
const unknownStable = -1

// Peek asks the partition leader for the next visible record in the offset range [from, until). An error means
// that the result is unknown: an unreachable, slow or newly elected leader proves nothing about the log.
func Peek(ctx context.Context, client sarama.Client, topic string, partition int32, from, until int64) (Backlog, error) {
	place := Position{Topic: topic, Partition: partition, Next: from, LeaderEpoch: noEpoch}
	r := NewReader(client, place, slog.New(slog.DiscardHandler))
	defer r.disconnect()
	for r.pos.Next < until {
		found, known, err := r.peek(ctx, until)
		if known || err != nil {
			return found, err
		}
	}
	return Backlog{Next: until}, nil
}

// peek sends one fetch request. If the response has only invisible records, peek advances past them and returns
// known as false.
func (r *Reader) peek(ctx context.Context, until int64) (found Backlog, known bool, err error) {
	chunk, err := r.fetch(ctx)
	if errors.Is(err, ErrOldFormat) { // the old format has no transactions, so every record is visible
		return Backlog{Next: r.pos.Next}, true, nil
	}
	if err != nil {
		return Backlog{}, false, err
	}
	defer chunk.Release()
	records := chunk.Records()
	if records.Next() {
		return Backlog{Next: min(records.Record.Offset, until)}, true, nil
	}
	if records.Err() != nil {
		return Backlog{}, false, records.Err()
	}
	if chunk.Next > chunk.From {
		r.pos.Next, r.pos.LeaderEpoch = chunk.Next, chunk.LeaderEpoch
		return Backlog{}, false, nil
	}
	return r.interpretEmpty(until)
}

// interpretEmpty interprets a response without batches. Brokers also send one if compaction has removed
// everything after the offset (LocalLog.read).
func (r *Reader) interpretEmpty(until int64) (found Backlog, known bool, err error) {
	switch {
	case r.stable == unknownStable: // the request was throttled before the log was read
		return Backlog{}, false, nil
	case r.HighWater() < until:
		return Backlog{}, false, fmt.Errorf("the leader's high watermark %d has not reached offset %d yet", r.HighWater(), until)
	case r.stable < until:
		return Backlog{Next: max(r.pos.Next, r.stable), Open: true}, true, nil
	}
	return Backlog{Next: until}, true, nil
}
