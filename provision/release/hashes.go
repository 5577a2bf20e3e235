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

// asOf identifies a file's content at some time. Every change of the file changes one of
// these fields: users can set Modified, but not Changed.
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

// hashes has the hashes of the files that this process has read, by asOf.
var hashes sync.Map

// hashOnce is hashFile for files that people make: one that has not changed is not read again, nor
// by the next process where it is large. Each run asks for the hashes of the jobs' programs.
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
	// keptSize is that of a file whose hash takes some milliseconds.
	minPersistSize = 1 << 20
	// keptFiles is the number of hashes that are kept, the newest.
	maxPersisted = 32
	// settled is the time since a file's last change after which its hash is kept: a second
	// change within the clock's tick would not be seen.
	minPersistAge = 2 * time.Second
)

// keptHash is the hash of a file as it was.
type persistedHash struct {
	File   fileVersion
	SHA256 string
}

// keptHashes returns the hashes in the cache; none where it has none, or none that can be
// read.
func loadHashes() (kept []persistedHash) {
	if dir, err := DefaultDir(); err == nil {
		text, _ := os.ReadFile(filepath.Join(dir, "hashes.json"))
		_ = json.Unmarshal(text, &kept)
	}
	return kept
}

// keepHash adds a hash for later processes, which do without where that fails.
func persistHash(k persistedHash) {
	others := slices.DeleteFunc(loadHashes(), func(old persistedHash) bool { return old.File.Path == k.File.Path })
	kept := append([]persistedHash{k}, others...)
	text, err := json.Marshal(kept[:min(len(kept), maxPersisted)])
	dir, dirErr := DefaultDir()
	if err == nil && dirErr == nil && os.MkdirAll(dir, 0o755) == nil {
		_ = renameio.WriteFile(filepath.Join(dir, "hashes.json"), text, 0o644)
	}
}
