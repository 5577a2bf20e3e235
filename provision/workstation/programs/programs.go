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
	dirs := installations(root)
	if len(dirs) == 0 {
		return filepath.Join(root, "bin") // callers report the missing executable
	}
	return dirs[0]
}

// JobsDir returns the directory that contains jobs/. That is [Dir], unless the provider was copied without the jobs, as
// `pulumi plugin install --file` does with a single executable. The jobs then come from the installed ops.
func JobsDir(root string) string {
	for _, dir := range installations(root) {
		_, err := os.Stat(filepath.Join(dir, "jobs"))
		if err == nil || dir == filepath.Join(root, "bin") { // a checkout uses only its own jobs
			return dir
		}
	}
	return Dir(root)
}

// installations returns the directories that contain the provider, in the order of [Dir].
func installations(root string) []string {
	candidates := []string{filepath.Join(root, "bin")}
	if running, err := os.Executable(); err == nil {
		candidates = append(candidates, siblingDirs(running)...)
	}
	if ops, err := exec.LookPath("ops"); err == nil {
		candidates = append(candidates, siblingDirs(ops)...)
	}
	var dirs []string
	for _, dir := range candidates {
		if info, err := os.Stat(filepath.Join(dir, Provider)); err == nil && info.Mode().IsRegular() {
			dirs = append(dirs, dir)
		}
	}
	return dirs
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
