package release

import (
	"context"
	"errors"
	"fmt"
	"io"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"github.com/klauspost/compress/gzip"
)

// Encoding is the archive format of a pack.
type Encoding string

// Supported encodings. Every Debian system has tar and gzip, but a minimal installation lacks zstd.
const (
	Tar  Encoding = "tar"
	Gzip Encoding = "tar.gz"
)

// minGzipSavings is the fraction of the size that gzip must save to be used. JARs are already compressed: a
// Kafka release shrinks by only 10%, and that costs more time than it saves in transfer. Static Go binaries
// shrink by half.
const minGzipSavings = 0.20

// packRetention is how long an unused pack is kept. Without a limit, packs of programs under development would
// fill the disk. Rebuilding a pack from its blobs takes about a second.
const packRetention = 30 * 24 * time.Hour

// Pack is a release packed into a single file, ready to be streamed to machines.
type Pack struct {
	Name, Version string
	// Digest is the release's identity; see Lock.Digest. It is the SHA-256 of the tree's SHA256SUMS file, not
	// of the packed file.
	Digest string
	// Size is the size of the packed file in bytes.
	Size     int64
	Encoding Encoding
	// Path is the location of the packed file in the store.
	Path string
}

// Open opens the packed file.
func (p Pack) Open() (io.ReadSeekCloser, error) { return os.Open(p.Path) }

// Pack returns the lock's release as a single file, fetching and packing it if necessary. A corrupt pack is
// rebuilt, and a corrupt blob is fetched again. Memory use does not depend on the size of the release.
func (s *Store) Pack(ctx context.Context, l Lock) (Pack, error) {
	resolved, err := s.Resolve(ctx, l)
	if err != nil {
		return Pack{}, err
	}
	digest, err := resolved.Digest()
	if err != nil {
		return Pack{}, err
	}
	if pack, ok := s.packed(resolved, digest); ok {
		return pack, nil
	}
	var pack Pack
	err = s.exclusive(ctx, func(ctx context.Context, tmp string) error {
		var ok bool
		if pack, ok = s.packed(resolved, digest); ok {
			return nil // another process packed it first
		}
		err := s.pack(ctx, tmp, resolved, digest)
		if _, damaged := errors.AsType[*damagedBlobError](err); damaged {
			// The corrupt blob has been removed. Fetch it again and retry once.
			if resolved, err = s.resolve(ctx, tmp, l); err == nil {
				err = s.pack(ctx, tmp, resolved, digest)
			}
		}
		if err != nil {
			return err
		}
		if pack, ok = s.packed(resolved, digest); !ok {
			return fmt.Errorf("the release archive was deleted from %s while it was being built", s.Dir)
		}
		return s.prunePacks(time.Now())
	})
	if err != nil {
		return Pack{}, fmt.Errorf("release %s: %w", l, err)
	}
	return pack, nil
}

func (s *Store) packPath(digest, kind string) string {
	return filepath.Join(s.Dir, "packs", digest+"."+kind)
}

// packed returns an existing pack after verifying it against its checksum file. Each pack is verified only once
// per Store, because a run requests the same pack for every machine.
func (s *Store) packed(l Lock, digest string) (Pack, bool) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if pack, ok := s.verified[digest]; ok {
		if info, err := os.Stat(pack.Path); err == nil && info.Size() == pack.Size {
			return pack, true
		}
	}
	pack, ok := s.verify(l, digest)
	if ok {
		if s.verified == nil {
			s.verified = map[string]Pack{}
		}
		s.verified[digest] = pack
	}
	return pack, ok
}

func (s *Store) verify(l Lock, digest string) (Pack, bool) {
	for _, encoding := range []Encoding{Tar, Gzip} {
		want, err := os.ReadFile(s.packPath(digest, string(encoding)+".sha256"))
		if err != nil {
			continue
		}
		file := s.packPath(digest, string(encoding))
		got, size, err := hashFile(file)
		if err != nil || got != strings.TrimSpace(string(want)) {
			continue
		}
		now := time.Now()
		_ = os.Chtimes(file, now, now) // mark as recently used; may fail in another user's cache
		if encoding == Tar {
			s.share(file)
		}
		return Pack{Name: l.Name, Version: l.Version, Digest: digest, Size: size, Encoding: encoding, Path: file}, true
	}
	return Pack{}, false
}

// share hard-links a pack into the [Shared] directory, which local containers mount, so that it does not have
// to be uploaded to them. If linking fails, the pack is uploaded as usual.
func (s *Store) share(pack string) {
	shared := filepath.Join(s.Dir, sharedDir, filepath.Base(pack))
	ours, err := os.Stat(pack)
	if err != nil {
		return
	}
	if theirs, err := os.Stat(shared); err == nil && os.SameFile(ours, theirs) {
		return
	}
	_ = os.Remove(shared)
	_ = os.Link(pack, shared)
}

