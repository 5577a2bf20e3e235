// Package disk stores the calculator's state in a local directory (--state-dir).
//
// Each commit is written atomically in one synced batch. If the process is killed, it restarts from the last
// completed commit or from the one that was being written. A lock file prevents a second process from using the
// directory.
//
// Pages are stored in checksummed blocks of 64. A commit writes whole blocks, at about 15 bytes per page.
//
// The directory contains the LOCK file, the Pebble database in db and, after a rebuild, the previous database
// in db.replaced.
//
// This package is not part of weir's public API.
package disk

import (
	"context"
	"encoding/binary"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"log/slog"
	"os"
	"path/filepath"
	"slices"
	"sync"

	"github.com/cockroachdb/pebble/v2"
	"github.com/cockroachdb/pebble/v2/vfs"

	"weir/jobs/behavior"
	"weir/jobs/popularity/request"
	"weir/jobs/popularity/store"
)

// ErrLocked is returned if another process has locked the state directory.
var ErrLocked = errors.New("the state directory is locked by another process")

// Pebble's memtable and cache sizes. They are enough for millions of pages, and small compared with the totals
// that the calculator keeps in memory.
const (
	memTableBytes = 16 << 20
	cacheBytes    = 32 << 20
)

// Store implements store.Store on Pebble. It is safe for concurrent use.
type Store struct {
	dir   string
	lock  io.Closer
	db    *pebble.DB
	files *trackingFS
	// closing prevents the outbox methods, which run concurrently with counting, from using a closed database.
	closing sync.RWMutex
	closed  bool
	// owned holds the partitions that Share has returned.
	owned map[int32]bool
}

// Open opens the state in dir, creating the directory if necessary. It returns ErrLocked if another process has
// the state open. If replace is true, an existing state is moved aside and a new one is created.
func Open(dir string, replace bool, log *slog.Logger) (*Store, error) {
	if err := os.MkdirAll(dir, 0o750); err != nil {
		return nil, fmt.Errorf("create state directory: %w", err)
	}
	lock, err := vfs.Default.Lock(filepath.Join(dir, "LOCK"))
	if errors.As(err, new(*os.PathError)) { // the file could not be opened
		return nil, fmt.Errorf("open state %s: %w", dir, err)
	}
	if err != nil {
		return nil, fmt.Errorf("open state %s: %w (%v)", dir, ErrLocked, err)
	}
	s := &Store{dir: dir, lock: lock, owned: map[int32]bool{}}
	if err := s.open(replace, log); err != nil {
		return nil, errors.Join(fmt.Errorf("open state %s: %w", dir, err), lock.Close())
	}
	return s, nil
}

// open opens the database, or creates a new one if replace is true. An empty database is already
// new and is kept, so that it does not overwrite the backup made by an earlier attempt.
func (s *Store) open(replace bool, log *slog.Logger) error {
	path := filepath.Join(s.dir, "db")
	if replace {
		if s.openEmpty(path, log) {
			return nil
		}
		if err := moveAside(path); err != nil {
			return err
		}
	}
	return s.openDatabase(path, log)
}

// openEmpty opens the database only if it is empty. It reads no table, because a corrupt one would exit the process.
func (s *Store) openEmpty(path string, log *slog.Logger) bool {
	if files, err := track(path); err != nil || files.hasTables() || s.openDatabase(path, log) != nil {
		return false
	}
	if err := s.checkEmpty(); err != nil {
		_ = s.db.Close() // the database is about to be replaced
		return false
	}
	return true
}

// checkEmpty returns an error if the database has any key.
func (s *Store) checkEmpty() error {
	return s.scan(nil, nil, func(_, _ []byte) error { return fmt.Errorf("%w: it has data but no identity", store.ErrCorrupt) })
}

