package disk

import (
	"errors"
	"syscall"

	"github.com/cockroachdb/pebble/v2"

	"weir/jobs/popularity/store"
)

// damageError marks an error that lost or modified files have caused.
type damageError struct{ error }

func (e damageError) Unwrap() error { return e.error }

// IsDamage reports whether err means that stored data is lost. That excludes a full disk and missing permissions.
func IsDamage(err error) bool {
	return errors.As(err, new(damageError)) || errors.Is(err, store.ErrCorrupt) || errors.Is(err, errBlock) || pebble.IsCorruptionError(err)
}

// classifyOpenError marks a failure to open the database as damage, unless the operating system refused an operation on an
// existing file. Pebble has no common type for these errors.
func classifyOpenError(err error) error {
	if errno, ok := errors.AsType[syscall.Errno](err); err == nil || ok && errno != syscall.ENOENT {
		return err
	}
	return damageError{err}
}

// CheckFiles returns an error that satisfies [IsDamage] if a file that the next start needs was deleted or truncated. Any other error
// means that the files could not be read. It does not read finished tables, and may run concurrently with all other methods.
func (s *Store) CheckFiles() error { return s.files.check() }
