// Package workstation groups the packages for the files and commands on the host that runs weir: the run logs (runlog),
// the secrets that a stack file refers to (secretref), and weir's own executables (programs).
//
// This package is not part of weir's public API.
package workstation
