// Package fetchtest encodes record batches for tests, following "Record Batch" in the Kafka documentation byte
// for byte. It also has a broker whose logs can lose records.
//
// This package is not part of weir's public API.
package fetchtest

import (
	"bytes"
	"encoding/binary"
	"hash/crc32"
	"io"

	"github.com/klauspost/compress/gzip"
	"github.com/klauspost/compress/snappy"
	"github.com/klauspost/compress/zstd"
	"github.com/pierrec/lz4/v4"
)

// Compression codecs and attribute bits of a batch.
const (
	Gzip, Snappy, LZ4, Zstd = 1, 2, 3, 4

	LogAppendTime = 0x08
	Transactional = 0x10
	Control       = 0x20
)

// Batch is a v2 record batch.
type Batch struct {
	// First and Last are the batch's offset range, which compaction preserves when it removes records.
	First, Last int64
	LeaderEpoch int32
	Attributes  int16
	// FirstTime and LatestTime are timestamps in milliseconds.
	FirstTime, LatestTime int64
	Producer              int64
	Records               []Record
	// Xerial selects the snappy-java framing for Snappy batches.
	Xerial bool
}

// Record is a record in a Batch.
type Record struct {
	Offset, Time int64
	Key, Value   []byte
	Headers      []Header
}

// Header is a record header.
type Header struct{ Key, Value string }

// Values returns a batch with one record per value, starting at offset first. All records have the same
// timestamp.
func Values(first, time int64, values ...string) Batch {
	b := Batch{First: first, Last: first + int64(len(values)) - 1, FirstTime: time, LatestTime: time, Producer: -1}
	for i, value := range values {
		b.Records = append(b.Records, Record{Offset: first + int64(i), Time: time, Value: []byte(value)})
	}
	return b
}

// Bytes returns the batch in its wire and on-disk format.
func (b Batch) Bytes() []byte {
	var records []byte
	for _, r := range b.Records {
		body := b.record(r)
		records = append(binary.AppendVarint(records, int64(len(body))), body...)
	}
	records = b.compress(records)
	be := binary.BigEndian
	data := be.AppendUint16(nil, uint16(b.Attributes))
	data = be.AppendUint32(data, uint32(b.Last-b.First))
	data = be.AppendUint64(data, uint64(b.FirstTime))
	data = be.AppendUint64(data, uint64(b.LatestTime))
	data = be.AppendUint64(data, uint64(b.Producer))
	data = be.AppendUint16(data, 0) // producer epoch
	data = be.AppendUint32(data, 0) // base sequence
	data = be.AppendUint32(data, uint32(len(b.Records)))
	data = append(data, records...)

	out := be.AppendUint64(nil, uint64(b.First))
	out = be.AppendUint32(out, uint32(4+1+4+len(data)))
	out = be.AppendUint32(out, uint32(b.LeaderEpoch))
	out = append(out, 2) // magic byte
	out = be.AppendUint32(out, crc32.Checksum(data, crc32.MakeTable(crc32.Castagnoli)))
	return append(out, data...)
}

func (b Batch) record(r Record) []byte {
	body := []byte{0} // attributes
	body = binary.AppendVarint(body, r.Time-b.FirstTime)
	body = binary.AppendVarint(body, r.Offset-b.First)
	body = field(field(body, r.Key), r.Value)
	body = binary.AppendVarint(body, int64(len(r.Headers)))
	for _, h := range r.Headers {
		body = field(field(body, []byte(h.Key)), []byte(h.Value))
	}
	return body
}

func field(dst, value []byte) []byte {
	if value == nil {
		return binary.AppendVarint(dst, -1)
	}
	return append(binary.AppendVarint(dst, int64(len(value))), value...)
}

func (b Batch) compress(records []byte) []byte {
	var out bytes.Buffer
	var w io.WriteCloser
	switch b.Attributes & 7 {
	case Gzip:
		w = gzip.NewWriter(&out)
	case LZ4:
		w = lz4.NewWriter(&out)
	case Zstd:
		w, _ = zstd.NewWriter(&out) // cannot fail with default options
	case Snappy:
		return b.compressSnappy(records)
	default:
		return records
	}
	_, _ = w.Write(records) // writes to a bytes.Buffer cannot fail
	_ = w.Close()
	return out.Bytes()
}

// compressSnappy compresses records as one raw block, or as several framed blocks if b.Xerial is set.
func (b Batch) compressSnappy(records []byte) []byte {
	if !b.Xerial {
		return snappy.Encode(nil, records)
	}
	out := []byte("\x82SNAPPY\x00\x00\x00\x00\x01\x00\x00\x00\x01")
	for len(records) > 0 {
		part := records[:min(len(records), 100)]
		block := snappy.Encode(nil, part)
		out = append(binary.BigEndian.AppendUint32(out, uint32(len(block))), block...)
		records = records[len(part):]
	}
	return out
}
