package provider

import (
	"os"
	"path/filepath"
	"sync/atomic"
	"testing"

	"weir/infra/provider/internal/siblings"
	"weir/provision/remote"
)

// joinWithSibling returns a process's selection, and the last path that it has sent to a sibling that selected theirs.
func joinWithSibling(t *testing.T, ofStackFile, theirs string) (*sharedSSHConfig, *atomic.Value) {
	t.Setenv(remote.SSHConfigVariable, "")
	var received atomic.Value
	sibling, err := siblings.Join(os.Getpid(), "ssh", func(file string) string {
		received.Store(file)
		return theirs
	})
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = sibling.Close() })
	s := new(sharedSSHConfig)
	if err := s.join(t.Context(), os.Getpid(), ofStackFile); err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = s.siblings.Close() })
	return s, &received
}

func TestSharedSSHConfig_StartsWithStackFileOrSibling(t *testing.T) {
	for ofStackFile, want := range map[string]string{"": "/sibling", "/stack": "/stack"} {
		t.Run(want[1:], func(t *testing.T) {
			joinWithSibling(t, ofStackFile, "/sibling")
			if got := os.Getenv(remote.SSHConfigVariable); got != want {
				t.Errorf("got %q, want %q", got, want)
			}
		})
	}
}

func TestSharedSSHConfig_SendsOneClustersFile(t *testing.T) {
	s, received := joinWithSibling(t, "", "")
	file := filepath.Join(t.TempDir(), "ssh.cfg")
	if err := os.WriteFile(file, nil, 0o600); err != nil {
		t.Fatal(err)
	}
	if err := s.use(t.Context(), file); err != nil || received.Load() != file {
		t.Errorf("got %v, and the sibling received %v; want %s", err, received.Load(), file)
	}
	if err := s.use(t.Context(), os.DevNull); err == nil || os.Getenv(remote.SSHConfigVariable) != file {
		t.Errorf("got %v, want a refusal of the second file", err)
	}
}
