package send

import (
	"encoding/binary"
	"fmt"
	"hash/crc32"
	"math"
	"math/bits"
	"time"

	"github.com/IBM/sarama"
)

// Record is a message to send. Batch.Add copies its contents.
type Record struct {
	Value []byte
	// Header is the value of the RunHeader header, or nil to omit the header.
	Header []byte
	// Millis is the record timestamp in Unix milliseconds.
	Millis int64
	// Due is the record's scheduled send time, relative to an origin that the caller chooses.
	Due time.Duration
}

// RunHeader is the key of the header that identifies a record's run.
const RunHeader = "weir-run"

// Batch is a record batch for one partition. One goroutine fills it and hands it to its Writer, which recycles
// it after the acknowledgement. In steady state, adding a record does not allocate.
type Batch struct {
	limit int
	// bytes is the batch in wire format (see "Record Batch" in the Kafka documentation): space reserved for the
	// header, followed by the records.
	bytes      []byte
	refs       []recordRef
	begun      time.Time
	first      int64 // base timestamp; latest is the maximum timestamp
	latest     int64
	compressor compressor
	compressed []byte // compressed form of bytes; empty if uncompressed

	generation int // Writer.generation under which the batch was stamped, or 0
	id         Identity
	sequence   int32
	state      state
	attempted  bool // whether the batch has been sent at least once
	offset     int64
}

// recordRef holds the location of a record's value in the batch, and the record's due time.
type recordRef struct {
	start, end int32
	due        time.Duration
}

// state is the delivery state of a batch.
type state uint8

const (
	waiting state = iota
	inFlight
	acknowledged
)

// NewBatch returns an empty batch that holds up to limit bytes of records. Writers allocate their own batches.
func NewBatch(limit int) *Batch {
	return &Batch{limit: limit, bytes: make([]byte, headerSize, headerSize+limit)}
}

// Reset empties the batch.
func (b *Batch) Reset() {
	b.bytes, b.refs, b.compressed = b.bytes[:headerSize], b.refs[:0], b.compressed[:0]
	b.generation, b.state, b.attempted, b.offset = 0, waiting, false, 0
}

// Len returns the number of records.
func (b *Batch) Len() int { return len(b.refs) }

// Size returns the encoded size of the records in bytes, before compression.
func (b *Batch) Size() int { return len(b.bytes) - headerSize }

// StartedAt returns the time at which the first record was added.
func (b *Batch) StartedAt() time.Time { return b.begun }

// Offset returns the base offset of an acknowledged batch, or -1 if the broker did not report it.
func (b *Batch) Offset() int64 { return b.offset }

// Value returns the value of record i. The caller must not retain or modify it.
func (b *Batch) Value(i int) []byte { return b.bytes[b.refs[i].start:b.refs[i].end] }

// Due returns the scheduled send time of record i.
func (b *Batch) Due(i int) time.Duration { return b.refs[i].due }

// Add appends a record, or returns false if that would exceed the size limit. An empty batch accepts a record
// of any size. now is only used for the first record.
func (b *Batch) Add(r Record, now time.Time) bool {
	empty := len(b.refs) == 0
	if empty {
		b.first, b.latest = r.Millis, r.Millis
	}
	number, delta := int64(len(b.refs)), r.Millis-b.first
	n := recordSize(len(r.Value), len(r.Header), number, delta)
	switch {
	case empty:
		b.begun = now
	case b.Size()+varintLen(int64(n))+n > b.limit:
		return false
	}
	b.latest = max(b.latest, r.Millis)
	dst := appendVarint(b.bytes, int64(n))
	dst = append(dst, 0) // attributes
	dst = appendVarint(dst, delta)
	dst = appendVarint(dst, number)
	dst = appendVarint(dst, -1) // null key
	dst = appendVarint(dst, int64(len(r.Value)))
	start := len(dst)
	dst = append(dst, r.Value...)
	b.refs = append(b.refs, recordRef{start: int32(start), end: int32(len(dst)), due: r.Due})
	if len(r.Header) == 0 {
		b.bytes = append(dst, 0)
		return true
	}
	dst = appendVarint(dst, 1)
	dst = appendVarint(dst, int64(len(RunHeader)))
	dst = append(dst, RunHeader...)
	dst = appendVarint(dst, int64(len(r.Header)))
	b.bytes = append(dst, r.Header...)
	return true
}

