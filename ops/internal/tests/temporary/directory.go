package temporary

import (
	"errors"
	"os"
	"path/filepath"
	"syscall"
)

// newDirectory creates a cluster's project directory, which only this user can enter. It stays locked until the file is closed.
// Its name does not follow from the slot, because runs on different engines can share a cache.
func newDirectory() (*os.File, error) {
	cache, err := os.UserCacheDir()
	if err != nil {
		return nil, err
	}
	parent := filepath.Join(cache, "weir", "tests")
	if err := os.MkdirAll(parent, 0o700); err != nil {
		return nil, err
	}
	guard, err := lock(parent, syscall.LOCK_EX) // otherwise, another run could remove the new directory before it is locked
	if err != nil {
		return nil, err
	}
	defer guard.Close()
	removeUnlocked(parent)
	dir, err := os.MkdirTemp(parent, "test-")
	if err != nil {
		return nil, err
	}
	return lock(dir, syscall.LOCK_EX|syscall.LOCK_NB)
}

// removeUnlocked removes the directories that have no keeper. After an error, the next run tries again.
func removeUnlocked(parent string) {
	entries, _ := os.ReadDir(parent)
	for _, entry := range entries {
		if dir, err := lock(filepath.Join(parent, entry.Name()), syscall.LOCK_EX|syscall.LOCK_NB); err == nil {
			_ = removeDirectory(dir)
		}
	}
}

func removeDirectory(dir *os.File) error { return errors.Join(os.RemoveAll(dir.Name()), dir.Close()) }

func lock(path string, how int) (*os.File, error) {
	file, err := os.Open(path)
	if err != nil {
		return nil, err
	}
	if err := syscall.Flock(int(file.Fd()), how); err != nil {
		return nil, errors.Join(err, file.Close())
	}
	return file, nil
}
