package recovery

import (
	"context"
	"fmt"
	"slices"
	"strings"

	"weir/provision/kafka"
	"weir/provision/kafka/cluster"
	"weir/provision/kafka/procedure/remedy"
	"weir/provision/message/hint"
	"weir/provision/remote/address"
	"weir/provision/remote/parallel"
)

// The inventory describes the last change that finished. Halfway through a change of the controllers, the machines
// have some of the old roles and some of the new ones. A recovery restores the roles that it finds, and leaves the rest
// of the change to ops up.

// WithPlanned returns the cluster with the nodes that only next has. next is the cluster that the stack file declares.
func (c Cluster) WithPlanned(next Cluster) Cluster {
	c.nodes, c.successors = slices.Clone(c.nodes), slices.Clone(c.successors)
	for _, n := range next.nodes {
		n.planned = true
		switch {
		case !slices.ContainsFunc(c.nodes, func(old Node) bool { return old.ID == n.ID || old.Machine == n.Machine && old.Broker == n.Broker }):
			c.nodes = append(c.nodes, n)
		case !slices.ContainsFunc(c.nodes, func(old Node) bool { return old.ID == n.ID && old.host == n.host }):
			c.successors = append(c.successors, n)
		}
	}
	return c
}

// hasSuccessor reports whether an unfinished change gives the node's ID to another machine.
func (c Cluster) hasSuccessor(n Node) bool {
	return slices.ContainsFunc(c.successors, func(next Node) bool { return next.ID == n.ID })
}

// isReplaced reports whether an unfinished change has taken the node out of service for its successor. A node that is only
// disabled can start again, as long as no successor may have run with its ID.
func (c Cluster) isReplaced(ctx context.Context, n *NodeState) bool {
	return !n.dir.Enabled && slices.ContainsFunc(c.successors, func(next Node) bool {
		if next.ID != n.ID {
			return false
		}
		dir, err := c.observe(ctx, next)
		return !n.Installed() || err != nil || dir.Installed || dir.Formatted
	})
}

// useSuccessors exchanges each replaced node for its successor, if that is fully installed and so may register with the node's ID.
// A node that was unreachable when its successor started is still installed, and stays unless it is lost or the successor
// has metadata.
func (p *Plan) useSuccessors(ctx context.Context) error {
	successors, err := Cluster{nodes: p.cluster.successors, home: p.cluster.home}.inspect(ctx)
	for _, next := range successors {
		i := slices.IndexFunc(p.Nodes, func(n *NodeState) bool { return n.ID == next.ID })
		if i >= 0 && p.supersedes(next, p.Nodes[i]) {
			next.predecessor = p.Nodes[i].Machine
			next, p.Nodes[i] = p.Nodes[i], next
		}
		if i < 0 || next.Machine != p.Nodes[i].Machine { // after a replacement in place, both names lead to the same machine
			p.unused = append(p.unused, next)
		}
	}
	return err
}

func (p *Plan) supersedes(next, old *NodeState) bool {
	switch {
	case !next.Installed() || next.dir.Release == "":
		return false
	case old.replaced:
		return true
	case !next.dir.Enabled || next.Machine == old.Machine:
		return false
	}
	return next.HasMetadata() || !old.HasMetadata() && p.isNamed(old)
}

// setting returns a value from the node's properties file, or "" if it has no such file.
func (n *NodeState) setting(key string) string { return n.dir.Settings()[key] }

// useInstalledRoles gives each broker the roles in its properties file. It removes the nodes that an unfinished change
// has yet to start or has already uninstalled, and returns them. An unreachable node stays unless the user declared it
// lost, because it may have become a voter after the last record in the surviving logs.
func (p *Plan) useInstalledRoles() (absent []*NodeState) {
	for _, n := range p.Nodes {
		if n.Broker && n.setting("process.roles") != "" {
			installed := n.dir.HasRole(kafka.ControllerRole)
			n.promoted = installed && !n.Controller
			p.changing, n.Controller = p.changing || installed != n.Controller, installed
		}
		p.changing = p.changing || n.planned && n.Installed()
	}
	absent = filter(p.Nodes, func(n *NodeState) bool {
		if n.Unreachable != nil && !p.isNamed(n) {
			return false
		}
		retired := (p.changing || len(p.cluster.successors) > 0) && !n.Broker && n.HasMetadata() && !n.dir.Restored
		// A node that has never started may be only partly installed, or wait for its machine's broker to free the port.
		unstarted := n.planned && !n.HasMetadata()
		return unstarted || !n.Installed() && (n.planned || retired)
	})
	p.Nodes = filter(p.Nodes, func(n *NodeState) bool { return !slices.Contains(absent, n) })
	return absent
}

