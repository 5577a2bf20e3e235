package release

import (
	"bytes"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"testing/synctest"
	"time"
)

func TestCachedHash_RereadsOnlyChangedFiles(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		dir := t.TempDir()
		t.Setenv("WEIR_CACHE", dir)
		path, kept := filepath.Join(dir, "program"), filepath.Join(dir, "hashes.json")
		text := bytes.Repeat([]byte("x"), minPersistSize)
		if err := os.WriteFile(path, text, 0o755); err != nil {
			t.Fatal(err)
		}
		hash := func() string {
			t.Helper()
			hashes.Clear() // simulate a new process
			found, size, err := cachedHash(path)
			if err != nil || size != minPersistSize {
				t.Fatalf("got size %d, %v", size, err)
			}
			return found
		}
		written, err := statVersion(path)
		if err != nil {
			t.Fatal(err)
		}
		time.Sleep(time.Until(time.Unix(0, written.Changed)) + minPersistAge) // the bubble's clock starts in the year 2000
		first := hash()
		if _, err := os.Stat(kept); err == nil {
			t.Error("the hash of a file that may change within the clock's tick was kept")
		}
		time.Sleep(time.Nanosecond)
		hash()
		list, err := os.ReadFile(kept)
		if err != nil {
			t.Fatal(err)
		}
		marked := strings.Repeat("a", 64)
		if err := os.WriteFile(kept, bytes.Replace(list, []byte(first), []byte(marked), 1), 0o644); err != nil {
			t.Fatal(err)
		}
		if got := hash(); got != marked {
			t.Errorf("the file was read again: got %s", got)
		}

		was, err := os.Stat(path)
		if err != nil {
			t.Fatal(err)
		}
		text[0] = 'y'
		if err := os.WriteFile(path, text, 0o755); err != nil {
			t.Fatal(err)
		}
		for now := written; now.Changed == written.Changed; { // until the file system's clock, which is real, has ticked
			if err := os.Chtimes(path, was.ModTime(), was.ModTime()); err != nil {
				t.Fatal(err)
			}
			if now, err = statVersion(path); err != nil {
				t.Fatal(err)
			}
		}
		if got := hash(); got == marked || got == first {
			t.Errorf("another content of the same size and time has the old hash %s", got)
		}
	})
}
