package recovery

import (
	"context"
	"slices"

	"weir/provision/kafka/data/storage"
	"weir/provision/machine/mount"
	"weir/provision/remote/parallel"
)

// NodeState is the result of inspecting a node's machine.
type NodeState struct {
	Node
	// Lost is true if the node is rebuilt instead of being used as a survivor.
	Lost bool
	// Unreachable is the connection error if the machine could not be inspected.
	Unreachable error
	// Log is the node's copy of the metadata log. It is read only on survivors.
	Log MetadataLog

	// replaced is true if an unfinished change has taken the node out of service for its successor.
	replaced bool
	// promoted is true if an unfinished change has added the controller role to the broker's file.
	promoted bool
	// predecessor is the machine that had the node before that change, if the node is a successor.
	predecessor string
	dir         storage.Observation
}

// HasMetadata reports whether the node has a formatted directory with a metadata log.
func (n *NodeState) HasMetadata() bool { return n.dir.Formatted && n.dir.Records }

// Installed reports whether the node's service and configuration are on the machine.
func (n *NodeState) Installed() bool { return n.dir.Installed && n.dir.User != "" }

// prelude starts every script of this package.
const prelude = "set -eu\nexport LC_ALL=C PATH=/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin\n"

// metadataLogDir is the directory of the metadata log within a node's first data directory.
const metadataLogDir = "__cluster_metadata-0"

func (n Node) logDir() string { return n.disk.Dir + "/" + metadataLogDir }

func (c Cluster) observe(ctx context.Context, n Node) (storage.Observation, error) {
	n.disk.Home = c.home
	return n.disk.Observe(ctx, n.ID)
}

// inspect reads the data directory and installation of every node. An unreachable machine is not an error.
func (c Cluster) inspect(ctx context.Context) ([]*NodeState, error) {
	var states []*NodeState
	for _, n := range c.nodes {
		states = append(states, &NodeState{Node: n})
	}
	return states, parallel.Each(states, func(n *NodeState) (err error) {
		n.dir, err = c.observe(ctx, n.Node)
		if err == nil && c.isReplaced(ctx, n) { // its data is kept, but the node never starts again
			n.dir, n.replaced = storage.Observation{Machine: n.Machine, ID: n.ID}, true
		}
		if n.dir.Unreachable && ctx.Err() == nil {
			n.Unreachable = err
			return nil
		}
		return err
	})
}

// checkMounts returns an error if a node's disk is not mounted. Its metadata may then not be lost at all.
func checkMounts(ctx context.Context, nodes []*NodeState) error {
	return parallel.Each(filter(nodes, func(n *NodeState) bool { return n.Unreachable == nil }), func(n *NodeState) error {
		return mount.Check(ctx, n.disk.Machine, n.disk.Dirs()...)
	})
}

func isController(n *NodeState) bool { return n.Controller }
func isBroker(n *NodeState) bool     { return n.Broker }
func isLost(n *NodeState) bool       { return n.Lost }
func isSurvivor(n *NodeState) bool   { return !n.Lost }

func hasCheckpoint(n *NodeState) bool { return n.dir.Recovering != "" }

func machinesOf(nodes []*NodeState) []string {
	var names []string
	for _, n := range nodes {
		names = append(names, n.Machine)
	}
	return slices.Compact(names)
}

func idsOf(nodes []*NodeState) []int32 {
	var ids []int32
	for _, n := range nodes {
		ids = append(ids, n.ID)
	}
	return ids
}
