package programs

import (
	"os"
	"path/filepath"
	"testing"
)

func TestSiblingDirs_IncludesLibDir(t *testing.T) {
	root := t.TempDir()
	for _, dir := range []string{"usr/bin", "usr/lib/weir", "home/bin"} {
		if err := os.MkdirAll(filepath.Join(root, dir), 0o755); err != nil {
			t.Fatal(err)
		}
	}
	ops := filepath.Join(root, "usr/bin/ops")
	if err := os.WriteFile(ops, nil, 0o755); err != nil {
		t.Fatal(err)
	}
	link := filepath.Join(root, "home/bin/weir")
	if err := os.Symlink(ops, link); err != nil {
		t.Fatal(err)
	}
	for _, program := range []string{ops, link} {
		if got, want := siblingDirs(program), filepath.Join(root, "usr/lib/weir"); got[1] != want {
			t.Errorf("besides(%s) = %v, want %s among them", program, got, want)
		}
	}
}

func TestDir_PrefersCheckout(t *testing.T) {
	root := t.TempDir()
	if got, want := Dir(root), filepath.Join(root, "bin"); got != want {
		t.Errorf("without any program, Dir = %s, want %s", got, want)
	}
	running, err := os.Executable()
	if err != nil {
		t.Fatal(err)
	}
	provider := filepath.Join(filepath.Dir(running), Provider)
	if err := os.WriteFile(provider, nil, 0o755); err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = os.Remove(provider) })
	if got, want := Dir(root), filepath.Dir(running); got != want {
		t.Errorf("in a directory without programs, Dir = %s, want %s", got, want)
	}
	if err := os.MkdirAll(filepath.Join(root, "bin"), 0o755); err != nil {
		t.Fatal(err)
	}
	if err := os.WriteFile(filepath.Join(root, "bin", Provider), nil, 0o755); err != nil {
		t.Fatal(err)
	}
	if got, want := Dir(root), filepath.Join(root, "bin"); got != want {
		t.Errorf("in a checkout, Dir = %s, want %s", got, want)
	}
}

func TestJobsDir_PluginWithoutJobsUsesInstalledOps(t *testing.T) {
	running, err := os.Executable()
	if err != nil {
		t.Fatal(err)
	}
	plugin := filepath.Join(filepath.Dir(running), Provider)
	t.Cleanup(func() { _ = os.Remove(plugin) })
	prefix, err := filepath.EvalSymlinks(t.TempDir())
	if err != nil {
		t.Fatal(err)
	}
	lib := filepath.Join(prefix, "lib", "weir")
	files := []string{plugin, filepath.Join(prefix, "bin/ops"), filepath.Join(lib, Provider), filepath.Join(lib, "jobs/a")}
	for _, file := range files {
		if err := os.MkdirAll(filepath.Dir(file), 0o755); err != nil {
			t.Fatal(err)
		}
		if err := os.WriteFile(file, nil, 0o755); err != nil {
			t.Fatal(err)
		}
	}
	t.Setenv("PATH", filepath.Join(prefix, "bin"))
	if got := JobsDir(t.TempDir()); got != lib {
		t.Errorf("got %s, want %s", got, lib)
	}
}