// rolePending reports whether the node's process may be older than the controller role in its file, so that it cannot become a
// voter. ops up restarts it, and adds it to the quorum.
func (p *Plan) rolePending(n *NodeState) bool {
	return n.promoted && !n.Lost && n != p.Seed && !p.votes(n)
}

// cannotFindLeader reports whether a survivor is neither a voter nor has one among its bootstrap controllers, as after an
// unfinished change has removed it from the quorum. ops up uninstalls or reconfigures it. With a seed, redirectToSeed helps it.
func (p *Plan) cannotFindLeader(n *NodeState) bool {
	return p.changing && p.Seed == nil && !n.Lost && !p.votes(n) &&
		!slices.ContainsFunc(p.survivors(), func(other *NodeState) bool { return p.votes(other) && p.bootstrapsFrom(n, other) })
}

func (p *Plan) bootstrapsFrom(n, controller *NodeState) bool {
	return slices.Contains(strings.Split(n.setting(kafka.BootstrapControllersKey), ","), p.controllerAddress(controller))
}

func (p *Plan) controllerAddress(n *NodeState) string { return address.WithPort(n.host, int(p.port)) }

// includeVoters treats every voter in the metadata log as a controller, even if its machine is unreachable or was
// reinstalled and so cannot confirm that role. It also keeps the absent brokers that could start without their replicas.
func (p *Plan) includeVoters(absent []*NodeState) error {
	votes := func(n *NodeState) bool {
		return slices.ContainsFunc(p.Source.Log.voters, func(v voterKey) bool { return v.ID == n.ID })
	}
	hasReplicas := func(n *NodeState) bool {
		return slices.ContainsFunc(p.Source.Log.partitions, func(c cluster.Partition) bool { return slices.Contains(c.Replicas, n.ID) })
	}
	for _, n := range filter(absent, func(n *NodeState) bool { return votes(n) || n.Installed() && hasReplicas(n) }) {
		p.Nodes, p.changing = append(p.Nodes, n), true
	}
	position := func(n *NodeState) int {
		return slices.IndexFunc(p.cluster.nodes, func(declared Node) bool { return declared.ID == n.ID })
	}
	slices.SortFunc(p.Nodes, func(a, b *NodeState) int { return position(a) - position(b) })
	for _, n := range filter(p.Nodes, votes) {
		if !n.Controller && !n.Installed() {
			n.Controller, p.changing = true, true
		}
	}
	return p.classify()
}

// checkVotersKnown returns an error if an undeclared voter may still have newer metadata. A voter counts as lost if its endpoint is on
// a lost machine that was reinstalled, or that is unreachable and is probed as a controller.
func (p *Plan) checkVotersKnown() error {
	for _, v := range p.Source.Log.voters {
		tookVoter := func(n *NodeState) bool {
			return n.host == p.Source.Log.hosts[v.ID] && n.Lost && !n.replaced && !n.Installed() && (n.Unreachable == nil || n.Controller)
		}
		if !slices.Contains(idsOf(p.Nodes), v.ID) && !slices.ContainsFunc(p.Nodes, tookVoter) {
			return hint.Wrap(fmt.Errorf("node %d is a voter and may have newer metadata, but it is not in the stack file", v.ID),
				"declare it again, as in the change that added it (%s#during-a-role-change)", remedy.RecoveryManual)
		}
	}
	return nil
}

// redirectToSeed adds the seed to the bootstrap controllers of the nodes that would not find it, and stops them so
// that they read the new list. Only an unfinished change leaves such nodes.
func (r *run) redirectToSeed(ctx context.Context) error {
	if !r.changing {
		return nil
	}
	var all []string
	for _, n := range filter(r.Nodes, isController) {
		all = append(all, r.controllerAddress(n))
	}
	stranded := filter(r.Nodes, func(n *NodeState) bool { return n != r.Seed && n.Installed() && !r.bootstrapsFrom(n, r.Seed) })
	return parallel.Each(stranded, func(n *NodeState) error {
		if err := r.stop(ctx, n); err != nil { // first, so that a resumed run cannot mistake the file for the running list
			return err
		}
		return n.disk.SetBootstrapControllers(ctx, all)
	})
}
