package fetch

import (
	"bytes"
	"encoding/binary"
	"errors"
	"fmt"
	"io"

	"github.com/klauspost/compress/gzip"
	"github.com/klauspost/compress/snappy"
	"github.com/klauspost/compress/zstd"
	"github.com/pierrec/lz4/v4"
)

// maxDecompressed limits the decompressed size of a response, so that a malicious batch cannot exhaust memory.
const maxDecompressed = 1 << 30

var errTooLarge = fmt.Errorf("decompressed records exceed the limit of %d bytes", maxDecompressed)

// Compression codecs, as encoded in the batch attributes.
const (
	codecNone = iota
	codecGzip
	codecSnappy
	codecLZ4
	codecZstd
)

// decompressor decompresses record batches, reusing its decoders.
type decompressor struct {
	input bytes.Reader
	gzip  *gzip.Reader
	lz4   *lz4.Reader
	zstd  *zstd.Decoder
}

// decompress appends the decompressed records to dst.
func (u *decompressor) decompress(dst []byte, codec int16, records []byte) (out []byte, err error) {
	u.input.Reset(records)
	switch codec {
	case codecGzip:
		if u.gzip == nil {
			u.gzip = new(gzip.Reader)
		}
		if err := u.gzip.Reset(&u.input); err != nil {
			return dst, err
		}
		return readAll(dst, u.gzip)
	case codecSnappy:
		return decodeSnappy(dst, records)
	case codecLZ4:
		if u.lz4 == nil {
			u.lz4 = lz4.NewReader(nil)
		}
		u.lz4.Reset(&u.input)
		return readAll(dst, u.lz4)
	case codecZstd:
		if u.zstd == nil {
			if u.zstd, err = zstd.NewReader(nil, zstd.WithDecoderConcurrency(1), zstd.WithDecoderMaxMemory(maxDecompressed)); err != nil {
				return dst, err
			}
		}
		return u.zstd.DecodeAll(records, dst)
	default:
		return dst, fmt.Errorf("unknown compression type %d", codec)
	}
}

// readAll reads r to EOF and appends the data to dst.
func readAll(dst []byte, r io.Reader) ([]byte, error) {
	const minRead = 4096
	for {
		if cap(dst)-len(dst) < minRead {
			dst = append(dst, make([]byte, max(minRead, len(dst)))...)[:len(dst)]
		}
		n, err := r.Read(dst[len(dst):cap(dst)])
		dst = dst[:len(dst)+n]
		switch {
		case errors.Is(err, io.EOF):
			return dst, nil
		case err != nil:
			return dst, err
		case len(dst) > maxDecompressed:
			return dst, errTooLarge
		}
	}
}

// xerial is the magic prefix of the snappy-java framing that most producers use. The 8-byte magic is followed
// by two 4-byte versions and then by length-prefixed blocks.
const xerial = "\x82SNAPPY\x00"

func decodeSnappy(dst, records []byte) ([]byte, error) {
	if !bytes.HasPrefix(records, []byte(xerial)) {
		return decodeSnappyBlock(dst, records)
	}
	const header = len(xerial) + 8
	if len(records) < header {
		return dst, io.ErrUnexpectedEOF
	}
	for records = records[header:]; len(records) > 0; {
		if len(records) < 4 || uint64(len(records)-4) < uint64(binary.BigEndian.Uint32(records)) {
			return dst, io.ErrUnexpectedEOF
		}
		end := 4 + binary.BigEndian.Uint32(records)
		var err error
		if dst, err = decodeSnappyBlock(dst, records[4:end]); err != nil {
			return dst, err
		}
		records = records[end:]
	}
	return dst, nil
}

func decodeSnappyBlock(dst, block []byte) ([]byte, error) {
	size, err := snappy.DecodedLen(block)
	if err != nil {
		return dst, err
	}
	if len(dst)+size > maxDecompressed {
		return dst, errTooLarge
	}
	start := len(dst)
	if cap(dst)-start < size {
		dst = append(dst, make([]byte, size)...)
	}
	dst = dst[:start+size]
	_, err = snappy.Decode(dst[start:], block)
	return dst, err
}
