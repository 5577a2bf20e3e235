package recovery

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"

	"weir/provision/kafka/procedure/quorum"
	"weir/provision/kafka/procedure/remedy"
	"weir/provision/message/hint"
	"weir/provision/message/phrase"
)

// Diagnose reports a lost quorum or an unfinished recovery, with the next step. Both results are empty if it finds
// neither, or cannot inspect the machines.
func (c Cluster) Diagnose(ctx context.Context) (problem, fix string) {
	nodes, err := c.inspect(ctx)
	if err != nil {
		return "", ""
	}
	if command := resumeCommand(nodes); command != "" {
		return "a quorum recovery has not finished", "resume it with `" + command + "`"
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
	if err, found := errors.AsType[*hint.Error](c.checkVoters(ctx, nodes, missing, nil)); found {
		return err.Err.Error(), err.Hint
	}
	return "", ""
}

// CheckVoters returns an error if no majority of the voters can run, because they have lost the metadata, or are down and among
// the removed nodes. It decodes the metadata logs, so call it only if the quorum has no leader. It returns nil if it cannot tell,
// unless a removed node is down.
func (c Cluster) CheckVoters(ctx context.Context, removed func(id int32) bool) error {
	nodes, err := c.inspect(ctx)
	if err != nil {
		return nil
	}
	p := &Plan{cluster: c, Nodes: nodes}
	p.useInstalledRoles()
	return c.checkVoters(ctx, nodes, filter(p.Nodes, hasNoMetadata), filter(nodes, func(n *NodeState) bool {
		return removed(n.ID) && n.HasMetadata() && !n.dir.Running() && !(n.Broker && n.Installed()) // no installed broker is removed without a leader
	}))
}

// checkVoters counts the voters in the most complete metadata log. They differ from the declared controllers while
// one of them is being replaced, and a single loss can then take the majority.
func (c Cluster) checkVoters(ctx context.Context, nodes, missing, abandoned []*NodeState) error {
	successors, err := Cluster{nodes: c.successors, home: c.home}.inspect(ctx)
	nodes = slices.Concat(nodes, successors)
	readable := filter(nodes, func(n *NodeState) bool { return n.HasMetadata() && n.Installed() })
	if err != nil || len(missing)+len(abandoned) == 0 || len(readable) == 0 {
		return nil
	}
	if err := c.readLogs(ctx, readable); err != nil && len(abandoned) > 0 {
		return err
	} else if err != nil {
		return nil
	}
	var s quorum.State
	for _, v := range slices.MaxFunc(readable, compareSources).Log.voters {
		s.Voters = append(s.Voters, quorum.Replica{ID: v.ID, Directory: v.Directory})
	}
	for _, n := range nodes {
		node := quorum.Node{ID: n.ID, Machine: n.Machine, Abandoned: slices.Contains(abandoned, n)}
		if n.HasMetadata() {
			node.Directory = n.dir.Directory
		}
		s.Nodes = append(s.Nodes, node)
	}
	lost, needed := s.Lost()
	if len(lost) > 0 {
		return recoverWithout(missing).Wrap(fmt.Errorf("the quorum is lost: it has %s, and no majority without %s", phrase.Count(len(s.Voters), "voter"), phrase.List(lost)))
	} else if len(needed) == 0 {
		return nil
	}
	next := remedy.For(remedy.StartNodes)
	if slices.ContainsFunc(abandoned, func(n *NodeState) bool { return slices.Contains(needed, n.Machine) && (n.planned || !n.Installed()) }) {
		next = remedy.For(remedy.Redeclare, needed...) // ops exec cannot start it
	}
	return next.Wrap(fmt.Errorf("cannot remove the controller on %s, because the quorum has no majority without it", phrase.List(needed)))
}

func recoverWithout(missing []*NodeState) remedy.Remedy {
	unreachable := filter(missing, func(n *NodeState) bool { return n.Unreachable != nil })
	return remedy.Remedy{Action: remedy.RecoverQuorum, Machines: machinesOf(missing), Unreachable: machinesOf(unreachable)}
}

func hasNoMetadata(n *NodeState) bool { return !n.HasMetadata() }

// ResumeCommand returns the command that resumes an interrupted recovery, or "" if no reachable machine has its
// checkpoint.
func (c Cluster) ResumeCommand(ctx context.Context) string {
	nodes, _ := c.inspect(ctx) // the other machines may have the checkpoint
	return resumeCommand(nodes)
}

func resumeCommand(nodes []*NodeState) string {
	if i := slices.IndexFunc(nodes, hasCheckpoint); i >= 0 {
		return remedy.RecoverCommand(strings.Fields(nodes[i].dir.Recovering))
	}
	return ""
}
