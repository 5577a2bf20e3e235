package disk

import (
	"errors"
	"fmt"
	"hash/crc32"
	"io"
	"io/fs"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync"

	"github.com/cockroachdb/pebble/v2/vfs"
)

// trackingFS records the files that Pebble has written and not removed, so that they can be compared with the disk at any time.
// Opening the database a second time would race with compactions, and would accept a truncated write-ahead log.
type trackingFS struct {
	vfs.FS
	// mu guards files and its values. A file is added after its creation, and dropped before its removal.
	mu    sync.Mutex
	files map[string]*contents
}

// contents describes the beginning of a file. The file is longer during a write, and if it is a recycled log.
type contents struct {
	size int64
	// checksum is valid while the file is open for writing. The size is not enough then, because the next write extends a
	// truncated file with zeros.
	checksum uint32
	open     bool
}

// track starts with the files that are already in dir.
func track(dir string) (*trackingFS, error) {
	t := &trackingFS{FS: vfs.Default, files: map[string]*contents{}}
	entries, err := os.ReadDir(dir)
	if err != nil && !errors.Is(err, fs.ErrNotExist) {
		return nil, err
	}
	for _, entry := range entries {
		info, err := entry.Info()
		if err != nil {
			return nil, err
		}
		t.files[filepath.Join(dir, entry.Name())] = &contents{size: info.Size()}
	}
	return t, nil
}

func (t *trackingFS) Unwrap() vfs.FS { return t.FS }

func (t *trackingFS) Create(name string, category vfs.DiskWriteCategory) (vfs.File, error) {
	t.swap(name, nil)
	f, err := t.FS.Create(name, category)
	if err != nil {
		return nil, err
	}
	return t.add(name, f), nil
}

func (t *trackingFS) ReuseForWrite(from, to string, category vfs.DiskWriteCategory) (vfs.File, error) {
	t.swap(from, nil)
	f, err := t.FS.ReuseForWrite(from, to, category)
	if err != nil { // the old log is obsolete, so its loss must not stop the database
		return t.Create(to, category)
	}
	return t.add(to, f), nil
}

func (t *trackingFS) Rename(from, to string) error {
	moved := t.swap(from, nil)
	err := t.FS.Rename(from, to)
	if err == nil {
		t.swap(to, moved)
	}
	return err
}

func (t *trackingFS) Remove(name string) error {
	t.swap(name, nil)
	return t.FS.Remove(name)
}

func (t *trackingFS) add(name string, f vfs.File) vfs.File {
	written := &contents{open: true}
	t.swap(name, written)
	return trackedFile{f, &t.mu, written}
}

// swap replaces the entry of a file, or drops it if c is nil.
func (t *trackingFS) swap(name string, c *contents) (previous *contents) {
	t.mu.Lock()
	defer t.mu.Unlock()
	if previous, t.files[name] = t.files[name], c; c == nil {
		delete(t.files, name)
	}
	return previous
}

// trackedFile is a file that Pebble writes sequentially.
type trackedFile struct {
	vfs.File
	mu      *sync.Mutex
	written *contents
}

func (f trackedFile) Write(p []byte) (int, error) {
	n, err := f.File.Write(p)
	f.mu.Lock()
	defer f.mu.Unlock()
	f.written.size += int64(n)
	f.written.checksum = crc32.Update(f.written.checksum, crc32.IEEETable, p[:n])
	return n, err
}

func (f trackedFile) Close() error {
	f.mu.Lock()
	f.written.open = false
	f.mu.Unlock()
	return f.File.Close()
}

// required returns the files that the next start reads: tables, markers, options, and the current manifest and log.
func (t *trackingFS) required() map[string]contents {
	t.mu.Lock()
	defer t.mu.Unlock()
	all := map[string]contents{}
	for path, c := range t.files {
		dir, name := filepath.Split(path)
		ext := filepath.Ext(name)
		if ext == tableExt || ext == ".log" && c.open || strings.HasPrefix(name, "marker.") || isOptions(path) {
			all[path] = *c
		}
		if manifest := dir + strings.TrimPrefix(ext, "."); strings.HasPrefix(name, "marker.manifest.") && t.files[manifest] != nil {
			all[manifest] = *t.files[manifest]
		}
	}
	return all
}

const tableExt = ".sst"

func isOptions(path string) bool { return strings.HasPrefix(filepath.Base(path), "OPTIONS-") }

// hasTables reports whether the database has ever been flushed.
func (t *trackingFS) hasTables() bool {
	return slices.ContainsFunc(slices.Collect(maps.Keys(t.required())), func(path string) bool { return filepath.Ext(path) == tableExt })
}

// check returns the error of the first required file that differs. It does not block Pebble while it reads.
func (t *trackingFS) check() error {
	files := t.required()
	for _, path := range slices.Sorted(maps.Keys(files)) {
		if err := files[path].compare(path); err != nil {
			if _, still := t.required()[path]; still { // Pebble never reuses a name
				return err
			}
		}
	}
	return nil
}

func (c contents) compare(path string) error {
	info, err := os.Stat(path)
	missing := errors.Is(err, fs.ErrNotExist)
	switch {
	case err != nil && !missing:
		return err
	case isOptions(path) && (missing || info.Size() == 0): // Pebble rejects only a partial one
		return nil
	case missing:
		return damageError{fmt.Errorf("%s is missing", path)}
	case info.Size() < c.size:
		return damageError{fmt.Errorf("%s was truncated from %d to %d bytes", path, c.size, info.Size())}
	case !c.open:
		return nil
	}
	f, err := os.Open(path)
	if err != nil {
		return err
	}
	defer f.Close()
	sum := crc32.NewIEEE()
	if _, err = io.Copy(sum, io.LimitReader(f, c.size)); err == nil && sum.Sum32() != c.checksum {
		return damageError{fmt.Errorf("%s was truncated or overwritten", path)}
	}
	return err
}
