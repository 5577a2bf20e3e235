package engine

import (
	"os"
	"path/filepath"
	"sync"
	"testing"
)

func TestKeys_GeneratedKeyMatchesDerivedKey(t *testing.T) {
	keys := Keys{File: filepath.Join(t.TempDir(), "passphrase"), Generated: new(sync.Map)}
	setPassphrase := func(text string) {
		if err := os.WriteFile(keys.File, []byte(text+"\n"), 0o600); err != nil {
			t.Fatal(err)
		}
	}
	setPassphrase("first")
	salt, err := keys.New()
	if err != nil {
		t.Fatal(err)
	}
	generated, err := keys.ManagerFor(salt)
	if err != nil {
		t.Fatal(err)
	}
	sealed, err := generated.Encrypter().EncryptValue(t.Context(), "secret")
	if err != nil {
		t.Fatal(err)
	}

	// Pulumi's own cache would accept any passphrase, so this also shows that the key was not derived again.
	setPassphrase("second")
	if _, err := keys.ManagerFor(salt); err == nil {
		t.Error("got a key for the wrong passphrase, want an error")
	}

	setPassphrase("first")
	derived, err := Keys{File: keys.File}.ManagerFor(salt)
	if err != nil {
		t.Fatal(err)
	}
	if got, err := derived.Decrypter().DecryptValue(t.Context(), sealed); got != "secret" || err != nil {
		t.Errorf("decrypted %q, %v; want %q", got, err, "secret")
	}
}
