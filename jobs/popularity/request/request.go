// Package request passes an operator's request to a calculator that runs as a service,
// whose command line is fixed in its unit: the request is a file in its working directory.
package request

import (
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
)

// Rebuild asks for --rebuild once. No person gives this name to a file of their own: a
// calculator that is started by hand may run in any directory.
const Rebuild = ".weir-popularity-rebuild"

// Open reports whether there is such a request in a calculator's working directory.
func Pending(dir, name string) bool {
	_, err := os.Stat(filepath.Join(dir, name))
	return err == nil
}

// Done takes a request away: one that stays would be heeded at each start.
func Done(dir, name string) error {
	if err := os.Remove(filepath.Join(dir, name)); err != nil && !errors.Is(err, fs.ErrNotExist) {
		return fmt.Errorf("take the request %s away: %w; remove the file, and start again", name, err)
	}
	return nil
}