// pack writes the tree as a plain and a gzipped tar file in one pass, and keeps the gzipped file if it is
// sufficiently smaller.
func (s *Store) pack(ctx context.Context, tmp string, l Lock, digest string) (err error) {
	s.report("packing", l.String(), totalSize(l.Items))
	plain, err := os.CreateTemp(tmp, "pack-")
	if err != nil {
		return err
	}
	defer func() { err = errors.Join(err, plain.Close()) }()
	small, err := os.CreateTemp(tmp, "pack-")
	if err != nil {
		return err
	}
	defer func() { err = errors.Join(err, small.Close()) }()
	compressor, err := gzip.NewWriterLevel(small, gzip.BestSpeed)
	if err != nil {
		return err
	}
	if err := errors.Join(s.writeTar(ctx, io.MultiWriter(plain, compressor), l), compressor.Close()); err != nil {
		return err
	}
	plainSize, err := plain.Seek(0, io.SeekEnd)
	if err != nil {
		return err
	}
	smallSize, err := small.Seek(0, io.SeekEnd)
	if err != nil {
		return err
	}
	if float64(smallSize) <= float64(plainSize)*(1-minGzipSavings) {
		return s.commitPack(small.Name(), digest, Gzip)
	}
	return s.commitPack(plain.Name(), digest, Tar)
}

// commitPack moves a finished pack and its checksum file into place. A pack without a checksum file is ignored.
func (s *Store) commitPack(file, digest string, encoding Encoding) error {
	hash, _, err := hashFile(file)
	if err != nil {
		return err
	}
	if err := os.WriteFile(file+".sha256", []byte(hash+"\n"), 0o644); err != nil {
		return err
	}
	return errors.Join(
		os.Chmod(file, 0o644),
		os.Rename(file, s.packPath(digest, string(encoding))),
		os.Rename(file+".sha256", s.packPath(digest, string(encoding)+".sha256")),
	)
}

// prunePacks removes packs that have been unused for longer than packRetention.
func (s *Store) prunePacks(now time.Time) error {
	files, err := filepath.Glob(filepath.Join(s.Dir, "packs", "*"))
	if err != nil {
		return err
	}
	shared, err := filepath.Glob(filepath.Join(s.Dir, sharedDir, "*."+string(Tar)))
	if err != nil {
		return err
	}
	for _, f := range append(files, shared...) {
		encoding := strings.TrimSuffix(f, ".sha256")
		info, err := os.Stat(encoding)
		if err == nil && now.Sub(info.ModTime()) < packRetention {
			continue
		}
		if err := ignoreMissing(os.Remove(f)); err != nil {
			return err
		}
	}
	return nil
}

// FinishExport completes a directory written by Export. It copies programs into it (a map from destination path
// to local path) and lists all files in SHA256SUMS, so that the transfer can be verified with `sha256sum
// --check`. Files that are no longer needed are kept and listed too.
func FinishExport(dir string, programs map[string]string) (files int, bytes int64, err error) {
	for _, place := range slices.Sorted(maps.Keys(programs)) {
		if err := copyProgram(filepath.Join(dir, place), programs[place]); err != nil {
			return 0, 0, fmt.Errorf("%s: %w", place, err)
		}
	}
	var list strings.Builder
	err = filepath.WalkDir(dir, func(path string, d os.DirEntry, err error) error {
		name, relErr := filepath.Rel(dir, path)
		if err = errors.Join(err, relErr); err != nil || !d.Type().IsRegular() || name == SumsFile || strings.HasSuffix(name, ".part") {
			return err
		}
		digest, size, err := hashFile(path)
		if err != nil {
			return err
		}
		files, bytes = files+1, bytes+size
		fmt.Fprintf(&list, "%s  %s\n", digest, filepath.ToSlash(name))
		return nil
	})
	if err != nil {
		return 0, 0, err
	}
	return files, bytes, replaceFile(filepath.Join(dir, SumsFile), func(part string) error {
		return os.WriteFile(part, []byte(list.String()), 0o644)
	})
}

func copyProgram(to, from string) error {
	if err := os.MkdirAll(filepath.Dir(to), 0o755); err != nil {
		return err
	}
	return replaceFile(to, func(part string) error {
		return errors.Join(copyFile(part, from), os.Chmod(part, 0o755))
	})
}

// replaceFile calls write with a temporary path and then renames that file to path.
func replaceFile(path string, write func(part string) error) error {
	part := path + ".part"
	if err := errors.Join(ignoreMissing(os.Remove(part)), write(part)); err != nil {
		return err
	}
	return os.Rename(part, path)
}
