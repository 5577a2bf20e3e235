package release

import (
	"archive/tar"
	"archive/zip"
	"errors"
	"fmt"
	"io"
	"os"
)

// openArchive returns the content of an archive as an uncompressed tar stream. Zip files are accepted only if
// files are selected from them, because a complete release depends on file modes, which many zip files omit.
func openArchive(f *os.File, u Unpack) (io.ReadCloser, error) {
	magic := make([]byte, 2)
	if _, err := f.ReadAt(magic, 0); err != nil || string(magic) != "PK" || u.Select == nil {
		return decompress(f)
	}
	info, err := f.Stat()
	if err != nil {
		return nil, err
	}
	archive, err := zip.NewReader(f, info.Size())
	if err != nil {
		return nil, err
	}
	r, w := io.Pipe()
	go func() { w.CloseWithError(zipToTar(w, archive)) }() // ends when r is closed
	return r, nil
}

// zipToTar converts an archive, so that zip files pass the same checks and limits as tar files.
func zipToTar(w io.Writer, archive *zip.Reader) error {
	out := tar.NewWriter(w)
	for _, f := range archive.File {
		if !f.Mode().IsRegular() {
			continue
		}
		if err := out.WriteHeader(&tar.Header{Name: f.Name, Mode: 0o644, Size: int64(f.UncompressedSize64)}); err != nil {
			return fmt.Errorf("%s: %w", f.Name, err)
		}
		content, err := f.Open()
		if err != nil {
			return fmt.Errorf("%s: %w", f.Name, err)
		}
		_, err = io.Copy(out, content)
		if err = errors.Join(err, content.Close()); err != nil {
			return fmt.Errorf("%s: %w", f.Name, err)
		}
	}
	return out.Close()
}