// recordSize returns the encoded size of a record, excluding its length prefix. value and header are lengths in
// bytes.
func recordSize(value, header int, number, delta int64) int {
	const fixed = 3 // attributes, null key and header count
	n := fixed + varintLen(delta) + varintLen(number) + varintLen(int64(value)) + value
	if header > 0 {
		n += 1 + len(RunHeader) + varintLen(int64(header)) + header
	}
	return n
}

// varintLen returns the size of n when encoded as a zigzag varint.
func varintLen(n int64) int {
	return (bits.Len64(uint64(n<<1)^uint64(n>>63)|1) + 6) / 7
}

// appendVarint is binary.AppendVarint with a fast path for single-byte values.
func appendVarint(dst []byte, n int64) []byte {
	if u := uint64(n<<1) ^ uint64(n>>63); u < 0x80 {
		return append(dst, byte(u))
	}
	return binary.AppendVarint(dst, n)
}

// Field offsets in the batch header. The CRC covers everything from the attributes onward.
const (
	lengthAt     = 8
	epochAt      = 12
	formatAt     = 16
	checksumAt   = 17
	attributesAt = 21
	lastAt       = 23
	firstTimeAt  = 27
	latestAt     = 35
	identityAt   = 43
	sequenceAt   = 53
	countAt      = 57
	headerSize   = 61
)

// seal compresses the records and fills in the header, except for the fields that stamp sets.
func (b *Batch) seal(codec sarama.CompressionCodec) error {
	if codec != sarama.CompressionNone {
		var err error
		b.compressed = append(b.compressed[:0], b.bytes[:headerSize]...)
		if b.compressed, err = b.compressor.compress(b.compressed, codec, b.bytes[headerSize:]); err != nil {
			return fmt.Errorf("compress with %s: %w", codec, err)
		}
	}
	be, batch := binary.BigEndian, b.sealed()
	clear(batch[:headerSize]) // the leader assigns the base offset
	be.PutUint32(batch[lengthAt:], uint32(len(batch)-epochAt))
	be.PutUint32(batch[epochAt:], math.MaxUint32) // the leader also sets the partition leader epoch
	batch[formatAt] = 2
	be.PutUint16(batch[attributesAt:], uint16(codec))
	be.PutUint32(batch[lastAt:], uint32(len(b.refs)-1))
	be.PutUint64(batch[firstTimeAt:], uint64(b.first))
	be.PutUint64(batch[latestAt:], uint64(b.latest))
	be.PutUint32(batch[countAt:], uint32(len(b.refs)))
	return nil
}

// sealed returns the bytes to send.
func (b *Batch) sealed() []byte {
	if len(b.compressed) > 0 {
		return b.compressed
	}
	return b.bytes
}

var castagnoli = crc32.MakeTable(crc32.Castagnoli)

// stamp sets the producer ID, epoch and base sequence, and recomputes the CRC.
func (b *Batch) stamp(id Identity, sequence int32) {
	b.id, b.sequence = id, sequence
	be, batch := binary.BigEndian, b.sealed()
	be.PutUint64(batch[identityAt:], uint64(id.ID))
	be.PutUint16(batch[identityAt+8:], uint16(id.Epoch))
	be.PutUint32(batch[sequenceAt:], uint32(sequence))
	be.PutUint32(batch[checksumAt:], crc32.Checksum(batch[attributesAt:], castagnoli))
}
