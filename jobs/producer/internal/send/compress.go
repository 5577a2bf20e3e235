package send

import (
	"bytes"
	"fmt"
	"io"

	"github.com/IBM/sarama"
	"github.com/klauspost/compress/gzip"
	"github.com/klauspost/compress/snappy/xerial"
	"github.com/klauspost/compress/zstd"
	"github.com/pierrec/lz4/v4"
)

// compressor compresses record batches, reusing its encoders.
type compressor struct {
	gzip *gzip.Writer
	lz4  *lz4.Writer
	zstd *zstd.Encoder
}

// compress appends the compressed records to dst in the same formats as the Java client: snappy with
// snappy-java framing, and LZ4 with 64 KiB blocks.
func (p *compressor) compress(dst []byte, codec sarama.CompressionCodec, records []byte) (_ []byte, err error) {
	out := bytes.NewBuffer(dst)
	switch codec {
	case sarama.CompressionGZIP:
		if p.gzip == nil {
			p.gzip = gzip.NewWriter(nil)
		}
		p.gzip.Reset(out)
		err = write(p.gzip, records)
	case sarama.CompressionSnappy:
		return append(dst, xerial.Encode(nil, records)...), nil // xerial.Encode only writes its header to an empty buffer
	case sarama.CompressionLZ4:
		if p.lz4 == nil {
			p.lz4 = lz4.NewWriter(nil)
			if err := p.lz4.Apply(lz4.BlockSizeOption(lz4.Block64Kb)); err != nil {
				return dst, err
			}
		}
		p.lz4.Reset(out)
		err = write(p.lz4, records)
	case sarama.CompressionZSTD:
		if p.zstd == nil {
			if p.zstd, err = zstd.NewWriter(nil, zstd.WithEncoderConcurrency(1), zstd.WithZeroFrames(true)); err != nil {
				return dst, err
			}
		}
		return p.zstd.EncodeAll(records, dst), nil
	default:
		return dst, fmt.Errorf("unknown compression type %d", codec)
	}
	return out.Bytes(), err
}

func write(to io.WriteCloser, records []byte) error {
	if _, err := to.Write(records); err != nil {
		return err
	}
	return to.Close()
}
