// Package request passes operator requests to a calculator that runs as a service, whose command line is fixed
// by its systemd unit. A request is a marker file in the calculator's working directory.
//
// This package is not part of weir's public API.
package request

import (
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
)

// Rebuild requests a single run with --rebuild. The name is unlikely to collide with a user's file, which
// matters because a manually started calculator can run in any directory.
const Rebuild = ".weir-popularity-rebuild"

// Pending reports whether the named request exists in the working directory dir.
func Pending(dir, name string) bool {
	_, err := os.Stat(filepath.Join(dir, name))
	return err == nil
}

// Done removes a request, so that it is not applied again at the next start.
func Done(dir, name string) error {
	if err := os.Remove(filepath.Join(dir, name)); err != nil && !errors.Is(err, fs.ErrNotExist) {
		return fmt.Errorf("remove request file %s: %w; remove it manually and restart the job", name, err)
	}
	return nil
}
