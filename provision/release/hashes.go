package release

import (
	"encoding/json"
	"os"
	"path/filepath"
	"slices"
	"sync"
	"time"

	"github.com/google/renameio/v2"
	"golang.org/x/sys/unix"
)

// fileVersion identifies a version of a file's content. Any change to the file changes at least one field,
// because users can set the mtime (Modified) but not the ctime (Changed).
type fileVersion struct {
	Path              string
	Inode             uint64
	Size              int64
	Modified, Changed int64
}

func statVersion(path string) (fileVersion, error) {
	var st unix.Stat_t
	if err := unix.Stat(path, &st); err != nil {
		return fileVersion{}, &os.PathError{Op: "stat", Path: path, Err: err}
	}
	return fileVersion{path, st.Ino, st.Size, st.Mtim.Nano(), st.Ctim.Nano()}, nil
}

// hashes maps a fileVersion to its hash for the files that this process has read.
var hashes sync.Map

// cachedHash is like hashFile but does not reread a file that is unchanged. Hashes of large files are also
// persisted for later processes, because every run needs the hashes of the job binaries.
func cachedHash(path string) (hash string, size int64, err error) {
	version, err := statVersion(path)
	if err != nil {
		return "", 0, err
	}
	if known, ok := hashes.Load(version); ok {
		return known.(string), version.Size, nil
	}
	large := version.Size >= minPersistSize
	if large {
		for _, k := range loadHashes() {
			if k.File == version {
				hashes.Store(version, k.SHA256)
				return k.SHA256, version.Size, nil
			}
		}
	}
	hash, size, err = hashFile(path)
	if now, statErr := statVersion(path); err == nil && statErr == nil && now == version {
		hashes.Store(version, hash)
		if large && time.Since(time.Unix(0, version.Changed)) > minPersistAge {
			persistHash(persistedHash{version, hash})
		}
	}
	return hash, size, err
}

const (
	// minPersistSize is the file size from which hashes are persisted. Hashing such a file takes a few
	// milliseconds.
	minPersistSize = 1 << 20
	// maxPersisted is the number of most recent hashes that are persisted.
	maxPersisted = 32
	// minPersistAge is how long a file must be unchanged before its hash is persisted. A second change within
	// the same clock tick would otherwise go unnoticed.
	minPersistAge = 2 * time.Second
)

// persistedHash is the hash of one version of a file.
type persistedHash struct {
	File   fileVersion
	SHA256 string
}

// loadHashes returns the persisted hashes, or nil if the cache file is missing or unreadable.
func loadHashes() (kept []persistedHash) {
	if dir, err := DefaultDir(); err == nil {
		text, _ := os.ReadFile(filepath.Join(dir, "hashes.json"))
		_ = json.Unmarshal(text, &kept)
	}
	return kept
}

// persistHash saves a hash for later processes. It is best effort.
func persistHash(k persistedHash) {
	others := slices.DeleteFunc(loadHashes(), func(old persistedHash) bool { return old.File.Path == k.File.Path })
	kept := append([]persistedHash{k}, others...)
	text, err := json.Marshal(kept[:min(len(kept), maxPersisted)])
	dir, dirErr := DefaultDir()
	if err == nil && dirErr == nil && os.MkdirAll(dir, 0o755) == nil {
		_ = renameio.WriteFile(filepath.Join(dir, "hashes.json"), text, 0o644)
	}
}
