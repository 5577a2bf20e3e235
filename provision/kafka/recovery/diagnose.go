package recovery

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"

	"weir/provision/hint"
	"weir/provision/kafka/quorum"
	"weir/provision/kafka/remedy"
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
			return "a quorum recovery has not finished", "resume it with `" + remedy.RecoverCommand(strings.Fields(n.dir.Recovering)) + "`"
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
			recoverWithout(missing).String()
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
	readable := filter(nodes, func(n *NodeState) bool { return n.HasMetadata() && n.Installed() })
	if err != nil || len(missing) == 0 || len(readable) == 0 || c.readLogs(ctx, readable) != nil {
		return "", ""
	}
	var s quorum.State
	for _, v := range slices.MaxFunc(readable, compareSources).Log.voters {
		s.Voters = append(s.Voters, quorum.Replica{ID: v.ID, Directory: v.Directory})
	}
	for _, n := range nodes {
		node := quorum.Node{ID: n.ID, Machine: n.Machine}
		if n.HasMetadata() {
			node.Directory = n.dir.Directory
		}
		s.Nodes = append(s.Nodes, node)
	}
	lost := s.Lost()
	if len(lost) == 0 {
		return "", ""
	}
	return fmt.Sprintf("the quorum is lost: it has %s, and no majority without %s", phrase.Count(len(s.Voters), "voter"), phrase.List(lost)),
		recoverWithout(missing).String()
}

func recoverWithout(missing []*NodeState) remedy.Remedy {
	unreachable := filter(missing, func(n *NodeState) bool { return n.Unreachable != nil })
	return remedy.Remedy{Action: remedy.RecoverQuorum, Machines: machinesOf(missing), Unreachable: machinesOf(unreachable)}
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
			return remedy.RecoverCommand(lost)
		}
	}
	return ""
}

// maxLostBytes limits the first line of a checkpoint, which names the lost machines.
const maxLostBytes = 64 << 10
