package testenv

import (
	"net/netip"
	"os"
	"path/filepath"
	"strings"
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

func TestRewriteClientConfig_FollowsMovedKeys(t *testing.T) {
	spec := Spec{Stack: "moved-keys", Name: "one", KeysDir: filepath.Join(t.TempDir(), "keys")}
	if _, err := prepareKeys(spec, netConfig{address: netip.MustParseAddr("192.0.2.1")}); err != nil {
		t.Fatal(err)
	}
	old := spec.KeysDir
	spec.KeysDir = filepath.Join(t.TempDir(), "keys")
	if err := os.Rename(old, spec.KeysDir); err != nil {
		t.Fatal(err)
	}
	if err := RewriteClientConfig(t.Context(), spec); err != nil {
		t.Fatal(err)
	}
	got, err := os.ReadFile(filepath.Join(spec.KeysDir, sshConfigFile))
	if err != nil || strings.Contains(string(got), old) || !strings.Contains(string(got), spec.KeysDir) {
		t.Errorf("got %v and\n%s\nwant only paths in %s", err, got, spec.KeysDir)
	}
}
