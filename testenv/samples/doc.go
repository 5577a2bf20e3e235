// Package samples contains the test that runs the README's stack file on a real cluster, and compares the output of ops
// with the samples in the README and the manual. `make samples` rewrites those samples, the terminal recording and the
// picture of the dashboard.
//
// This package is not part of weir's public API.
package samples
