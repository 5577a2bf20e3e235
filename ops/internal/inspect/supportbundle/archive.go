// Package supportbundle collects a cluster's diagnostic data into one archive, with secrets redacted.
//
// Files that exist to hold secrets are omitted, and two independent filters redact all others. The first replaces the
// known secrets of the stack, the inventory and the machines wherever they occur, including in common encodings. The
// second replaces the values of settings and flags whose names suggest a secret. An unknown secret that appears
// under any other name is not detected, so review a bundle before sharing it.
package supportbundle

import (
	"archive/tar"
	"compress/gzip"
	"encoding/json"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"weir/provision/workstation/runlog"
)

// fileLimit is the maximum size of a file in the bundle, in bytes. Only the end of a longer file is kept.
const fileLimit = 8 << 20

// Archive is a support bundle that is being written.
type Archive struct {
	dir    string // top-level directory inside the archive
	taken  time.Time
	path   string
	file   *os.File
	zip    *gzip.Writer
	tar    *tar.Writer
	masker runlog.Masker
	// missing describes what could not be collected.
	missing []string
}

// Create creates an archive that only its owner can read. It fails if path already exists. All files in the
// archive get taken as their modification time.
func Create(path string, taken time.Time, secrets []string) (*Archive, error) {
	f, err := os.OpenFile(path, os.O_WRONLY|os.O_CREATE|os.O_EXCL, 0o600)
	if err != nil {
		return nil, err
	}
	a := &Archive{path: path, taken: taken, file: f, zip: gzip.NewWriter(f)}
	a.dir = strings.TrimSuffix(strings.TrimSuffix(filepath.Base(path), ".gz"), ".tar")
	a.tar = tar.NewWriter(a.zip)
	a.AddSecrets(secrets...)
	return a, nil
}

// Add adds a file, with secrets redacted.
func (a *Archive) Add(name, text string) error {
	text = a.Masked(text)
	if cut := len(text) - fileLimit; cut > 0 {
		text = fmt.Sprintf("[truncated: first %d bytes omitted]\n%s", cut, text[cut:])
	}
	text = strings.ToValidUTF8(text, "?")
	err := a.tar.WriteHeader(&tar.Header{
		Typeflag: tar.TypeReg, Name: a.dir + "/" + name, Size: int64(len(text)), Mode: 0o600, ModTime: a.taken,
	})
	if err == nil {
		_, err = a.tar.Write([]byte(text))
	}
	if err != nil {
		return fmt.Errorf("write %s: %w", a.path, err)
	}
	return nil
}

// AddJSON adds v as indented JSON, with secrets redacted.
func (a *Archive) AddJSON(name string, v any) error {
	text, err := json.MarshalIndent(v, "", "  ")
	if err != nil {
		return err
	}
	return a.Add(name, string(a.masker.JSON(keyBlock.ReplaceAll(text, []byte(hidden))))+"\n")
}

// RecordMissing records that an item could not be collected.
func (a *Archive) RecordMissing(what string, err error) {
	a.missing = append(a.missing, a.Masked(what+": "+err.Error()))
}

// Close writes missing.txt and closes the archive. It returns the items that could not be collected.
func (a *Archive) Close() (missing []string, err error) {
	slices.Sort(a.missing)
	err = a.Add("missing.txt", strings.Join(append(slices.Clone(a.missing), ""), "\n"))
	return a.missing, errors.Join(err, a.tar.Close(), a.zip.Close(), a.file.Close())
}

// Abandon closes and deletes an unfinished archive.
func (a *Archive) Abandon() {
	_ = a.file.Close()
	_ = os.Remove(a.path)
}
