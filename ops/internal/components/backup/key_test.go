package backup

import (
	"os"
	"path/filepath"
	"strings"
	"testing"

	"weir/jobs/backup/store"
	"weir/provision/job/backup"
)

// The deployment code cannot import the service's package, so each computes the id.
func TestKeyID_AgreesWithTheStack(t *testing.T) {
	key := store.NewKey()
	secret := backup.SecretPrefix + key.ID()
	if err := backup.CheckSecret(secret, string(key)+"\n"); err != nil {
		t.Error(err)
	}
	if backup.CheckSecret(secret, string(store.NewKey())) == nil {
		t.Error("another key was accepted")
	}
}

func TestKeyFiles_AcceptsFilesAsEditorsSaveThem(t *testing.T) {
	key, file := string(store.NewKey()), filepath.Join(t.TempDir(), "key")
	utf16 := "\xff\xfe" + strings.Join(strings.Split(key+"\r\n", ""), "\x00") + "\x00"
	for text, valid := range map[string]bool{key: true, "\ufeff" + key + " \r\n": true, utf16: true, key[:len(key)-1]: false, "": false, key + "\n" + key: false} {
		if err := os.WriteFile(file, []byte(text), 0o600); err != nil {
			t.Fatal(err)
		}
		var got KeyFiles
		if err := got.Set(file); (err == nil) != valid || valid && string(got[0]) != key {
			t.Errorf("%q: got %v, %v", text, got, err)
		}
	}
}
