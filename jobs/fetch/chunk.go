// Package fetch consumes partitions with raw Fetch requests. Unlike sarama's consumer, it needs no channel send
// or allocation per record.
//
// Every non-transactional record and every record of a committed transaction is delivered exactly once, in
// order, from the starting offset. Leader changes, broker restarts, compaction gaps, transaction markers and
// aborted transactions are handled transparently. If the log was truncated, or unread records have expired,
// [Reader.Run] reports a [Break] and continues with the records that are provably new. [Range] fails instead.
//
// The package supports v2 record batches, which require Kafka 0.11 or later.
//
// This package is not part of weir's public API.
package fetch

import (
	"cmp"
	"encoding/binary"
	"fmt"
	"slices"
)

// Chunk holds the records of one fetch response. Call Release when the records are no longer needed.
type Chunk struct {
	// From is the offset at which the chunk starts, and Next the offset at which the following chunk starts.
	// Unless there is a Break, Next is greater than From, but the range may contain no records.
	From, Next int64
	// LeaderEpoch is the leader epoch of the last record.
	LeaderEpoch int32
	// Trail includes this chunk. Only [Reader.Run] sets it and Break.
	Trail  Trail
	Break  *Break
	memory *buffer // holds the decompressed batches that have visible records
	free   chan<- *buffer
}

// Release returns the chunk's buffer for reuse. Its records must not be accessed afterward.
func (c *Chunk) Release() {
	if c.memory == nil {
		return
	}
	select {
	case c.free <- c.memory:
	default: // the pool is full; leave the buffer to the garbage collector
	}
	c.memory = nil
}

// Parse builds a chunk from encoded record batches, as if a broker had returned them for a fetch at offset
// from.
func Parse(batches []byte, from int64) (Chunk, error) {
	return newChunk(response{records: batches}, from, new(buffer), new(decompressor))
}

// newChunk builds a chunk from the response to a fetch at offset from.
func newChunk(r response, from int64, memory *buffer, u *decompressor) (Chunk, error) {
	c := Chunk{From: from, Next: from, LeaderEpoch: noEpoch, memory: memory}
	memory.batches = memory.batches[:0]
	transactions := newTransactions(r.aborted)
	for data := r.records; len(data) > 0; {
		b, rest, complete, err := nextBatch(data)
		if err != nil {
			return Chunk{}, err
		}
		if !complete {
			break
		}
		data = rest
		if codec := b.attributes & codecMask; codec != codecNone {
			start := len(memory.scratch)
			if memory.scratch, err = u.decompress(memory.scratch, codec, b.records); err != nil {
				return Chunk{}, fmt.Errorf("batch at offset %d: %w", b.base, err)
			}
			b.records = memory.scratch[start:]
		}
		visible, err := transactions.visible(b)
		if err != nil {
			return Chunk{}, err
		}
		if b.last < from {
			continue
		}
		if visible && b.count > 0 {
			memory.batches = append(memory.batches, b)
		}
		// A batch keeps its last offset even if compaction removes its last records.
		c.Next, c.LeaderEpoch = b.last+1, b.leaderEpoch
	}
	return c, nil
}

// Records returns a cursor positioned before the chunk's first record.
func (c *Chunk) Records() Cursor { return Cursor{batches: c.memory.batches, from: c.From} }

// Cursor iterates over a chunk's records in offset order.
type Cursor struct {
	// Record is the current record; Next overwrites it.
	Record  Record
	batch   batch
	batches []batch
	from    int64
	err     error
}

// Next advances to the next record and reports whether there is one.
func (c *Cursor) Next() bool {
	for {
		for c.batch.count == 0 {
			if len(c.batches) == 0 || c.err != nil {
				return false
			}
			c.batch, c.batches = c.batches[0], c.batches[1:]
		}
		c.batch.count--
		if err := c.batch.next(&c.Record); err != nil {
			c.err, c.batch.count = fmt.Errorf("batch at offset %d: %w", c.batch.base, err), 0
			return false
		}
		if c.Record.Offset >= c.from { // brokers send whole batches, which may start before the fetch offset
			return true
		}
	}
}

// Err returns the error that stopped the iteration, if any.
func (c *Cursor) Err() error { return c.err }

// transactions filters out the batches of aborted transactions. These are a producer's batches from the first
// offset that the broker reports for the transaction up to the producer's next abort marker.
type transactions struct {
	upcoming []transaction  // aborted transactions not reached yet, sorted by first offset
	open     map[int64]bool // producer IDs currently inside an aborted transaction
}

func newTransactions(aborted []transaction) *transactions {
	slices.SortStableFunc(aborted, func(a, b transaction) int { return cmp.Compare(a.FirstOffset, b.FirstOffset) })
	return &transactions{upcoming: aborted}
}

// visible reports whether a batch's records are visible to a read_committed consumer. It must be called for
// each batch in log order.
func (t *transactions) visible(b batch) (bool, error) {
	for len(t.upcoming) > 0 && t.upcoming[0].FirstOffset <= b.last {
		if t.open == nil {
			t.open = map[int64]bool{}
		}
		t.open[t.upcoming[0].ProducerID] = true
		t.upcoming = t.upcoming[1:]
	}
	if !b.is(control) {
		return !b.is(transactional) || !t.open[b.producer], nil
	}
	for range b.count {
		var r Record
		if err := b.next(&r); err != nil {
			return false, fmt.Errorf("control batch at offset %d: %w", b.base, err)
		}
		abort, err := isAbort(r.Key)
		if err != nil {
			return false, fmt.Errorf("control batch at offset %d: %w", b.base, err)
		}
		if abort {
			delete(t.open, b.producer)
		}
	}
	return false, nil
}

// isAbort reports whether a control record key denotes an abort marker. The key is a 2-byte version followed by
// a 2-byte type, where type 0 is abort (see "Control Batches" in the Kafka documentation).
func isAbort(key []byte) (bool, error) {
	const size = 4
	if len(key) < size {
		return false, fmt.Errorf("key is too short: got %d bytes, expected %d", len(key), size)
	}
	return binary.BigEndian.Uint16(key[2:]) == 0, nil
}
