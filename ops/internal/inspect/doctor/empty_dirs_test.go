package doctor

import (
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"testing"

	"weir/provision/remote"
	"weir/provision/remote/remotetest"
)

func TestEmptyDirs(t *testing.T) {
	root := t.TempDir()
	in := func(name string) string { return filepath.Join(root, name) }
	for _, dir := range []string{"it's empty", "new/lost+found", "used/orders-0"} {
		if err := os.MkdirAll(in(dir), 0o700); err != nil {
			t.Fatal(err)
		}
	}
	if err := os.Symlink(in("used"), in("link")); err != nil {
		t.Fatal(err)
	}
	shell := remotetest.New("m1").On(remotetest.Any(), func(s remote.Script, _ []byte) (remote.Result, error) {
		out, err := exec.Command("sh", "-euc", s.Text).Output()
		return remote.Result{Stdout: out}, err
	})
	want := []string{in("it's empty"), in("new"), in("missing")}
	if got := emptyDirs(t.Context(), shell, append([]string{in("used"), in("link")}, want...)); !slices.Equal(got, want) {
		t.Errorf("got %q, want %q", got, want)
	}
}
