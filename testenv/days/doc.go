// Package days tests weir with random sequences of everyday commands on a real cluster of four brokers.
//
// A ledger holds the acknowledged records and the requested settings. After every step, franz-go, which weir does not use as a client,
// compares the cluster with the ledger. The tests know weir only by its command line and its output.
//
// This package is not part of weir's public API.
package days
