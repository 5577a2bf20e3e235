package stack_test

import (
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"testing"
)

// TestMain removes any installed weir from PATH, because the tests assume a checkout without built binaries.
func TestMain(m *testing.M) {
	for ops, err := exec.LookPath("ops"); err == nil; ops, err = exec.LookPath("ops") {
		dirs := slices.DeleteFunc(filepath.SplitList(os.Getenv("PATH")), func(dir string) bool { return filepath.Clean(dir) == filepath.Dir(ops) })
		if err := os.Setenv("PATH", strings.Join(dirs, string(filepath.ListSeparator))); err != nil {
			panic(err)
		}
	}
	os.Exit(m.Run())
}
