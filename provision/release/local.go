package release

import (
	"crypto/sha256"
	"encoding/hex"
	"errors"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"strings"
)

// File is a local file and its path within a release.
type File struct {
	Place string
	// Path is the local path. A relative path is resolved against the current directory.
	Path       string
	Executable bool
}

// FromFiles creates a lock from the current content of local files, such as a freshly built binary. Checksums
// of unchanged files are cached. If a file changes after it is locked, packing fails. An empty version defaults
// to the first 12 hex digits of the digest.
func FromFiles(name, version string, files ...File) (Lock, error) {
	l := Lock{Name: name, Version: version}
	for _, f := range files {
		path, err := filepath.Abs(f.Path)
		if err != nil {
			return Lock{}, fmt.Errorf("release %s: %w", name, err)
		}
		item := Item{Place: f.Place, File: path, Executable: f.Executable}
		if item.SHA256, item.Size, err = cachedHash(path); err != nil {
			return Lock{}, fmt.Errorf("release %s: %w", name, err)
		}
		l.Items = append(l.Items, item)
	}
	l.sort()
	if version == "" {
		digest, err := l.Digest()
		if err != nil {
			return Lock{}, err
		}
		l.Version = digest[:12]
	}
	if err := l.Validate(); err != nil {
		return Lock{}, fmt.Errorf("release %s: %w", l, err)
	}
	return l, nil
}

// FromArchive creates a lock for a single archive, which is unpacked at the root of the tree with strip leading
// directories removed. from is a URL or a local path. checksum is a hex SHA-256 or SHA-512. For a local file it
// may be empty, in which case the file's current checksum is used.
func FromArchive(name, version, from, checksum string, strip int) (Lock, error) {
	item := Item{Place: ".", Unpack: &Unpack{Strip: strip}}
	checksum = strings.ToLower(strings.TrimSpace(checksum))
	if strings.Contains(from, "://") {
		item.URL = from
	} else {
		path, err := filepath.Abs(from)
		if err != nil {
			return Lock{}, fmt.Errorf("release %s %s: %w", name, version, err)
		}
		item.File = path
		if checksum == "" {
			if checksum, item.Size, err = cachedHash(path); err != nil {
				return Lock{}, fmt.Errorf("release %s %s: %w", name, version, err)
			}
		}
	}
	if len(checksum) == 128 {
		item.SHA512 = checksum
	} else {
		item.SHA256 = checksum
	}
	l := Lock{Name: name, Version: version, Items: []Item{item}}
	if err := l.Validate(); err != nil {
		return Lock{}, fmt.Errorf("release %s: %w", l, err)
	}
	return l, nil
}

// hashFile returns a regular file's sha256 and size.
func hashFile(path string) (hash string, size int64, err error) {
	f, err := os.Open(path)
	if err != nil {
		return "", 0, err
	}
	defer func() { err = errors.Join(err, f.Close()) }()
	info, err := f.Stat()
	if err != nil {
		return "", 0, err
	}
	if !info.Mode().IsRegular() {
		return "", 0, fmt.Errorf("%s is not a regular file (mode %s)", path, info.Mode().Type())
	}
	h := sha256.New()
	size, err = io.Copy(h, f)
	if err != nil {
		return "", 0, err
	}
	return hex.EncodeToString(h.Sum(nil)), size, nil
}
