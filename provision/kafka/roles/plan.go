package roles

import (
	"net"
	"slices"

	"weir/provision/broker"
	"weir/provision/kafka"
	"weir/provision/kafka/cluster"
	"weir/provision/kafka/rolling"
)

// plan holds the remaining work of a change. Its lists of machines are in the order of the spec.
type plan struct {
	// cluster is the cluster ID, and addresses lists the current voters' host:port addresses.
	cluster   string
	addresses []string
	// former lists the voters that must leave the quorum, and peak is the number of voters before the first does.
	former []voter
	peak   int
	// down lists the brokers to wait for. join and swap list the machines of the new controllers; those in swap have
	// a former controller as well.
	down, join, swap []string
	// restore lists the machines whose brokers are stopped, crash-looping or new in place of a lost one. They get their
	// declared roles first, because no other broker can restart without them.
	restore []string
	// refresh lists the brokers that must restart with the list in bootstrap.
	refresh   []string
	bootstrap map[string][]string
}

func (p plan) empty() bool { return len(p.join)+len(p.refresh)+len(p.former) == 0 }

// voter is a current member of the quorum.
type voter struct {
	broker.QuorumReplica
	// machine is empty if it is unknown.
	machine  string
	isBroker bool
}

// former returns the voters that are not declared as such. It omits departing brokers, which leave the quorum just
// before they stop, unless they are already down.
func (c Change) former(v cluster.View) (all []voter) {
	for _, r := range v.Quorum.Voters {
		stays := slices.ContainsFunc(c.Spec.ExpectedVoters(), func(declared kafka.Controller) bool { return declared.ID == r.ID })
		for _, l := range c.Roll.Leaving {
			stays = stays || l.ID == r.ID && !l.Down
		}
		if !stays {
			all = append(all, c.locate(r))
		}
	}
	return all
}

// locate finds a voter's machine by its ID, or else by its address.
func (c Change) locate(r broker.QuorumReplica) voter {
	if machine, isBroker := c.Roll.Machines()[r.ID]; isBroker {
		return voter{r, machine, true}
	}
	host, _, _ := net.SplitHostPort(r.Address)
	for _, s := range c.Previous {
		if i := slices.IndexFunc(s.Controllers, func(before kafka.Controller) bool { return before.ID == r.ID }); i >= 0 {
			host = s.Controllers[i].Address
		}
	}
	for _, n := range c.Spec.Nodes() {
		if n.Address == host {
			return voter{r, n.Machine, false}
		}
	}
	return voter{QuorumReplica: r}
}

func (c Change) plan(obs observation) plan {
	p := plan{cluster: obs.ClusterID, former: c.former(obs.View), peak: len(obs.Quorum.Voters), bootstrap: map[string][]string{}}
	for _, r := range obs.Quorum.Voters {
		if host, _, err := net.SplitHostPort(r.Address); err == nil {
			p.addresses = append(p.addresses, c.Spec.ControllerAddress(host))
		}
	}
	needed := func(id int32) bool {
		return obs.Votes(id) || slices.ContainsFunc(obs.Partitions, func(part cluster.Partition) bool { return slices.Contains(part.Replicas, id) })
	}
	for _, b := range c.Spec.Brokers {
		if slices.Contains(obs.stopped, b.Machine) && needed(b.ID) {
			p.restore = append(p.restore, b.Machine)
		}
	}
	for _, declared := range c.Spec.ExpectedVoters() {
		switch {
		case obs.Follows(declared.ID), slices.Contains(p.restore, declared.Machine):
		case slices.ContainsFunc(p.former, func(v voter) bool { return v.machine == declared.Machine }):
			p.swap = append(p.swap, declared.Machine)
		default:
			if p.join = append(p.join, declared.Machine); !obs.Votes(declared.ID) {
				p.peak++
			}
		}
	}
	for _, b := range c.Spec.Brokers {
		n := c.Spec.BrokerNode(b)
		known, registered := obs.bootstrap[b.Machine]
		switch {
		case !registered && !slices.Contains(p.join, b.Machine) && !slices.Contains(p.restore, b.Machine) && needed(b.ID):
			p.down = append(p.down, b.Machine)
		case registered && c.isStale(n, known, p):
			p.refresh, p.bootstrap[b.Machine] = append(p.refresh, b.Machine), c.bootstrapFor(n, p)
		}
	}
	return p
}

// isStale reports whether a broker that was started with the known bootstrap controllers could lose contact with the
// quorum, either during the swaps or after the former controllers have left.
func (c Change) isStale(n kafka.Node, known []string, p plan) bool {
	if n.IsController() && !slices.Contains(p.swap, n.Machine) {
		return false // it is a voter by then, and learns about the others from the metadata log
	}
	if len(p.swap) > 0 && !rolling.KnowsEnough(known, c.Spec.WithFormerControllers(p.addresses).BootstrapControllers(n)) {
		return true
	}
	return !n.IsController() && !rolling.KnowsEnough(known, c.Spec.ControllerAddresses())
}

// bootstrapFor returns the bootstrap controllers that a stale broker restarts with. That is the declared list, so
// that it need not restart again, unless a swap would take down the only entry.
func (c Change) bootstrapFor(n kafka.Node, p plan) []string {
	if len(p.swap) > 0 && len(c.Spec.ExpectedVoters()) == 1 {
		return c.Spec.WithFormerControllers(p.addresses).BootstrapControllers(n)
	}
	return c.Spec.BootstrapControllers(n)
}
