package recovery

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"

	"weir/provision/hint"
	"weir/provision/kafka/storage"
	"weir/provision/parallel"
	"weir/provision/phrase"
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
	p := &Plan{cluster: c, Nodes: nodes}
	p.useInstalledRoles()
	missing := filter(p.Nodes, hasNoMetadata)
	if len(missing) == 0 || len(missing) == len(p.Nodes) || c.quorum(ctx) != nil {
		return "", ""
	}
	if slices.ContainsFunc(nodes, func(n *NodeState) bool { return n.dir.Restored }) {
		return "the metadata was restored to a controller where Kafka is not installed yet", "install and start it with `ops up`"
	}
	lost, controllers := filter(missing, isController), filter(p.Nodes, isController)
	if !p.changing && 2*len(lost) >= len(controllers) {
		return fmt.Sprintf("the quorum is lost: %d of %d controllers are unreachable or have no metadata (%s)", len(lost), len(controllers), strings.Join(machinesOf(lost), ", ")),
			lostQuorumHint(missing)
	}
	return c.diagnoseVoters(ctx, nodes, missing)
}

// CheckVoters returns an error if no majority of the voters has the metadata. It decodes the metadata logs, so call it
// only if the quorum has no leader. It returns nil if it cannot tell.
func (c Cluster) CheckVoters(ctx context.Context) error {
	nodes, err := c.inspect(ctx)
	if err != nil {
		return nil
	}
	p := &Plan{cluster: c, Nodes: nodes}
	p.useInstalledRoles()
	if problem, fix := c.diagnoseVoters(ctx, nodes, filter(p.Nodes, hasNoMetadata)); problem != "" {
		return hint.Wrap(errors.New(problem), "%s", fix)
	}
	return nil
}

// diagnoseVoters counts the voters in the most complete metadata log. They differ from the declared controllers while
// one of them is being replaced, and a single loss can then take the majority.
func (c Cluster) diagnoseVoters(ctx context.Context, nodes, missing []*NodeState) (problem, fix string) {
	successors, err := Cluster{nodes: c.successors, home: c.home}.inspect(ctx)
	nodes = slices.Concat(nodes, successors)
	holders := filter(nodes, (*NodeState).HasMetadata)
	readable := filter(holders, (*NodeState).Installed)
	if err != nil || len(missing) == 0 || len(readable) == 0 || c.readLogs(ctx, readable) != nil {
		return "", ""
	}
	voters := slices.MaxFunc(readable, compareSources).Log.voters
	var lost []string
	for _, v := range voters {
		i := slices.IndexFunc(nodes, func(n *NodeState) bool { return n.ID == v.ID })
		if i >= 0 && !slices.ContainsFunc(holders, func(n *NodeState) bool { return v == voterKey{n.ID, n.dir.Directory} }) {
			lost = append(lost, nodes[i].Machine)
		}
	}
	if len(lost) == 0 || 2*len(lost) < len(voters) {
		return "", ""
	}
	return fmt.Sprintf("the quorum is lost: it has %s, and no majority without %s", phrase.Count(len(voters), "voter"), phrase.List(lost)),
		lostQuorumHint(missing)
}

func lostQuorumHint(missing []*NodeState) string {
	unreachable := filter(missing, func(n *NodeState) bool { return n.Unreachable != nil })
	return storage.UnreachableQuorumHint(machinesOf(unreachable), machinesOf(missing))
}

func hasNoMetadata(n *NodeState) bool { return !n.HasMetadata() }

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
