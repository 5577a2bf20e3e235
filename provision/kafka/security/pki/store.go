package pki

import (
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"strings"

	"github.com/google/renameio/v2"

	"weir/provision/kafka/security/certificate"
	"weir/provision/message/hint"
)

// Store keeps a cluster's generated CA in a file next to the project's other keys. Clients trust this CA, so the file
// is kept as long as the cluster's data, even without the state.
type Store struct {
	// Root is the project directory. If it is "", nothing is stored.
	Root    string
	Cluster string
}

// file returns the path of the file, or "" if nothing is stored.
func (s Store) file() string {
	if s.Root == "" || s.Cluster == "" || strings.ContainsAny(s.Cluster, `/\`) || strings.HasPrefix(s.Cluster, ".") {
		return ""
	}
	return filepath.Join(s.Root, ".weir", s.Cluster, "authority.pem")
}

// Load returns the CA of an earlier cluster with the same data, or nil if the file does not exist.
func (s Store) Load() (*certificate.Pair, error) {
	file := s.file()
	text, err := os.ReadFile(file)
	if file == "" || errors.Is(err, fs.ErrNotExist) {
		return nil, nil
	}
	if err != nil {
		return nil, err
	}
	stored := parseCertificateFile(string(text))
	if err := stored.Check(); err != nil {
		return nil, hint.Wrap(fmt.Errorf("invalid CA file %s: %w", file, err),
			"restore it from a backup, or delete it to generate a new CA, which you must then distribute to all clients")
	}
	return &stored, nil
}

// Save writes the CA file, readable only by its owner, unless it already contains this CA.
func (s Store) Save(c certificate.Pair) error {
	file, text := s.file(), c.Key+c.Certificate
	if is, err := os.ReadFile(file); file == "" || err == nil && string(is) == text {
		return nil
	}
	if err := os.MkdirAll(filepath.Dir(file), 0o700); err != nil {
		return err
	}
	// renameio.WriteFile would keep the permissions of an existing file.
	part, err := renameio.NewPendingFile(file,
		renameio.WithStaticPermissions(0o600), renameio.WithTempDir(filepath.Dir(file)))
	if err != nil {
		return err
	}
	defer part.Cleanup()
	if _, err := part.WriteString(text); err != nil {
		return err
	}
	return part.CloseAtomicallyReplace()
}

// Sync updates the file after a successful change. Once weir's CA has been dropped in favor of the user's
// own, the file is removed, so that a later cluster on the same data does not trust that CA again.
func (s Store) Sync(ca certificate.Pair) error {
	if !ca.Kept() {
		return s.Save(ca)
	}
	stored, err := s.Load()
	if err != nil || stored == nil || ca.Bundle().Contains(stored.Bundle().Signer()) {
		return err
	}
	return os.Remove(s.file())
}

// Release keeps the CA of deleted brokers, or removes it together with their data.
func (s Store) Release(ca certificate.Pair, dataDeleted bool) error {
	if !dataDeleted {
		if ca.Kept() {
			return nil
		}
		return s.Save(ca)
	}
	if err := os.Remove(s.file()); !errors.Is(err, fs.ErrNotExist) {
		return err
	}
	return nil
}

// parseCertificateFile reads a file with a key and its certificate.
func parseCertificateFile(text string) certificate.Pair {
	at := max(0, strings.Index(text, "-----BEGIN CERTIFICATE"))
	return certificate.Pair{Certificate: text[at:], Key: text[:at]}
}
