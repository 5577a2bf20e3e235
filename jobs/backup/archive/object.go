// Package archive defines the format of a backup, which docs/reference/backup-format.md specifies, and reads it. It distrusts
// everything that it reads.
//
// A segment holds all partitions of one topic. An object for each partition would multiply the requests and buffers, and one
// for all topics would keep short-lived records for as long as the longest retention. Segments are found by bisection, so no
// index grows with the data.
//
// This package is not part of weir's public API.
package archive

import (
	"bytes"
	"encoding/binary"
	"encoding/json"
	"errors"
	"fmt"
	"hash/crc32"
	"io"
	"sync"

	"github.com/klauspost/compress/gzip"

	"weir/jobs/backup/store"
)

const (
	magic   = "WEIRBAK"
	version = 1
	// prefixBytes covers the magic, the version and the length of the document.
	prefixBytes = len(magic) + 1 + 4
	// maxDocumentBytes limits the JSON of an object, and maxDocumentObjects the memory that decoding it takes. They allow for
	// 100,000 partitions with eight consumer groups each.
	maxDocumentBytes   = 64 << 20
	maxDocumentObjects = 1_000_000
)

var compressors = sync.Pool{New: func() any { return gzip.NewWriter(nil) }}

// ErrVersion means that an intact object has a newer format.
var ErrVersion = errors.New("the backup has a newer format; upgrade weir")

// DamagedError means that an object is missing, or is not what was written.
type DamagedError struct {
	Key   string
	Cause error
}

func (e *DamagedError) Error() string { return fmt.Sprintf("object %s is damaged: %v", e.Key, e.Cause) }

// Unwrap returns the cause, which is [io/fs.ErrNotExist] for a missing object.
func (e *DamagedError) Unwrap() error { return e.Cause }

// IsDamaged reports whether err wraps a [DamagedError].
func IsDamaged(err error) bool { return errors.As(err, new(*DamagedError)) }

// Key returns the key of the object with number n in a sequence.
func Key(sequence string, n int64) string {
	return fmt.Sprintf("%s/%07d/%03d", sequence, n/objectsPerDir, n%objectsPerDir)
}

const (
	objectsPerDir = 1000
	maxNumber     = 1e10
)

func checkDocumentSize(text []byte) error {
	if len(text) > maxDocumentBytes || bytes.Count(text, []byte("{")) > maxDocumentObjects || bytes.Count(text, []byte(",")) > 4*maxDocumentObjects {
		return fmt.Errorf("the metadata exceeds %d MiB or %d partitions and group offsets", maxDocumentBytes>>20, maxDocumentObjects)
	}
	return nil
}

// Append appends the object that holds a document and the concatenated payload to dst.
func Append(dst []byte, key string, document any, payload ...[]byte) ([]byte, error) {
	text, err := json.Marshal(document)
	if err := errors.Join(err, checkDocumentSize(text)); err != nil {
		return nil, err
	}
	var compressed bytes.Buffer
	w := compressors.Get().(*gzip.Writer)
	defer compressors.Put(w)
	w.Reset(&compressed)
	_, err = w.Write(text)
	if err := errors.Join(err, w.Close()); err != nil {
		return nil, err
	}
	start := len(dst)
	dst = append(binary.BigEndian.AppendUint32(append(append(dst, magic...), version), uint32(compressed.Len())), compressed.Bytes()...)
	for _, part := range payload {
		dst = append(dst, part...)
	}
	return binary.BigEndian.AppendUint32(dst, store.Checksum(key, dst[start:])), nil
}

// decode fills document, and returns the payload.
func decode(key string, data []byte, document any) ([]byte, error) {
	if len(data) < prefixBytes+crc32.Size || string(data[:len(magic)]) != magic {
		return nil, errors.New("invalid header")
	}
	body := data[:len(data)-crc32.Size]
	if binary.BigEndian.Uint32(data[len(body):]) != store.Checksum(key, body) {
		return nil, errors.New("checksum mismatch")
	}
	if body[len(magic)] != version {
		return nil, ErrVersion
	}
	size, body := int64(binary.BigEndian.Uint32(body[len(magic)+1:])), body[prefixBytes:]
	if size > int64(len(body)) {
		return nil, io.ErrUnexpectedEOF
	}
	r, err := gzip.NewReader(bytes.NewReader(body[:size]))
	if err != nil {
		return nil, err
	}
	text, err := io.ReadAll(io.LimitReader(r, maxDocumentBytes+1))
	if err := errors.Join(err, checkDocumentSize(text)); err != nil {
		return nil, err
	}
	return body[size:], json.Unmarshal(text, document)
}
