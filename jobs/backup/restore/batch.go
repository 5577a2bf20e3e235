package restore

import (
	"bytes"
	"cmp"
	"encoding/binary"
	"hash/crc32"
	"io"

	"github.com/IBM/sarama"
	"github.com/klauspost/compress/gzip"
	"github.com/klauspost/compress/snappy"
	"github.com/klauspost/compress/zstd"
	"github.com/pierrec/lz4/v4"
	"github.com/twmb/franz-go/pkg/kmsg"

	"weir/jobs/fetch"
)

const (
	// batchBytes limits the uncompressed size of a batch with several records. An interrupted restore cannot be resumed with
	// another value.
	batchBytes = 512 << 10
	// The positions in a batch after its length and after its CRC.
	lengthEnd, crcEnd = 12, 21
)

var castagnoli = crc32.MakeTable(crc32.Castagnoli)

// builder encodes records as a new batch. Stored batches cannot be produced as they are, because Kafka rejects the offset gaps
// that compaction leaves, and small batches would each take a round trip.
type builder struct {
	records       []byte
	count         int32
	first, latest int64
	// codec is the first compression type among the records' original batches.
	codec int16

	compressors [sarama.CompressionZSTD + 1]compressor
	compressed  bytes.Buffer
	encoded     []byte
}

type compressor interface {
	io.WriteCloser
	Reset(io.Writer)
}

func (b *builder) reset() { b.records, b.count, b.codec = b.records[:0], 0, 0 }

func (b *builder) fits(r *fetch.Record) bool {
	return len(b.records)+len(r.Key)+len(r.Value)+len(r.EncodedHeaders()) <= batchBytes
}

func (b *builder) add(r *fetch.Record, codec int16) {
	if b.count == 0 {
		b.first, b.latest = max(r.Time, 0), r.Time // some clients ignore the deltas from a negative base
	}
	var start, middle [3 * binary.MaxVarintLen64]byte
	beforeKey := appendLength(binary.AppendVarint(binary.AppendVarint(start[:1], r.Time-b.first), int64(b.count)), r.Key)
	beforeValue := appendLength(middle[:0], r.Value)
	b.records = binary.AppendVarint(b.records, int64(len(beforeKey)+len(r.Key)+len(beforeValue)+len(r.Value)+len(r.EncodedHeaders())))
	for _, part := range [...][]byte{beforeKey, r.Key, beforeValue, r.Value, r.EncodedHeaders()} {
		b.records = append(b.records, part...)
	}
	b.count, b.latest, b.codec = b.count+1, max(b.latest, r.Time), cmp.Or(b.codec, codec)
}

func appendLength(dst, field []byte) []byte {
	if field == nil {
		return binary.AppendVarint(dst, -1)
	}
	return binary.AppendVarint(dst, int64(len(field)))
}

// encode returns the batch, which is valid until the next call.
func (b *builder) encode(producer int64, epoch int16, sequence int32) ([]byte, error) {
	records, err := b.compress()
	batch := kmsg.RecordBatch{
		PartitionLeaderEpoch: -1, Magic: 2, Attributes: b.codec, LastOffsetDelta: b.count - 1, FirstTimestamp: b.first, MaxTimestamp: b.latest,
		ProducerID: producer, ProducerEpoch: epoch, FirstSequence: sequence, NumRecords: b.count, Records: records,
	}
	b.encoded = batch.AppendTo(b.encoded[:0])
	binary.BigEndian.PutUint32(b.encoded[lengthEnd-4:], uint32(len(b.encoded)-lengthEnd))
	binary.BigEndian.PutUint32(b.encoded[crcEnd-4:], crc32.Checksum(b.encoded[crcEnd:], castagnoli))
	return b.encoded, err
}

func (b *builder) compress() (_ []byte, err error) {
	w := b.compressors[b.codec]
	switch codec := sarama.CompressionCodec(b.codec); {
	case codec == sarama.CompressionNone:
		return b.records, nil
	case codec == sarama.CompressionSnappy:
		return snappy.Encode(nil, b.records), nil
	case w != nil:
	case codec == sarama.CompressionGZIP:
		w = gzip.NewWriter(nil)
	case codec == sarama.CompressionLZ4:
		frames := lz4.NewWriter(nil)
		w, err = frames, frames.Apply(lz4.BlockSizeOption(lz4.Block64Kb))
	default: // the decoder has rejected unknown types
		w, err = zstd.NewWriter(nil, zstd.WithEncoderConcurrency(1), zstd.WithWindowSize(batchBytes))
	}
	if err != nil {
		return nil, err
	}
	b.compressors[b.codec] = w
	b.compressed.Reset()
	w.Reset(&b.compressed)
	_, err = w.Write(b.records)
	err = cmp.Or(err, w.Close())
	return b.compressed.Bytes(), err
}
