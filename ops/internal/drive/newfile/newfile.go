// Package newfile creates files atomically without overwriting existing ones.
package newfile

import (
	"io/fs"
	"os"
	"path/filepath"

	"github.com/google/renameio/v2"
)

// Write creates a file atomically. If the file already exists, it is left unchanged and the error wraps
// fs.ErrExist.
func Write(file string, text []byte, mode fs.FileMode) error {
	if _, err := os.Lstat(file); err == nil {
		return &fs.PathError{Op: "make", Path: file, Err: fs.ErrExist}
	}
	pending, err := renameio.NewPendingFile(file, renameio.WithStaticPermissions(mode), renameio.WithTempDir(filepath.Dir(file)))
	if err != nil {
		return err
	}
	defer pending.Cleanup() // best effort; only removes the temporary name
	if _, err := pending.Write(text); err != nil {
		return err
	}
	if err := pending.Sync(); err != nil {
		return err
	}
	return os.Link(pending.Name(), file)
}
