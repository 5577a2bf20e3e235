// Apidiff fails if packages of the module in the working directory are incompatible with a released commit.
// It also compares the fields and methods of the types that they expose from the module's other packages.
//
//	apidiff [-pinned 'PACKAGE...'] COMMIT PACKAGE...
//
// Programs may import the pinned packages to name those types, so the types keep their paths and names there. Any other
// package may move as a whole.
//
// It uses the library behind golang.org/x/exp/cmd/apidiff. That command rejects every type that has moved to another
// package and left an alias behind, type-checks all dependencies from source, and exits with 0 whatever it finds.
package main

import (
	"errors"
	"flag"
	"fmt"
	"go/types"
	"os"
	"slices"
	"strings"

	"golang.org/x/exp/apidiff"
)

func main() {
	pinned := flag.String("pinned", "", "the non-public packages that must keep their paths, separated by spaces")
	flag.Parse()
	if flag.NArg() < 2 {
		fmt.Fprintln(os.Stderr, "usage: apidiff [-pinned 'PACKAGE...'] COMMIT PACKAGE...")
		os.Exit(2)
	}
	commit, paths := flag.Arg(0), flag.Args()[1:]
	if err := check(".", commit, paths, strings.Fields(*pinned)...); err != nil {
		fmt.Fprintln(os.Stderr, "apidiff:", err)
		os.Exit(1)
	}
	fmt.Printf("%d packages are compatible with %.8s\n", len(paths), commit)
}

// check compares the packages in the work tree at root with the same packages at commit. The error lists all
// incompatible changes.
func check(root, commit string, paths []string, pinned ...string) error {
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
	others := slices.Concat(pinned, packagesOf(exposedTypes(released, api{}, paths)))
	if released, err = load(dir, paths, others); err != nil {
		return fmt.Errorf("load commit %.8s: %w", commit, err)
	}
	for _, path := range pinned {
		if released.packages[path] == nil {
			return fmt.Errorf("%s is not the import path of a package in commit %.8s", path, commit)
		}
	}
	current, err := load(root, paths, others)
	if err != nil {
		return fmt.Errorf("load the work tree: %w", err)
	}
	before, after := gatherExposed(released, current, paths, pinned)
	changes := incompatible("", before, after)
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
