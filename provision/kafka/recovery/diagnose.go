package recovery

import (
	"context"
	"fmt"
	"slices"
	"strings"

	"weir/provision/kafka/storage"
	"weir/provision/parallel"
	"weir/provision/remote"
)

// Diagnose reports a lost quorum or an unfinished recovery, with the next step. Both results are empty if it finds
// neither, or cannot inspect the machines.
func (c Cluster) Diagnose(ctx context.Context) (problem, fix string) {
	nodes, err := c.inspect(ctx)
	if err != nil {
		return "", ""
	}
	for _, n := range nodes {
		if n.dir.Recovering != "" {
			return "a quorum recovery has not finished", "resume it with `" + storage.RecoverCommand(strings.Fields(n.dir.Recovering)) + "`"
		}
	}
	missing := filter(nodes, func(n *NodeState) bool { return !n.HasMetadata() })
	lost, controllers := filter(missing, isController), filter(nodes, isController)
	if len(missing) == len(nodes) || 2*len(lost) < len(controllers) || c.quorum(ctx) != nil {
		return "", ""
	}
	if slices.ContainsFunc(nodes, func(n *NodeState) bool { return n.dir.Restored }) {
		return "the metadata was restored to a controller where Kafka is not installed yet", "install and start it with `ops up`"
	}
	return fmt.Sprintf("the quorum is lost: %d of %d controllers are unreachable or have no metadata (%s)", len(lost), len(controllers), strings.Join(machinesOf(lost), ", ")),
		storage.LostQuorumHint(machinesOf(missing))
}

// ResumeCommand returns the command that resumes an interrupted recovery, or "" if no reachable machine has its
// checkpoint.
func (c Cluster) ResumeCommand(ctx context.Context) string {
	for _, lost := range parallel.Map(c.nodes, func(n Node) []string {
		script := remote.Script{Step: "look for a recovery checkpoint", Text: "head -n 1 -- " + remote.Quote(n.checkpointFile()) + "\n", Root: true, Limit: maxLostBytes}
		res, err := n.disk.Machine.Run(ctx, script)
		if err != nil { // there is no checkpoint, or the machine is unreachable
			return nil
		}
		return strings.Fields(string(res.Stdout))
	}) {
		if len(lost) > 0 {
			return storage.RecoverCommand(lost)
		}
	}
	return ""
}

// maxLostBytes limits the first line of a checkpoint, which names the lost machines.
const maxLostBytes = 64 << 10
