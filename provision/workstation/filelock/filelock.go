// Package filelock provides locks that are exclusive across goroutines and across the processes of one host. The kernel
// releases a lock when its process exits, so it cannot go stale.
//
// This package is not part of weir's public API.
package filelock

import (
	"context"
	"errors"
	"fmt"
	"os"
	"syscall"
	"time"
)

// poll is the interval between attempts, because a blocking flock cannot be canceled. Most locks are held for tens of
// milliseconds.
const poll = 10 * time.Millisecond

// Acquire locks a file, which it creates if necessary. It waits until ctx is done. If it has to wait, it first calls
// waiting, unless that is nil.
func Acquire(ctx context.Context, path string, waiting func()) (release func(), err error) {
	file, err := os.OpenFile(path, os.O_CREATE|os.O_RDWR, 0o644)
	if err != nil {
		return nil, fmt.Errorf("open the lock: %w", err)
	}
	for {
		err := syscall.Flock(int(file.Fd()), syscall.LOCK_EX|syscall.LOCK_NB)
		if err == nil {
			return func() { _ = file.Close() }, nil
		}
		if !errors.Is(err, syscall.EWOULDBLOCK) && !errors.Is(err, syscall.EINTR) {
			return nil, errors.Join(fmt.Errorf("lock %s: %w", path, err), file.Close())
		}
		if waiting != nil {
			waiting()
			waiting = nil
		}
		select {
		case <-ctx.Done():
			err := fmt.Errorf("waiting for another process to release the lock %s: %w", path, context.Cause(ctx))
			return nil, errors.Join(err, file.Close())
		case <-time.After(poll):
		}
	}
}

// IsHeld reports whether a file is locked, even by this process. Concurrent calls do not see each other as holders.
func IsHeld(path string) bool {
	file, err := os.Open(path)
	if err != nil {
		return false
	}
	defer file.Close()
	return errors.Is(syscall.Flock(int(file.Fd()), syscall.LOCK_SH|syscall.LOCK_NB), syscall.EWOULDBLOCK)
}
