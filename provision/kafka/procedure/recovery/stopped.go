package recovery

import (
	"context"
	_ "embed"
	"slices"

	"weir/provision/machine"
	"weir/provision/machine/unit"
	"weir/provision/remote"
)

// Stopped returns the stopped or stopping nodes that start at boot, or that were disabled for a successor that never started. Starting them
// is as safe as a reboot, because the result is empty if a recovery is unfinished, or if a node whose data is missing or
// unreachable may return with newer records. The nodes on the departing machines do not return.
func (c Cluster) Stopped(ctx context.Context, departing []string) []Node {
	nodes, err := Cluster{nodes: slices.Concat(c.nodes, c.successors), home: c.home}.inspect(ctx)
	if err != nil || slices.ContainsFunc(nodes, func(n *NodeState) bool {
		missing := n.Unreachable != nil || !n.HasMetadata() && !n.planned
		return hasCheckpoint(n) || n.dir.Restored || missing && !slices.Contains(departing, n.Machine)
	}) {
		return nil
	}
	var stopped []Node
	for _, n := range nodes {
		stops := n.dir.State == "inactive" || n.dir.State == "deactivating" // a broker without a quorum takes minutes to shut down
		if n.HasMetadata() && stops && (n.dir.Enabled || c.hasSuccessor(n.Node) && !c.isReplaced(ctx, n)) {
			stopped = append(stopped, n.Node)
		}
	}
	return stopped
}

//go:embed start.sh
var startScript string

// Start starts the node's service, unless it is running.
func (n Node) Start(ctx context.Context) (started bool, err error) { return n.start(ctx, false) }

// start is like [Node.Start]. With withoutData, the start check admits the node although it has no logs.
func (n Node) start(ctx context.Context, withoutData bool) (started bool, err error) {
	marker := ""
	if withoutData {
		marker = machine.StartedPath(n.disk.Unit)
	}
	res, err := n.disk.Machine.Run(ctx, remote.Script{
		Step: "start " + n.disk.Unit, Root: true,
		Text: prelude + "unit=" + remote.Quote(n.disk.Unit) + "\nmarker=" + remote.Quote(marker) + "\n" + startScript,
	})
	return err == nil && len(res.Stdout) > 0, err
}

// Unit returns the name of the node's systemd unit.
func (n Node) Unit() string { return n.disk.Unit }

// Crashed reports whether the node's service has exited since it was started.
func (n Node) Crashed(ctx context.Context) bool {
	is, err := unit.Inspect(ctx, n.disk.Machine, n.disk.Unit)
	return err == nil && (is.Restarts > 0 || !is.Runs())
}
