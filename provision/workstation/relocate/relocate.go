// Package relocate finds this host's copy of a file whose absolute path was stored on another workstation, or before
// the project was moved.
//
// This package is not part of weir's public API.
package relocate

import (
	"bytes"
	"os"
	"path/filepath"
	"strings"
	"sync"

	"weir/provision/remote"
)

// Finder searches the project directory, and then the home directory. It caches its results, and is safe for concurrent
// use.
type Finder struct {
	dirs  []string
	found sync.Map
}

// New returns a Finder. Either directory may be "".
func New(project, home string) *Finder {
	f := new(Finder)
	for _, dir := range []string{project, home} {
		if dir != "" {
			f.dirs = append(f.dirs, filepath.Clean(dir))
		}
	}
	return f
}

// File returns the local file whose path shares the longest suffix with stored. If stored is readable, only a file with
// the same contents can replace it. File returns stored if there is no such file, or if stored is relative.
func (f *Finder) File(stored string) string {
	if !filepath.IsAbs(stored) {
		return stored
	}
	local, known := f.found.Load(stored)
	if !known {
		local, _ = f.found.LoadOrStore(stored, f.search(stored))
	}
	return local.(string)
}

func (f *Finder) search(stored string) string {
	const separator = string(filepath.Separator)
	original, readErr := readRegular(stored)
	names := strings.Split(filepath.Clean(stored), separator)[1:]
	for _, dir := range f.dirs {
		if readErr == nil && strings.HasPrefix(stored, dir+separator) {
			return stored
		}
		for i := range names {
			candidate := filepath.Join(dir, filepath.Join(names[i:]...))
			contents, err := readRegular(candidate)
			if err == nil && (readErr != nil || bytes.Equal(contents, original)) {
				return candidate
			}
		}
	}
	return stored
}

// readRegular reads a regular file. Reading a named pipe would block, or consume the secret in it.
func readRegular(path string) ([]byte, error) {
	info, err := os.Stat(path)
	if err != nil {
		return nil, err
	}
	if !info.Mode().IsRegular() {
		return []byte(path), nil // equal to no other file
	}
	return os.ReadFile(path)
}

// Files applies File to each path in a field of remote.Host that lists files.
func (f *Finder) Files(field string) string { return remote.EachPath(field, f.File) }

// Host relocates the files of a machine's login, and of its jump hosts.
func (f *Finder) Host(h remote.Host) remote.Host {
	for _, field := range []*string{&h.PrivateKeyFile, &h.PassphraseFile, &h.KnownHosts, &h.RevokedHostKeys} {
		*field = f.Files(*field)
	}
	if h.Jump != nil {
		h.Jump = new(f.Host(*h.Jump))
	}
	return h
}
