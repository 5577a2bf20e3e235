package drive

import (
	"fmt"
	"os"
	"path/filepath"

	"github.com/pulumi/pulumi/sdk/v3/go/common/apitype"

	"weir/infra/stack/include"
	"weir/infra/stack/stackfile"
)

// configFile returns the stack file that an operation runs with, and a function that cleans up. If the stack includes
// files, that is a temporary copy with their entries. Pulumi then records them in the stack's history on every backend,
// where the check for outdated checkouts needs them.
func (s *Stack) configFile(op operation) (file string, remove func(), err error) {
	file = s.Project.StackFile(s.Name)
	text, _ := stackfile.Read(file) // the engine reports an unreadable file
	flat, included, err := include.Flatten(text, include.Dir(s.Project.Root))
	if err != nil && op.kind == apitype.UpdateUpdate { // the other operations do not run the program
		return "", nil, fmt.Errorf("%s: %w", filepath.Base(file), err)
	}
	if len(included) == 0 {
		return file, func() {}, nil
	}
	dir, err := os.MkdirTemp("", "weir-config-")
	if err != nil {
		return "", nil, err
	}
	file, remove = filepath.Join(dir, filepath.Base(file)), func() { _ = os.RemoveAll(dir) }
	if err := os.WriteFile(file, flat, 0o600); err != nil {
		remove()
		return "", nil, err
	}
	return file, remove, nil
}
