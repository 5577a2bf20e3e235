package testenv

import (
	"context"
	"fmt"
	"os"
	"path/filepath"
	"time"

	"weir/provision/workstation/filelock"
)

// lock acquires the named lock among the current user's processes, and returns a function that releases it.
func lock(ctx context.Context, name string) (release func(), err error) {
	dir, err := os.UserCacheDir()
	if err != nil { // no home directory, for example in a system service
		dir = filepath.Join(os.TempDir(), fmt.Sprintf("weir-%d", os.Getuid()))
	}
	dir = filepath.Join(dir, "weir", "locks")
	if err := os.MkdirAll(dir, 0o700); err != nil {
		return nil, fmt.Errorf("lock %s: %w", name, err)
	}
	return filelock.Acquire(ctx, filepath.Join(dir, name), nil)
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
