// Apidiff fails if packages of the module in the working directory are incompatible with a released commit.
// It also compares the fields and methods of the types that they expose from the module's other packages.
//
//	apidiff COMMIT PACKAGE...
//
// It uses the library behind golang.org/x/exp/cmd/apidiff. That command rejects every type that has moved to another
// package and left an alias behind, type-checks all dependencies from source, and exits with 0 whatever it finds.
package main

import (
	"errors"
	"fmt"
	"go/types"
	"os"
	"strings"

	"golang.org/x/exp/apidiff"
)

func main() {
	if len(os.Args) < 3 {
		fmt.Fprintln(os.Stderr, "usage: apidiff COMMIT PACKAGE...")
		os.Exit(2)
	}
	commit, paths := os.Args[1], os.Args[2:]
	if err := check(".", commit, paths); err != nil {
		fmt.Fprintln(os.Stderr, "apidiff:", err)
		os.Exit(1)
	}
	fmt.Printf("%d packages are compatible with %.8s\n", len(paths), commit)
}

// check compares the packages in the work tree at root with the same packages at commit. The error lists all
// incompatible changes.
func check(root, commit string, paths []string) error {
	dir, err := os.MkdirTemp("", "apidiff")
	if err != nil {
		return err
	}
	defer os.RemoveAll(dir)
	if err := extract(root, commit, dir); err != nil {
		return err
	}
	released, err := load(dir, paths, nil)
	if err != nil {
		return fmt.Errorf("load commit %.8s: %w", commit, err)
	}
	exposed := exposedTypes(released.packages, released.nonPublic)
	if released, err = load(dir, paths, packagesOf(exposed)); err != nil {
		return fmt.Errorf("load commit %.8s: %w", commit, err)
	}
	current, err := load(root, paths, packagesOf(exposed))
	if err != nil {
		return fmt.Errorf("load the work tree: %w", err)
	}
	changes := incompatible("", gather(released.packages, exposed), gather(current.packages, exposed))
	for _, path := range paths {
		changes = append(changes, incompatible(path+": ", released.packages[path], current.packages[path])...)
	}
	if len(changes) > 0 {
		return fmt.Errorf("incompatible changes since %.8s:\n%w\nhint: keep the released names and signatures, and add new ones next to them",
			commit, errors.Join(changes...))
	}
	return nil
}

func incompatible(prefix string, released, current *types.Package) []error {
	var changes []error
	for _, change := range apidiff.Changes(released, current).Changes {
		if !change.Compatible {
			changes = append(changes, errors.New("  "+prefix+strings.ReplaceAll(change.Message, exposedPrefix, "")))
		}
	}
	return changes
}
