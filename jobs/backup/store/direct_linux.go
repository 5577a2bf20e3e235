package store

import (
	"errors"
	"os"
	"sync"
	"unsafe"

	"golang.org/x/sys/unix"
)

const (
	// blockBytes is the alignment of memory, offsets and lengths that common disks require for direct I/O.
	blockBytes = 4 << 10
	// Objects below minDirectBytes do not justify a buffer of chunkBytes.
	minDirectBytes = 1 << 20
	chunkBytes     = 4 << 20
)

var chunks = sync.Pool{New: func() any {
	memory := make([]byte, chunkBytes+blockBytes)
	return (*[chunkBytes]byte)(memory[-uintptr(unsafe.Pointer(&memory[0]))%blockBytes:])
}}

// writeDirect writes a prefix of data to an empty file without the page cache, and returns the rest. Caching a backup would evict
// a broker's data, and double the service's CPU time. The prefix is empty if the file system does not support direct I/O.
func writeDirect(f *os.File, data []byte) (rest []byte, err error) {
	setFlags := func(flags int) error { _, err := unix.FcntlInt(f.Fd(), unix.F_SETFL, flags); return err }
	if len(data) < minDirectBytes || setFlags(unix.O_DIRECT) != nil {
		return data, nil
	}
	chunk := chunks.Get().(*[chunkBytes]byte)
	defer chunks.Put(chunk)
	for n := 0; err == nil && len(data) >= blockBytes; data = data[n:] {
		n, err = f.Write(chunk[:copy(chunk[:], data)/blockBytes*blockBytes])
	}
	if err != nil && !errors.Is(err, unix.EINVAL) { // the disk needs another alignment
		return nil, err
	}
	return data, setFlags(0)
}
