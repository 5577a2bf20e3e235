// Package programs locates weir's executables in a source checkout or an installation.
//
// This package is not part of weir's public API.
package programs

import (
	"os"
	"os/exec"
	"path/filepath"
)

// Version is the version of ops and the distribution packages. The build replaces it with the Git tag, if there is
// one, or with WEIR_VERSION.
var Version = "0.1.0"

// Provider is the file name under which Pulumi looks up the provider.
const Provider = "pulumi-resource-weir"

// Dir returns the directory that contains the provider and, under jobs/, the job binaries. It searches, in
// order:
//   - root/bin, for a checkout in which they have been built
//   - the directory of the running executable, and ../lib/weir relative to it, where packages install them
//   - the same two directories for the ops found on PATH, because Go test binaries can run from anywhere
func Dir(root string) string {
	built := filepath.Join(root, "bin")
	candidates := []string{built}
	if running, err := os.Executable(); err == nil {
		candidates = append(candidates, siblingDirs(running)...)
	}
	if ops, err := exec.LookPath("ops"); err == nil {
		candidates = append(candidates, siblingDirs(ops)...)
	}
	for _, dir := range candidates {
		if info, err := os.Stat(filepath.Join(dir, Provider)); err == nil && info.Mode().IsRegular() {
			return dir
		}
	}
	return built // callers report the missing executable
}

// siblingDirs returns the directories to search for the other executables, given the path of one of them. It
// resolves symlinks first.
func siblingDirs(program string) []string {
	if target, err := filepath.EvalSymlinks(program); err == nil {
		program = target
	}
	dir := filepath.Dir(program)
	return []string{dir, filepath.Join(dir, "..", "lib", "weir")}
}
