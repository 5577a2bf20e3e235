package store

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"path"
	"path/filepath"
	"syscall"
	"time"
)

const (
	// tempDir holds the objects that are being written.
	tempDir = "tmp"
	// abandonedAfter is the age at which a temporary file can only belong to a killed writer.
	abandonedAfter = time.Hour
)

// Dir is a store in an existing directory, whose file system must support hard links.
type Dir string

func (d Dir) path(key string) string { return filepath.Join(string(d), filepath.FromSlash(key)) }

// open does not block on a named pipe.
func (d Dir) open(key string) (*os.File, error) {
	return os.OpenFile(d.path(key), os.O_RDONLY|syscall.O_NONBLOCK, 0)
}

// Get implements [Reader].
func (d Dir) Get(_ context.Context, key string) ([]byte, error) {
	f, err := d.open(key)
	if err != nil {
		return nil, err
	}
	defer f.Close()
	info, err := f.Stat()
	if err != nil {
		return nil, err
	}
	return readObject(f, info.Size())
}

// List implements [Reader].
func (d Dir) List(_ context.Context, dir string) ([]string, error) {
	f, err := d.open(dir)
	if errors.Is(err, fs.ErrNotExist) {
		return nil, nil
	} else if err != nil {
		return nil, err
	}
	defer f.Close()
	names, err := f.Readdirnames(MaxEntries + 1)
	if len(names) > MaxEntries {
		return nil, fmt.Errorf("directory %s %w", f.Name(), ErrTooLarge)
	} else if errors.Is(err, io.EOF) {
		return nil, nil
	}
	return names, err
}

// Create implements [Store]. Unlike a rename, a link fails if its name is taken, also on NFS.
func (d Dir) Create(ctx context.Context, key string, data []byte) error {
	if err := cmp.Or(d.mkdir(tempDir), d.mkdir(path.Dir(key))); err != nil {
		return err
	}
	d.removeAbandoned(ctx)
	f, err := os.CreateTemp(d.path(tempDir), "weir-*")
	if err != nil {
		return err
	}
	defer os.Remove(f.Name())
	if data, err = writeDirect(f, data); err == nil {
		_, err = f.Write(data)
	}
	if err := cmp.Or(err, f.Sync(), f.Close()); err != nil {
		if cause, ok := errors.AsType[*fs.PathError](err); ok {
			cause.Path = string(d) // the temporary name would make every failure look new
		}
		return err
	}
	if err := os.Link(f.Name(), d.path(key)); err != nil {
		return err
	}
	return d.sync(path.Dir(key))
}

// mkdir creates a directory durably. It never creates the store's root, which may be on a missing disk.
func (d Dir) mkdir(dir string) error {
	if _, err := os.Stat(d.path(dir)); err == nil || dir == "." {
		return err
	}
	if err := d.mkdir(path.Dir(dir)); err != nil {
		return err
	}
	if err := os.Mkdir(d.path(dir), 0o750); err != nil && !errors.Is(err, fs.ErrExist) {
		return err
	}
	return d.sync(path.Dir(dir))
}

func (d Dir) sync(dir string) error {
	f, err := d.open(dir)
	if err != nil {
		return err
	}
	return cmp.Or(f.Sync(), f.Close())
}

// removeAbandoned ignores errors, because a leftover file only wastes space.
func (d Dir) removeAbandoned(ctx context.Context) {
	names, _ := d.List(ctx, tempDir)
	for _, name := range names {
		file := d.path(path.Join(tempDir, name))
		own, _ := path.Match("weir-[0-9]*", name)
		if info, err := os.Lstat(file); own && err == nil && time.Since(info.ModTime()) > abandonedAfter {
			_ = os.Remove(file)
		}
	}
}

// Delete implements [Store]. It also removes the directories that become empty.
func (d Dir) Delete(_ context.Context, key string) error {
	if err := os.Remove(d.path(key)); err != nil && !errors.Is(err, fs.ErrNotExist) {
		return err
	}
	for dir := path.Dir(key); dir != "." && syscall.Rmdir(d.path(dir)) == nil; {
		dir = path.Dir(dir)
	}
	return nil
}
