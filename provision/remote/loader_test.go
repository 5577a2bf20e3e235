package remote

import (
	"path/filepath"
	"testing"

	"weir/testenv/golden"
)

// TestPrograms compares the loader and stopper shell programs with their golden files.
func TestPrograms(t *testing.T) {
	plain := become{}.loader("weir-tag")
	asking := become{prefix: []string{"sudo", "-S", "-k", "-p", "", "--"}, password: "secret"}
	elevated := asking.loader("weir-tag")
	for file, got := range map[string]string{
		"loader.sh":      plain,
		"loader-sudo.sh": elevated,
		"stopper.sh":     stopper("weir-tag"),
	} {
		golden.File(t, filepath.Join("testdata", file), got+"\n")
	}
}
