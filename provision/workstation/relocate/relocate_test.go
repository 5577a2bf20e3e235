package relocate

import (
	"os"
	"path/filepath"
	"testing"

	"weir/provision/remote"
)

func TestFinder_File(t *testing.T) {
	root := t.TempDir()
	for file, text := range map[string]string{
		"bo/shop/.weir/lab/id": "lab", "bo/shop/keys/id": "vms", "bo/shop/id": "other", "bo/.ssh/key": "bo",
		"al/shop/.weir/lab/id": "lab", "al/shop/keys/id": "different", "al/.ssh/key": "al", "bo/old/keys/id": "vms",
	} {
		file = filepath.Join(root, file)
		if err := os.MkdirAll(filepath.Dir(file), 0o700); err != nil {
			t.Fatal(err)
		}
		if err := os.WriteFile(file, []byte(text), 0o600); err != nil {
			t.Fatal(err)
		}
	}
	f := New(root+"/bo/shop", root+"/bo")
	for _, c := range []struct{ name, stored, want string }{
		{"another workstation's project", "/gone/work/keys/id", "/bo/shop/keys/id"},
		{"another workstation's home", "/gone/.ssh/key", "/bo/.ssh/key"},
		{"identical copy on this host", "/al/shop/.weir/lab/id", "/bo/shop/.weir/lab/id"},
		{"second clone in the same home", "/bo/old/keys/id", "/bo/shop/keys/id"},
		{"different key in the project", "/al/shop/keys/id", "/al/shop/keys/id"},
		{"different key in the home", "/al/.ssh/key", "/al/.ssh/key"},
		{"local", "/bo/.ssh/key", "/bo/.ssh/key"},
		{"no copy", "/gone/secret", "/gone/secret"},
	} {
		if got := f.File(root + c.stored); got != root+c.want {
			t.Errorf("%s: got %s, want %s", c.name, got, root+c.want)
		}
	}
	jump := &remote.Host{KnownHosts: "relative\n" + root + "/gone/.ssh/key"}
	got := f.Host(remote.Host{Jump: jump}).Jump.KnownHosts
	if want := "relative\n" + root + "/bo/.ssh/key"; got != want || jump.KnownHosts == want {
		t.Errorf("jump host: got %q, want %q in a copy", got, want)
	}
}
