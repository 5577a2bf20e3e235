package backup

import (
	"cmp"
	"io"
	"os"

	"weir/jobs/backup/store"
	"weir/provision/workstation/secretref"
)

// KeyFiles is the value of the flag --key-file, which holds the keys in the files.
type KeyFiles []store.Key

// String is empty, so that no key is printed.
func (*KeyFiles) String() string { return "" }

// Type names the flag's value in the help.
func (*KeyFiles) Type() string { return "file" }

// Set adds the key in a file.
func (k *KeyFiles) Set(file string) error {
	f, err := os.Open(file)
	if err != nil {
		return err
	}
	defer f.Close()
	raw, err := io.ReadAll(io.LimitReader(f, secretref.MaxBytes+1))
	text, undecodable := secretref.Text(raw)
	key, invalid := store.ParseKey(text)
	*k = append(*k, key)
	return cmp.Or(err, undecodable, invalid)
}
