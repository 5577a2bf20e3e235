package child

import (
	"os"
	"os/exec"
	"path/filepath"
	"testing"
)

// Program returns the path of a program that a test needs. It searches the checkout's bin directory, PATH, and
// Debian's PostgreSQL directory. `make test` and `make e2e` install the programs that their tests need, so a
// missing one fails the test. With -short, as in `make race`, the test is skipped instead.
func Program(t testing.TB, name string) string {
	t.Helper()
	if path := find(name); path != "" {
		return path
	}
	if testing.Short() {
		t.Skipf("%s is not installed; run `make setup SETUP=--all` to install it", name)
	}
	t.Fatalf("%s is not installed; run `make setup SETUP=--all` to install it", name)
	return ""
}

func find(name string) string {
	if path, err := exec.LookPath(filepath.Join(root(), "bin", name)); err == nil {
		return path
	}
	if path, err := exec.LookPath(name); err == nil {
		return path
	}
	if found, _ := filepath.Glob("/usr/lib/postgresql/*/bin/" + name); len(found) > 0 { // Glob fails only on a malformed pattern
		return found[len(found)-1]
	}
	return ""
}

// root returns the root of the checkout: the nearest enclosing directory that contains a go.mod.
func root() string {
	dir, _ := os.Getwd()
	for ; dir != filepath.Dir(dir); dir = filepath.Dir(dir) {
		if _, err := os.Stat(filepath.Join(dir, "go.mod")); err == nil {
			break
		}
	}
	return dir
}
