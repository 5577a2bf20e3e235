package temporary

import (
	"os"
	"testing"
)

func TestNewDirectory_RemovesOnlyAbandoned(t *testing.T) {
	t.Setenv("XDG_CACHE_HOME", t.TempDir())
	next := func() *os.File {
		dir, err := newDirectory()
		if err != nil {
			t.Fatal(err)
		}
		t.Cleanup(func() { _ = dir.Close() })
		return dir
	}
	held, abandoned := next(), next()
	_ = abandoned.Close()
	for dir, want := range map[*os.File]bool{held: true, abandoned: false, next(): true} {
		if _, err := os.Stat(dir.Name()); (err == nil) != want {
			t.Errorf("%s: got error %v, want existence %t", dir.Name(), err, want)
		}
	}
}
