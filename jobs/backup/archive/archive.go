package archive

import (
	"context"
	"errors"
	"fmt"
	"io/fs"
	"slices"
	"strconv"
	"time"

	"weir/jobs/backup/store"
)

// MaxDamaged is the number of consecutive damaged objects after which a reader gives up.
const MaxDamaged = 1000

// ErrEmpty means that a location has no checkpoint.
var ErrEmpty = errors.New("no backup was found")

// Archive reads a backup.
type Archive struct{ Store store.Reader }

// read decodes an object into document, and passes its payload to check.
func (a Archive) read(ctx context.Context, key string, document any, check func(payload []byte) error) error {
	if ctx.Err() != nil {
		return context.Cause(ctx)
	}
	data, err := a.Store.Get(ctx, key)
	switch {
	case errors.Is(err, fs.ErrNotExist):
		return &DamagedError{key, fs.ErrNotExist}
	case errors.Is(err, store.ErrTooLarge), errors.Is(err, store.ErrCorrupt):
		return &DamagedError{key, err}
	case err != nil:
		return err
	}
	if data, err = decode(key, data, document); err == nil {
		err = check(data)
	}
	if err != nil && !errors.Is(err, ErrVersion) {
		return &DamagedError{key, err}
	}
	return err
}

// Checkpoint reads a checkpoint.
func (a Archive) Checkpoint(ctx context.Context, n int64) (*Checkpoint, error) {
	c := new(Checkpoint)
	return c, a.read(ctx, Key(Checkpoints, n), c, func([]byte) error { return c.validate(n) })
}

// Head returns the newest intact checkpoint, and an error for each newer one.
func (a Archive) Head(ctx context.Context) (head *Checkpoint, damaged []error, _ error) {
	newest, err := a.newest(ctx)
	if err != nil {
		return nil, nil, err
	}
	for n := newest; n > 0 && len(damaged) < MaxDamaged; n-- {
		if head, err = a.Checkpoint(ctx, n); !IsDamaged(err) {
			return head, damaged, err
		}
		damaged = append(damaged, err)
	}
	return nil, nil, fmt.Errorf("no checkpoint is intact: %w", damaged[0])
}

func (a Archive) newest(ctx context.Context) (int64, error) {
	dirs, err := a.numbers(ctx, Checkpoints, 7)
	if err != nil {
		return 0, err
	}
	for _, dir := range slices.Backward(dirs) { // a crash can leave the last one empty
		files, err := a.numbers(ctx, fmt.Sprintf("%s/%07d", Checkpoints, dir), 3)
		if err != nil {
			return 0, err
		} else if len(files) > 0 {
			return max(1, dir*objectsPerDir+slices.Max(files)), nil
		}
	}
	return 0, ErrEmpty
}

// numbers returns the sorted names in a directory that consist of the given number of digits.
func (a Archive) numbers(ctx context.Context, dir string, digits int) (all []int64, _ error) {
	names, err := a.Store.List(ctx, dir)
	for _, name := range names {
		if n, err := strconv.ParseUint(name, 10, 32); err == nil && len(name) == digits {
			all = append(all, int64(n))
		}
	}
	slices.Sort(all)
	return all, err
}

// Around returns the last intact checkpoint up to a time, and the first one after it. Either can be nil.
func (a Archive) Around(ctx context.Context, head *Checkpoint, at time.Time) (before, after *Checkpoint, _ error) {
	return a.Search(ctx, head, head.Oldest, func(c *Checkpoint) bool { return !c.Time.After(at) })
}

// Search returns the last intact checkpoint from a number on that satisfies early, and the first one that does not. Either can be
// nil. Their times include the corrections in head.
func (a Archive) Search(ctx context.Context, head *Checkpoint, from int64, early func(*Checkpoint) bool) (last, next *Checkpoint, _ error) {
	return search(from, head.Number+1, func(n int64) (*Checkpoint, error) {
		c, err := a.Checkpoint(ctx, n)
		if err == nil {
			c.correct(head.Corrections)
		}
		return c, err
	}, early)
}

// search bisects the objects [low, high), of which a prefix satisfies early. It returns the last intact object of that prefix,
// and the first intact one after it. It tries the first object first, because expiry usually ends there.
//
// A lifecycle rule archives the oldest objects, so an archived one counts as early. Its error is returned, with next, only if it
// is the last of the prefix.
func search[T any](low, high int64, read func(int64) (*T, error), early func(*T) bool) (last, next *T, unreadable error) {
	for middle := low; low < high; middle = low + (high-low)/2 {
		n := middle
		object, err := read(n)
		for IsDamaged(err) && n+1 < min(high, middle+MaxDamaged) {
			n++
			object, err = read(n)
		}
		switch {
		case IsDamaged(err) && n+1 == high:
			high = middle
		case errors.Is(err, store.ErrArchived):
			last, low, unreadable = nil, n+1, err
		case err != nil:
			return nil, nil, err
		case early(object):
			last, low, unreadable = object, n+1, nil
		default:
			next, high = object, middle
		}
	}
	return last, next, unreadable
}