func (s *Store) openDatabase(path string, log *slog.Logger) (err error) {
	if s.files, err = track(path); err != nil {
		return err
	}
	cache := pebble.NewCache(cacheBytes)
	defer cache.Unref() // the database holds its own reference
	options := &pebble.Options{
		FS:                 s.files,
		ErrorIfNotExists:   s.files.hasTables(), // otherwise, Pebble deletes the tables if the manifest's marker is lost
		Cache:              cache,
		MemTableSize:       memTableBytes,
		FormatMajorVersion: pebble.FormatNewest,
		Logger:             logger{log},
		EventListener: &pebble.EventListener{
			BackgroundError: logger{log}.fail,
			DataCorruption:  func(info pebble.DataCorruptionInfo) { logger{log}.fail(damageError{info.Details}) },
		},
	}
	// Blocks and buckets are already compact. Compression accounted for a sixth of the commit time and saved
	// only 1% of the size.
	options.ApplyCompressionSettings(func() pebble.DBCompressionSettings { return pebble.DBCompressionNone })
	s.db, err = pebble.Open(path, options)
	return classifyOpenError(err)
}

// moveAside renames the database at path, so that an accidental rebuild can be undone. Only the most recently
// replaced state is kept.
func moveAside(path string) error {
	aside := path + ".replaced"
	if _, err := os.Stat(path); errors.Is(err, os.ErrNotExist) {
		return nil
	}
	if err := os.RemoveAll(aside); err != nil {
		return fmt.Errorf("remove previous state backup: %w", err)
	}
	return os.Rename(path, aside)
}

// logger forwards Pebble's errors to slog and drops its informational messages.
type logger struct{ *slog.Logger }

func (l logger) Infof(string, ...any) {}
func (l logger) Errorf(format string, args ...any) {
	l.Error("state store: " + fmt.Sprintf(format, args...))
}
func (l logger) Fatalf(format string, args ...any) {
	// Pebble calls Fatalf when it cannot continue, for example because the disk is full, and expects it not to
	// return.
	l.fail(fmt.Errorf(format, args...))
}

// fail exits the process, leaving the last commit on disk. Otherwise Pebble would retry a failed background
// write forever without backoff, logging every attempt, and commits would block on it.
func (l logger) fail(err error) {
	next := "free up disk space or repair the disk, then restart the job"
	if IsDamage(err) {
		next = request.DamageAdvice
	}
	// Log the error as a string; as a value it would be printed with its stack trace.
	l.Error("state store failed, exiting", "error", err.Error(), "next", next)
	os.Exit(1)
}

// Close implements store.Store.
func (s *Store) Close(context.Context) error {
	s.closing.Lock()
	defer s.closing.Unlock()
	if s.closed {
		return nil
	}
	s.closed = true
	return errors.Join(s.db.Close(), s.lock.Close())
}

// Identity implements store.Store.
func (s *Store) Identity(context.Context) (id store.Identity, found bool, err error) {
	value, closer, err := s.db.Get([]byte(identityKey))
	if errors.Is(err, pebble.ErrNotFound) {
		return store.Identity{}, false, s.checkEmpty()
	}
	if err != nil {
		return store.Identity{}, false, err
	}
	defer closer.Close()
	if err := json.Unmarshal(value, &id); err != nil {
		return store.Identity{}, false, fmt.Errorf("decode state identity %q: %w", value, err)
	}
	return id, true, nil
}

// Begin implements store.Store.
func (s *Store) Begin(_ context.Context, id store.Identity, positions map[int32]store.Position) error {
	batch := s.db.NewBatch()
	defer batch.Close()
	if err := batch.Set([]byte(identityKey), encode(id), nil); err != nil {
		return err
	}
	return s.write(batch, positions)
}

// write writes positions and commits the batch.
func (s *Store) write(batch *pebble.Batch, positions map[int32]store.Position) error {
	for partition, position := range positions {
		if err := batch.Set(partitionKey(positionTag, partition), encode(position), nil); err != nil {
			return err
		}
	}
	return batch.Commit(pebble.Sync)
}

