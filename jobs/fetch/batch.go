package fetch

import (
	"encoding/binary"
	"errors"
	"fmt"
	"hash/crc32"
)

// ErrOldFormat is returned if the log contains records in a message format older than Kafka 0.11.
var ErrOldFormat = errors.New("the log contains records in a message format older than Kafka 0.11, which is not supported")

// batch is a v2 record batch (see "Record Batch" in the Kafka documentation).
type batch struct {
	base, last  int64 // first and last offset
	leaderEpoch int32
	attributes  int16
	// first and latest are the base and maximum timestamps, in milliseconds.
	first, latest int64
	producer      int64
	count         int32
	records       []byte // encoded records, possibly compressed
}

// Attribute bits and field offsets of a record batch.
const (
	codecMask         = 0x07
	logAppendTime     = 0x08
	transactional     = 0x10
	control           = 0x20
	batchHeader       = 61
	lengthEnd         = 12 // end of the base offset and length fields
	crcStart, crcData = 17, 21
)

// castagnoli is the CRC-32C table for batch checksums, created once rather than per batch.
var castagnoli = crc32.MakeTable(crc32.Castagnoli)

// nextBatch decodes the batch at the start of data. complete is false if the batch is truncated, which is
// normal for the last batch in a fetch response.
func nextBatch(data []byte) (b batch, rest []byte, complete bool, err error) {
	if len(data) < crcStart {
		return batch{}, nil, false, nil
	}
	b.base = int64(binary.BigEndian.Uint64(data))
	size := int64(int32(binary.BigEndian.Uint32(data[8:]))) + lengthEnd
	if magic := data[16]; magic < 2 {
		return batch{}, nil, false, ErrOldFormat
	} else if magic > 2 {
		return batch{}, nil, false, fmt.Errorf("batch at offset %d has unknown magic byte %d", b.base, magic)
	}
	if size < batchHeader {
		return batch{}, nil, false, fmt.Errorf("batch at offset %d is too short: got %d bytes, expected at least %d", b.base, size, batchHeader)
	}
	if int64(len(data)) < size {
		return batch{}, nil, false, nil
	}
	data, rest = data[:size], data[size:]
	if sum := binary.BigEndian.Uint32(data[crcStart:]); sum != crc32.Checksum(data[crcData:], castagnoli) {
		return batch{}, nil, false, fmt.Errorf("batch at offset %d is corrupt: CRC mismatch", b.base)
	}
	b.leaderEpoch = int32(binary.BigEndian.Uint32(data[12:]))
	b.attributes = int16(binary.BigEndian.Uint16(data[21:]))
	b.last = b.base + int64(int32(binary.BigEndian.Uint32(data[23:])))
	b.first = int64(binary.BigEndian.Uint64(data[27:]))
	b.latest = int64(binary.BigEndian.Uint64(data[35:]))
	b.producer = int64(binary.BigEndian.Uint64(data[43:]))
	b.count = int32(binary.BigEndian.Uint32(data[57:]))
	b.records = data[batchHeader:]
	if b.last < b.base || b.count < 0 {
		return batch{}, nil, false, fmt.Errorf("batch at offset %d is invalid: last offset %d, record count %d", b.base, b.last, b.count)
	}
	return b, rest, true, nil
}

func (b *batch) is(attribute int16) bool { return b.attributes&attribute != 0 }

// Record is one record of a partition.
type Record struct {
	Offset int64
	// Time is the record timestamp in Unix milliseconds, or NoTime if there is none. It is set by the producer,
	// or by the broker if the topic uses LogAppendTime.
	Time int64
	// Key is nil if the record has no key, and Value is nil for a tombstone. Callers must not retain or modify
	// either.
	Key, Value []byte
	headers    []byte
}

// NoTime is the time of a record without a timestamp.
const NoTime = -1

var errRecord = errors.New("record extends past the end of its batch")

// next decodes the batch's next record into r.
func (b *batch) next(r *Record) error {
	length, data, ok := varint(b.records)
	if !ok || length < 1 || length > int64(len(data)) {
		return errRecord
	}
	b.records = data[length:]
	data = data[1:length] // skip the unused attributes byte
	time, data, ok1 := varint(data)
	offset, data, ok2 := varint(data)
	key, data, ok3 := field(data)
	value, data, ok4 := field(data)
	if !ok1 || !ok2 || !ok3 || !ok4 {
		return errRecord
	}
	r.Offset, r.Key, r.Value, r.headers = b.base+offset, key, value, data
	switch {
	case b.is(logAppendTime):
		r.Time = max(b.latest, NoTime)
	case b.latest < 0:
		r.Time = NoTime
	default:
		r.Time = max(b.first+time, NoTime)
	}
	return nil
}

// lastRecord decodes only the last record of a batch that has any.
func (b batch) lastRecord() (r Record, ok bool) {
	for range b.count - 1 {
		length, data, ok := varint(b.records)
		if !ok || length < 1 || length > int64(len(data)) {
			return Record{}, false
		}
		b.records = data[length:]
	}
	err := b.next(&r)
	return r, err == nil
}

// Header returns the value of the first header with the given key, or nil if there is none.
func (r *Record) Header(key string) []byte {
	n, data, _ := varint(r.headers)
	for ; n > 0; n-- {
		var name, value []byte
		var ok1, ok2 bool
		name, data, ok1 = field(data)
		value, data, ok2 = field(data)
		if !ok1 || !ok2 {
			return nil
		}
		if string(name) == key {
			return value
		}
	}
	return nil
}

// varint decodes a zigzag varint, with a fast path for the common single-byte case.
func varint(data []byte) (n int64, rest []byte, ok bool) {
	if len(data) > 0 && data[0] < 0x80 {
		u := data[0]
		return int64(u>>1) ^ -int64(u&1), data[1:], true
	}
	n, size := binary.Varint(data)
	if size <= 0 {
		return 0, nil, false
	}
	return n, data[size:], true
}

// field decodes a length-prefixed byte string. A length of -1 means nil.
func field(data []byte) (value, rest []byte, ok bool) {
	n, data, ok := varint(data)
	if !ok || n > int64(len(data)) {
		return nil, nil, false
	}
	if n < 0 {
		return nil, data, true
	}
	return data[:n:n], data[n:], true
}
