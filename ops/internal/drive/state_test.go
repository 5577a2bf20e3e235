package drive

import (
	"errors"
	"os"
	"path/filepath"
	"testing"

	"weir/provision/remote"
)

func TestTidy_KeepsSharedFilesWhileStateRemains(t *testing.T) {
	for _, c := range []struct {
		name, state string
		stays       bool
	}{
		{"another stack", "weir/prod.json", true},
		{"former project name", "lab/prod.json", true},
		{"moved state", "weir/prod.json.moved", true},
		{"only the removed stack", "weir/test.json", false},
	} {
		t.Run(c.name, func(t *testing.T) {
			p := Project{Root: t.TempDir()}
			state := filepath.Join(p.localStateDir(), ".pulumi", "stacks", c.state)
			if err := errors.Join(os.WriteFile(p.file(), []byte("name: weir\n"), 0o644), p.Prepare(),
				os.MkdirAll(filepath.Dir(state), 0o700), os.WriteFile(state, []byte("{}"), 0o600)); err != nil {
				t.Fatal(err)
			}
			s, err := Known(p, "test")
			if err := errors.Join(err, s.Forget(), p.RemoveSharedFiles()); err != nil {
				t.Fatal(err)
			}
			for file, stays := range map[string]bool{state: c.stays, p.PassphraseFile(): true, p.ignoreFile(): true} {
				if _, err := os.Stat(file); (err == nil) != stays {
					t.Errorf("%s: got %v, want it to stay: %t", file, err, stays)
				}
			}
		})
	}
}

// The state refers to the key file of the teammate who ran the last update.
func TestDefaultLogin_FallsBackToDefaultKey(t *testing.T) {
	home := t.TempDir()
	t.Setenv("HOME", home)
	own := filepath.Join(home, ".ssh", "id_ed25519")
	if err := errors.Join(os.Mkdir(filepath.Dir(own), 0o700), os.WriteFile(own, []byte("a key"), 0o600)); err != nil {
		t.Fatal(err)
	}
	h := defaultLogin(remote.Host{Name: "a", User: "root", PrivateKeyFile: "/home/anna/.ssh/id"})
	if h.PrivateKeyFile != own || h.User != "root" {
		t.Errorf("logs in as %s with %q, want root with %q", h.User, h.PrivateKeyFile, own)
	}
}

func TestCluster_RecognizesContainersInOldState(t *testing.T) {
	s, err := Known(Project{Root: t.TempDir()}, "lab")
	if err != nil {
		t.Fatal(err)
	}
	file := s.Project.StateFile("lab")
	const state = `{"checkpoint": {"latest": {"resources": [
		{"type": "pulumi:pulumi:Stack", "outputs": {"cluster": "{\"name\": \"lab\", \"machines\": [{\"name\": \"weir-1\"}, {\"name\": \"own\"}]}"}},
		{"type": "weir:index:Machine", "inputs": {"machine": "weir-1", "address": "172.30.77.11"}},
		{"type": "weir:index:Host", "inputs": {"machine": "own", "connection": {"address": "10.0.0.1"}}}]}}}`
	if err := errors.Join(os.MkdirAll(filepath.Dir(file), 0o755), os.WriteFile(file, []byte(state), 0o644)); err != nil {
		t.Fatal(err)
	}
	c, err := s.Cluster(t.Context())
	if err != nil || len(c.Machines) != 2 || !c.Machines[0].Host.Container || c.Machines[1].Host.Container {
		t.Errorf("got %+v, %v; want weir-1 alone to be a container", c.Machines, err)
	}
}
