// Package programs finds the programs that weir consists of, in a checkout or where it is installed.
package programs

import (
	"os"
	"os/exec"
	"path/filepath"
)

// Version is that of weir: of ops, the provider, and the packages. Resources of any version can be read
// by any other. Packages are built with another one by WEIR_VERSION.
var Version = "0.1.0"

// Provider is the Pulumi provider's file name, by which Pulumi finds it.
const Provider = "pulumi-resource-weir"

// Dir returns the directory that holds the provider, and the jobs' programs below jobs/. That is
// bin in root, where root is a checkout in which they were built; else the directory of the running
// program, or lib/weir beside its directory, as packages install it; else the same of the ops on PATH,
// for tests in Go, which run from anywhere.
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
	return built // what needs a program says that it is not there
}

// besides are the places of the other programs, seen from one of them. It may be run by a link.
func siblingDirs(program string) []string {
	if target, err := filepath.EvalSymlinks(program); err == nil {
		program = target
	}
	dir := filepath.Dir(program)
	return []string{dir, filepath.Join(dir, "..", "lib", "weir")}
}
