// Package remotetest provides test doubles for code that uses package remote.
//
// Runner is a fake that returns canned results without running anything. Server is a real in-process SSH server
// that runs commands with /bin/sh as the current user, forwards connections and can inject faults. It is meant
// for local tests and benchmarks and must never be exposed to other hosts, so it listens on the loopback
// address by default.
//
// This package is not part of weir's public API.
package remotetest
