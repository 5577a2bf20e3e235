// Package child locates the external programs that tests run, reserves ports for them, and ensures that they exit
// with the test process.
//
// This package is not part of weir's public API.
package child
