package machine

import (
	"os"
	"os/exec"
	"path/filepath"
	"syscall"
	"testing"
)

// A directory cannot be removed if it is a mount point. The test gets the same effect with a read-only parent,
// and drops privileges because root can write anywhere.
func TestDelete_EmptiesUnremovableDirectory(t *testing.T) {
	const nobody = 65534
	above, err := os.MkdirTemp("", "weir-delete-")
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = os.Chmod(above, 0o700); _ = os.RemoveAll(above) })
	dir := filepath.Join(above, "it's data")
	if err := os.MkdirAll(dir+"/topic-0", 0o700); err != nil {
		t.Fatal(err)
	}
	deletes := func() error {
		cmd := exec.Command("sh", "-c", "set -eu\n"+DeleteFunction+Step{Kind: "data", Action: Remove, Target: dir}.command(nil, 0, packSize{})+"\nexit 0\n")
		if os.Getuid() == 0 {
			cmd.SysProcAttr = &syscall.SysProcAttr{Credential: &syscall.Credential{Uid: nobody, Gid: nobody}}
		}
		return cmd.Run()
	}
	if os.Getuid() == 0 {
		if err := os.Chown(dir, nobody, nobody); err != nil {
			t.Fatal(err)
		}
	}
	if err := os.Chmod(above, 0o555); err != nil {
		t.Fatal(err)
	}
	if err := os.Chmod(dir, 0o500); err != nil { // prevent the contents from being deleted
		t.Fatal(err)
	}
	if err := deletes(); err == nil {
		t.Error("what is left counts as deleted")
	}
	if err := os.Chmod(dir, 0o700); err != nil {
		t.Fatal(err)
	}
	if err := deletes(); err != nil {
		t.Errorf("got %v, want that an empty directory may stay", err)
	}
	if left, err := os.ReadDir(dir); err != nil || len(left) > 0 {
		t.Errorf("%v is left, %v; want an empty directory", left, err)
	}
}
