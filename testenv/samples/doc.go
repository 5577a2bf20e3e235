// Package samples contains the test that runs the README's stack file on a real cluster, and compares the output of ops
// with the samples in the README and the manual. `make samples` rewrites those samples, the terminal recording and the
// picture of the dashboard.
//
// The cluster has three containers, with smaller heaps and a shorter scrape interval. A sample is the code block that follows a
// <!-- sample: NAME --> comment. `make samples` fails unless the dashboard shows the rolling restart in every range, with no
// failed authentication and no repeated legend entry. The shard samples fails if a sample has a line that ops no longer prints,
// apart from its figures.
//
// This package is not part of weir's public API.
package samples
