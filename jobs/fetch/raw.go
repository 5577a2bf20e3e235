package fetch

import (
	"fmt"
	"iter"

	"github.com/twmb/franz-go/pkg/kmsg"
)

// Raw holds the batches of a fetch response that a read_committed consumer sees, and the transaction markers, as the broker encoded them.
type Raw struct {
	// Batches alias the response. The first one can have records before the fetch offset.
	Batches [][]byte
	// Next is the offset to fetch next, and LeaderEpoch is the leader epoch of the offset before it.
	Next        int64
	LeaderEpoch int32
	// Compacted is true if an offset before Next has no record, because the log cleaner has removed it.
	Compacted bool
	// Intact is the offset of the first such record or of its batch, and otherwise Next.
	Intact int64
}

// Committed selects the committed batches in the response to a fetch at offset from. It checks their CRCs, but does
// not decompress them.
func Committed(p *kmsg.FetchResponseTopicPartition, from int64) (Raw, error) {
	raw := Raw{Next: from, Intact: from, LeaderEpoch: noEpoch}
	transactions := newTransactions(p.AbortedTransactions)
	for data := p.RecordBatches; ; {
		b, rest, complete, err := nextBatch(data)
		if !complete {
			return raw, err
		}
		visible, err := transactions.visible(b) // control batches are never compressed
		if err != nil {
			return raw, err
		}
		if b.last >= from {
			if raw.Compacted = raw.Compacted || b.base > raw.Next || int64(b.count) <= b.last-b.base; !raw.Compacted {
				raw.Intact = b.last + 1
			}
			raw.Next, raw.LeaderEpoch = b.last+1, b.leaderEpoch
			if (visible || b.is(control)) && b.count > 0 {
				raw.Batches = append(raw.Batches, data[:len(data)-len(rest)])
			}
		}
		data = rest
	}
}

// Encoded is a batch with some fields of its header.
type Encoded struct {
	Data                            []byte
	Offset, Last, Producer, MaxTime int64
	Transactional, Control          bool
}

// Batches splits data into batches. An invalid remainder is the last one, and has only Data.
func Batches(data []byte) iter.Seq[Encoded] {
	return func(yield func(Encoded) bool) {
		for len(data) > 0 {
			b, rest, _, _ := nextBatch(data) // decoding the remainder reports the error
			if !yield(Encoded{data[:len(data)-len(rest)], b.base, b.last, b.producer, b.latest, b.is(transactional), b.is(control)}) {
				return
			}
			data = rest
		}
	}
}

// Decoder decodes one batch at a time, and reuses its memory. The zero value is ready for use.
type Decoder struct {
	decompressor decompressor
	scratch      []byte
}

// Next returns the records of the first batch in data, and the data after it. The records are valid until the next call.
// A transaction marker has none.
func (d *Decoder) Next(data []byte) (records Cursor, rest []byte, err error) {
	b, rest, complete, err := nextBatch(data)
	if err != nil {
		return Cursor{}, nil, err
	} else if !complete {
		return Cursor{}, nil, fmt.Errorf("batch is truncated after %d bytes", len(data))
	} else if b.is(control) {
		return Cursor{}, rest, nil
	}
	if codec := b.attributes & codecMask; codec != codecNone {
		if d.scratch, err = d.decompressor.decompress(d.scratch[:0], codec, b.records); err != nil {
			return Cursor{}, nil, fmt.Errorf("batch at offset %d: %w", b.base, err)
		}
		b.records = d.scratch
	}
	return Cursor{batch: b}, rest, nil
}

// Each calls visit for each record of the batches in data, with the compression type of its batch.
func (d *Decoder) Each(data []byte, visit func(r *Record, codec int16) error) (err error) {
	var records Cursor
	for len(data) > 0 {
		if records, data, err = d.Next(data); err != nil {
			return err
		}
		for records.Next() {
			if err := visit(&records.Record, records.batch.attributes&codecMask); err != nil {
				return err
			}
		}
		if records.Err() != nil {
			return records.Err()
		}
	}
	return nil
}

// EncodedHeaders returns the record's header count and headers in the wire format.
func (r *Record) EncodedHeaders() []byte { return r.headers }
