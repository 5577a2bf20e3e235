package jvm

import (
	"fmt"
	"slices"

	"weir/provision/problem"
	"weir/provision/remote/address"
)

// Node is a machine that runs servers of a cluster.
type Node struct {
	Machine string
	// Address is the host name or IP address at which other machines reach the node, without a port.
	Address string
}

// Validate adds the node's problems to p. at is the node's path in the spec.
func (n Node) Validate(at string, p *problem.List) {
	if n.Machine == "" {
		p.Add(at+".machine", "a machine name is required")
	}
	if !address.Valid(n.Address) {
		p.Add(at+".address", "invalid address %q; must be a DNS name or an IP address without a port", n.Address)
	}
}

// ValidateNodes validates each node and checks that no machine is listed twice.
func ValidateNodes(at string, nodes []Node, p *problem.List) {
	for i, n := range nodes {
		here := fmt.Sprintf("%s[%d]", at, i)
		n.Validate(here, p)
		if first := slices.IndexFunc(nodes, func(other Node) bool { return other.Machine == n.Machine }); first < i && n.Machine != "" {
			p.Add(here+".machine", "duplicate machine %s, already listed at %s[%d]", n.Machine, at, first)
		}
	}
}
