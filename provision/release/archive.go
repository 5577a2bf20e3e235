package release

import (
	"archive/tar"
	"bufio"
	"bytes"
	"cmp"
	"context"
	"crypto/sha256"
	"encoding/hex"
	"errors"
	"fmt"
	"io"
	"os"
	"path"
	"path/filepath"
	"slices"
	"strings"

	"github.com/klauspost/compress/gzip"
	"github.com/klauspost/compress/zstd"
	"go.yaml.in/yaml/v3"
)

// Limits on the unpacked size of an archive. They exceed the largest releases (Spark has 1 GB in about 2,000
// files, Hadoop 1.5 GB in 25,000) but stop a decompression bomb from filling the disk.
const (
	unpackLimit = 8 << 30
	unpackFiles = 200_000
)

// tree returns the path of an archive's file list. The list is cached in the store so that each archive is read
// only once.
func (s *Store) tree(i Item) string {
	return filepath.Join(s.Dir, "trees", fmt.Sprintf("%s-%d.yaml", i.checksum(), i.Unpack.Strip))
}

// expandCached replaces the archives in l with their cached file lists. ok is false if a list is missing. A
// file that the lock names explicitly takes precedence over a file with the same path in an archive.
func (s *Store) expandCached(l Lock) (resolved Lock, ok bool) {
	named := map[string]bool{}
	for _, i := range l.Items {
		if i.Unpack == nil {
			named[i.Place] = true
		}
	}
	resolved = Lock{Name: l.Name, Version: l.Version}
	for _, i := range l.Items {
		if i.Unpack == nil {
			resolved.Items = append(resolved.Items, i)
			continue
		}
		data, err := os.ReadFile(s.tree(i))
		if err != nil {
			return Lock{}, false
		}
		var files []Item
		if err := yaml.Unmarshal(data, &files); err != nil {
			return Lock{}, false
		}
		for _, f := range i.Unpack.selected(files) {
			f.Place = path.Join(i.Place, f.Place)
			if !named[f.Place] {
				resolved.Items = append(resolved.Items, f)
			}
		}
	}
	resolved.sort()
	return resolved, true
}

// selected applies Select to the files of an archive.
func (u Unpack) selected(files []Item) (kept []Item) {
	if u.Select == nil {
		return files
	}
	taken := map[string]bool{"": true}
	for _, f := range files {
		if f.Place = u.Select(f.Place); !taken[f.Place] {
			taken[f.Place] = true
			kept = append(kept, f)
		}
	}
	return kept
}

// unpack stores each file of the archive as a blob and writes the file list.
func (s *Store) unpack(ctx context.Context, tmp string, i Item) (err error) {
	s.report("unpacking", i.String(), i.Size)
	f, err := os.Open(s.blob(i.checksum()))
	if err != nil {
		return fmt.Errorf("%s: %w", i, err)
	}
	defer func() { err = errors.Join(err, f.Close()) }()
	r, err := openArchive(f, *i.Unpack)
	if err != nil {
		return fmt.Errorf("%s: %w", i, err)
	}
	defer r.Close()
	files, err := s.unpackTar(ctx, tmp, tar.NewReader(&limited{r: r, left: unpackLimit}), i.Unpack.Strip)
	if err != nil {
		return fmt.Errorf("%s: %w", i, err)
	}
	if len(files) == 0 {
		return fmt.Errorf("%s: archive contains no files after stripping %d leading directories", i, i.Unpack.Strip)
	}
	if len(i.Unpack.selected(files)) == 0 {
		return fmt.Errorf("%s: archive contains no files to install in %s", i, i.Place)
	}
	data, err := yaml.Marshal(files)
	if err != nil {
		return fmt.Errorf("%s: %w", i, err)
	}
	list := filepath.Join(tmp, "tree")
	if err := os.WriteFile(list, data, 0o644); err != nil {
		return fmt.Errorf("%s: %w", i, err)
	}
	return os.Rename(list, s.tree(i))
}

