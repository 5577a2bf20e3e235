package provider

import (
	"cmp"
	"context"
	"fmt"
	"os"
	"sync"

	"weir/infra/provider/internal/siblings"
	"weir/provision/remote"
)

// sharedSSHConfig selects the file whose ProxyCommands the provider processes of an engine run. A resource's
// connection cannot name that file, because it may come from the state. The selection is kept in
// [remote.SSHConfigVariable], so that it also applies to the connections of a verification.
type sharedSSHConfig struct {
	mu sync.Mutex
	// siblings exchanges the path, because another process may serve the children of a Cluster resource.
	siblings *siblings.Member[string, string]
}

// join starts with the stack file's ssh.config, or else the file that the user or another process has selected.
func (s *sharedSSHConfig) join(ctx context.Context, engine int, ofStackFile string) (err error) {
	if ofStackFile != "" {
		_ = os.Setenv(remote.SSHConfigVariable, ofStackFile) // fails only for an invalid path
	}
	s.siblings, err = siblings.Join(engine, "ssh", s.adopt)
	if err != nil {
		return err
	}
	others, _ := s.siblings.Query(ctx, "") // a connection reports a missing file
	s.adopt(cmp.Or(others...))
	return nil
}

// use selects the ssh.config of a Cluster resource. It fails if another file has been selected.
func (s *sharedSSHConfig) use(ctx context.Context, file string) error {
	if selected := s.adopt(file); !sameFile(selected, file) {
		return fmt.Errorf("ssh.config: a program's ProxyCommands must be in one file, but %s or another cluster names %s",
			remote.SSHConfigVariable, selected)
	}
	_, err := s.siblings.Query(ctx, file)
	return err
}

// adopt selects file unless there is already a selection, and returns the selection.
func (s *sharedSSHConfig) adopt(file string) string {
	s.mu.Lock()
	defer s.mu.Unlock()
	if file != "" && os.Getenv(remote.SSHConfigVariable) == "" {
		_ = os.Setenv(remote.SSHConfigVariable, file) // fails only for an invalid path
	}
	return os.Getenv(remote.SSHConfigVariable)
}

func sameFile(a, b string) bool {
	first, errA := os.Stat(a)
	second, errB := os.Stat(b)
	return errA == nil && errB == nil && os.SameFile(first, second)
}
