package release_test

import (
	"os"
	"path/filepath"
	"testing"
)

func TestLink_CreatesReleaseTree(t *testing.T) {
	url, requests := serve(t, map[string][]byte{"/a": []byte("jar")})
	lock := webLock(url+"/a", []byte("jar"))
	store := newStore(t)
	for range 2 { // the second iteration hits the cache
		dir, err := store.Link(t.Context(), lock)
		if err != nil {
			t.Fatal(err)
		}
		if text, err := os.ReadFile(filepath.Join(dir, "libs/a")); err != nil || string(text) != "jar" {
			t.Errorf("got %q, %v; want what the lock names", text, err)
		}
	}
	if *requests != 1 {
		t.Errorf("fetched %d times, want once", *requests)
	}
}
