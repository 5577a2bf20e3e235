package kafkatest

import (
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"
)

// MarkUsed makes dir look like the log directory of a broker that last ran at the given time.
func MarkUsed(t *testing.T, dir string, until time.Time) {
	t.Helper()
	file := filepath.Join(dir, "replication-offset-checkpoint")
	if err := os.MkdirAll(dir, 0o755); err != nil {
		t.Fatal(err)
	}
	if err := os.WriteFile(file, []byte("0\n2\nclicks 0 1000\nmany.words-9 12 7\n"), 0o600); err != nil {
		t.Fatal(err)
	}
	if err := os.Chtimes(file, until, until); err != nil {
		t.Fatal(err)
	}
}

// Write creates files under dir, along with their parent directories. Each entry is "PATH" or "PATH CONTENT".
func Write(t *testing.T, dir string, files ...string) {
	t.Helper()
	for _, f := range files {
		name, content, _ := strings.Cut(f, " ")
		path := filepath.Join(dir, name)
		if err := os.MkdirAll(filepath.Dir(path), 0o755); err != nil {
			t.Fatal(err)
		}
		if err := os.WriteFile(path, []byte(content), 0o600); err != nil {
			t.Fatal(err)
		}
	}
}