// Share implements store.Store. The process that has locked the directory owns all partitions.
func (s *Store) Share(ctx context.Context, partitions []int32) (map[int32]store.Position, []int32, error) {
	fresh := slices.DeleteFunc(slices.Clone(partitions), func(p int32) bool { return s.owned[p] })
	if len(fresh) == 0 {
		return nil, nil, nil
	}
	positions, err := s.Positions(ctx)
	if err != nil {
		return nil, nil, err
	}
	taken := map[int32]store.Position{}
	for _, partition := range fresh {
		position := positions[partition]
		position.Epoch++
		taken[partition] = position
	}
	batch := s.db.NewBatch()
	defer batch.Close()
	if err := s.write(batch, taken); err != nil {
		return nil, nil, err
	}
	for partition := range taken {
		s.owned[partition] = true
	}
	return taken, nil, nil
}

// Release implements store.Store. It is a no-op, because the state is not shared.
func (s *Store) Release(context.Context, int32) error { return nil }

// Positions implements store.Store.
func (s *Store) Positions(context.Context) (map[int32]store.Position, error) {
	positions := map[int32]store.Position{}
	err := s.scan([]byte{positionTag}, []byte{positionTag + 1}, func(key, value []byte) error {
		partition, _, err := splitKey(key)
		if err != nil {
			return err
		}
		var p store.Position
		if err := json.Unmarshal(value, &p); err != nil {
			return fmt.Errorf("decode stored position of partition %d: %w", partition, err)
		}
		positions[partition] = p
		return nil
	})
	return positions, err
}

// Pages implements store.Store. Pages are visited in slot order.
func (s *Store) Pages(_ context.Context, partition int32, visit func(page []byte, sums behavior.Sums, changed int64) error) (err error) {
	names, err := s.db.NewIter(&pebble.IterOptions{
		LowerBound: partitionKey(namesTag, partition), UpperBound: partitionKey(namesTag, partition+1),
	})
	if err != nil {
		return err
	}
	defer func() { err = errors.Join(err, names.Close()) }()
	names.First()
	d, first, last := new(decoder), uint32(0), false
	err = s.scan(partitionKey(sumsTag, partition), partitionKey(sumsTag, partition+1), func(key, value []byte) error {
		count, err := d.read(partition, first, key, value, names)
		switch {
		case err != nil:
			return fmt.Errorf("partition %d, block starting at page %d: %w", partition, first, err)
		case last:
			return fmt.Errorf("partition %d, block before page %d: %w: missing pages", partition, first, errBlock)
		}
		for i := range count {
			if err := visit(d.names[i], d.sums[i], d.changed[i]); err != nil {
				return err
			}
		}
		first, last = first+store.BlockPages, count < store.BlockPages
		names.Next()
		return nil
	})
	if err == nil && names.Valid() {
		err = fmt.Errorf("partition %d, block starting at page %d: %w: missing totals", partition, first, errBlock)
	}
	return errors.Join(err, names.Error())
}

// Buckets implements store.Store.
func (s *Store) Buckets(_ context.Context, w store.Width, partition int32, visit func(bucket int32, page []byte, sums behavior.Sums) error) error {
	const size = headerSize + 4
	low, high := partitionKey(byte(w), partition), partitionKey(byte(w), partition+1)
	return s.scan(low, high, func(key, value []byte) error {
		if len(key) < size {
			return fmt.Errorf("state key %x is too short", key)
		}
		bucket := int32(binary.BigEndian.Uint32(key[headerSize:]))
		sums, err := readSums(value)
		if err != nil {
			return fmt.Errorf("partition %d, %s %d, page %q: %w", partition, w, bucket, key[size:], err)
		}
		return visit(bucket, key[size:], sums)
	})
}

// scan calls visit for each key in the range [low, high).
func (s *Store) scan(low, high []byte, visit func(key, value []byte) error) (err error) {
	it, err := s.db.NewIter(&pebble.IterOptions{LowerBound: low, UpperBound: high})
	if err != nil {
		return err
	}
	defer func() { err = errors.Join(err, it.Close()) }()
	for it.First(); it.Valid(); it.Next() {
		if err := visit(it.Key(), it.Value()); err != nil {
			return err
		}
	}
	return it.Error()
}
