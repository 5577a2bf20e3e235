package testenv

import (
	"net/netip"
	"os"
	"path/filepath"
	"testing"
)

func TestPrepareKeys_IgnoresOnlyItsOwnDirectory(t *testing.T) {
	project := t.TempDir()
	// The project is no longer empty after the first call.
	for _, c := range []struct{ dir, want string }{{filepath.Join(project, "keys"), "*\n"}, {project, ""}} {
		spec := Spec{Stack: "shop", Name: "one", KeysDir: c.dir}
		if _, err := prepareKeys(spec, netConfig{address: netip.MustParseAddr("192.0.2.1")}); err != nil {
			t.Fatal(err)
		}
		got, _ := os.ReadFile(filepath.Join(c.dir, ".gitignore")) // a missing file ignores nothing
		if string(got) != c.want {
			t.Errorf("%s: got the .gitignore %q, want %q", c.dir, got, c.want)
		}
	}
}
