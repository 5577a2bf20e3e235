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

// Encoding names the compression of a pack's tar.
type Encoding string

// Machines are trusted to have tar and gzip, which every Debian does; zstd is
// not part of a minimal one.
const (
	Tar  Encoding = "tar"
	Gzip Encoding = "tar.gz"
)

// worthwhile is the share that gzip must save. Jars are compressed already (a
// Kafka release shrinks by a tenth, which costs more time than sending it);
// static Go programs shrink by half.
const minGzipSavings = 0.20

// keepPacks is the time that an unused pack is kept: packs of programs under development
// would otherwise fill the disk. A pack is made again from its blobs in a second.
const packRetention = 30 * 24 * time.Hour

// Pack is a release in one file, ready to be streamed to machines.
type Pack struct {
	Name, Version string
	// Digest is the release's identity, Lock.Digest: the sha256 of the
	// SHA256SUMS in the tree, not of the packed file.
	Digest string
	// Size is the packed file's, in bytes.
	Size     int64
	Encoding Encoding
	// Path is the packed file in the store.
	Path string
}

// Open opens the packed file.
func (p Pack) Open() (io.ReadSeekCloser, error) { return os.Open(p.Path) }

// Pack returns the lock's release as one file, fetching and packing what is not
// there yet. A pack, or a file in the store, that was damaged since is made or
// fetched again. Memory use does not depend on the size of the release.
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
			return nil // another process was faster
		}
		err := s.pack(ctx, tmp, resolved, digest)
		if _, damaged := errors.AsType[*damagedBlobError](err); damaged {
			// The damaged blob has been removed: fetch it again, once.
			if resolved, err = s.resolve(ctx, tmp, l); err == nil {
				err = s.pack(ctx, tmp, resolved, digest)
			}
		}
		if err != nil {
			return err
		}
		if pack, ok = s.packed(resolved, digest); !ok {
			return fmt.Errorf("the pack disappeared from %s while it was made", s.Dir)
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

// packed finds a finished pack and verifies it by the checksum beside it, once
// in the life of this store: a run asks for the same pack for every machine.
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
		_ = os.Chtimes(file, now, now) // says that it is in use; another user's cache may refuse
		if encoding == Tar {
			s.share(file)
		}
		return Pack{Name: l.Name, Version: l.Version, Digest: digest, Size: size, Encoding: encoding, Path: file}, true
	}
	return Pack{}, false
}

// share gives a pack to the containers on this computer, which have the directory of [Shared]:
// it need not be sent to them. Where that fails, it is sent.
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

// pack writes the tree both ways at once and keeps the one that is worth it.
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

// keepPack gives a written pack its name. Its checksum comes first: a pack
// without one does not count.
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

// forgetOld removes packs that have not been used for a long time.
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

// Carry completes a directory that Export has filled: it copies programs to
// their places in it (place: path on this computer) and lists all files of it in
// SHA256SUMS, so that `sha256sum --check` tells on the other side whether it
// arrived whole. Files that the directory no longer needs stay, and are listed.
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

// replaceFile gives a file its name once it is whole.
func replaceFile(path string, write func(part string) error) error {
	part := path + ".part"
	if err := errors.Join(ignoreMissing(os.Remove(part)), write(part)); err != nil {
		return err
	}
	return os.Rename(part, path)
}