func (s *Store) unpackTar(ctx context.Context, tmp string, archive *tar.Reader, strip int) ([]Item, error) {
	places := map[string]bool{}
	var files []Item
	for ctx.Err() == nil {
		header, err := archive.Next()
		if errors.Is(err, io.EOF) {
			slices.SortFunc(files, func(a, b Item) int { return cmp.Compare(a.Place, b.Place) })
			return files, nil
		}
		if err != nil {
			return nil, err
		}
		place, err := archivePlace(header, strip)
		if err != nil {
			return nil, err
		}
		if place == "" {
			continue
		}
		if places[place] {
			return nil, fmt.Errorf("archive contains %s twice", place)
		}
		if places[place] = true; len(places) > unpackFiles {
			return nil, fmt.Errorf("archive contains more than %d files", unpackFiles)
		}
		file, err := s.admitStream(tmp, archive)
		if err != nil {
			return nil, fmt.Errorf("%s: %w", place, err)
		}
		file.Place, file.Executable = place, header.Mode&0o111 != 0
		files = append(files, file)
	}
	return nil, ctx.Err()
}

// archivePlace returns the destination path of an archive entry, or "" if the entry is skipped. It returns an
// error for entries that are not allowed in a release.
func archivePlace(h *tar.Header, strip int) (string, error) {
	switch h.Typeflag {
	case tar.TypeReg:
	case tar.TypeDir, tar.TypeXGlobalHeader:
		return "", nil
	default:
		return "", fmt.Errorf("archive entry %s has unsupported tar type %q: a release can contain only regular files", h.Name, h.Typeflag)
	}
	name := strings.TrimPrefix(h.Name, "./")
	if err := checkPlace(name); err != nil {
		return "", err
	}
	for range strip {
		_, rest, ok := strings.Cut(name, "/")
		if !ok {
			return "", nil
		}
		name = rest
	}
	return name, checkPlace(name)
}

// admitStream stores the content of r as a blob.
func (s *Store) admitStream(tmp string, r io.Reader) (item Item, err error) {
	f, err := os.CreateTemp(tmp, "file-")
	if err != nil {
		return Item{}, err
	}
	h := sha256.New()
	size, err := io.Copy(io.MultiWriter(f, h), r)
	if err = errors.Join(err, f.Chmod(0o444), f.Close()); err != nil {
		return Item{}, err
	}
	item = Item{SHA256: hex.EncodeToString(h.Sum(nil)), Size: size}
	return item, os.Rename(f.Name(), s.blob(item.SHA256))
}

// decompress detects the compression format from the magic bytes and returns a reader for the uncompressed
// data.
func decompress(r io.Reader) (io.ReadCloser, error) {
	b := bufio.NewReader(r)
	magic, err := b.Peek(4)
	if err != nil {
		return nil, errors.New("file is too short to be an archive")
	}
	switch {
	case bytes.HasPrefix(magic, []byte{0x1f, 0x8b}):
		return gzip.NewReader(b)
	case bytes.Equal(magic, []byte{0x28, 0xb5, 0x2f, 0xfd}):
		d, err := zstd.NewReader(b, zstd.WithDecoderMaxMemory(1<<30))
		if err != nil {
			return nil, err
		}
		return d.IOReadCloser(), nil
	case bytes.HasPrefix(magic, []byte("PK")):
		return nil, errors.New("zip archives are not supported: expected tar, tar.gz or tar.zst")
	}
	return io.NopCloser(b), nil
}

// limited is like io.LimitedReader but returns an error instead of io.EOF when the limit is exceeded.
type limited struct {
	r    io.Reader
	left int64
}

func (l *limited) Read(p []byte) (int, error) {
	n, err := l.r.Read(p)
	if l.left -= int64(n); l.left < 0 {
		return 0, fmt.Errorf("unpacked archive exceeds %d bytes", int64(unpackLimit))
	}
	return n, err
}
