package testenv

import (
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"syscall"
	"time"
)

// lockPoll is the interval between attempts to acquire a lock. Locks are held for tens of milliseconds, or for
// minutes during an image build.
const lockPoll = 20 * time.Millisecond

// lock acquires the named lock and returns a function that releases it. The lock is exclusive across goroutines
// and across the current user's processes. The kernel releases it when the process exits, so it cannot go
// stale.
func lock(ctx context.Context, name string) (release func(), err error) {
	dir, err := os.UserCacheDir()
	if err != nil { // no home directory, for example in a system service
		dir = filepath.Join(os.TempDir(), fmt.Sprintf("weir-%d", os.Getuid()))
	}
	dir = filepath.Join(dir, "weir", "locks")
	if err := os.MkdirAll(dir, 0o700); err != nil {
		return nil, fmt.Errorf("lock %s: %w", name, err)
	}
	f, err := os.OpenFile(filepath.Join(dir, name), os.O_CREATE|os.O_RDWR, 0o600)
	if err != nil {
		return nil, fmt.Errorf("lock %s: %w", name, err)
	}
	for {
		err := syscall.Flock(int(f.Fd()), syscall.LOCK_EX|syscall.LOCK_NB)
		if err == nil {
			return func() { _ = f.Close() }, nil
		}
		if !errors.Is(err, syscall.EWOULDBLOCK) && !errors.Is(err, syscall.EINTR) {
			_ = f.Close()
			return nil, fmt.Errorf("lock %s: %w", f.Name(), err)
		}
		if err := pause(ctx, lockPoll); err != nil {
			_ = f.Close()
			return nil, fmt.Errorf("waiting for another process to release the lock %s: %w", f.Name(), err)
		}
	}
}

// pause sleeps for d. If ctx is done first, it returns the context's cause.
func pause(ctx context.Context, d time.Duration) error {
	timer := time.NewTimer(d)
	defer timer.Stop()
	select {
	case <-ctx.Done():
		return context.Cause(ctx)
	case <-timer.C:
		return nil
	}
}
