// Package networktest provides networks for tests.
//
// This package is not part of weir's public API.
package networktest

import (
	"testing"

	"weir/provision/network"
)

// New returns a network that is closed when the test ends.
func New(t testing.TB) *network.Network {
	n := network.New()
	t.Cleanup(func() { _ = n.Close() }) // the test's servers may have ended its connections
	return n
}
