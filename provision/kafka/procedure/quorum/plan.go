package quorum

import (
	"fmt"
	"slices"

	"weir/provision/kafka/procedure/remedy"
)

// Plan holds the work that must precede the declared state, as lists of machines in the order in which it is done.
type Plan struct {
	// ClearVotes lists the brokers that have left the quorum with a vote for themselves.
	ClearVotes []string
	// Stop lists the dedicated controllers that run, but neither vote nor fetch from the leader. A reverted change finds them
	// after they have left the quorum, and their bootstrap controllers are then only each other.
	Stop []string
	// Rejoin lists the declared voters that lag, if Restore has to remove a former voter and cannot without them.
	Rejoin []string
	// Restore lists the brokers that are stopped, crash-looping or replacements of lost ones. They get their declared roles
	// first, because no other broker can restart without them.
	// Await lists the brokers that are still starting. It is empty while a controller that they may be looking for can be started.
	Restore, Await []string
	// Join lists the new controllers that can start next to the old ones.
	Join []string
	// Refresh lists the brokers that must restart with the declared controllers as their bootstrap controllers. If KeepVoters
	// is true, they also keep the current voters, because a swap takes down the only declared one.
	Refresh    []string
	KeepVoters bool
	// Swap lists the new controllers that take over the port of a former one.
	Swap []string
	// Retire lists the remaining former voters, by ID.
	Retire []int32

	// Changes is false if there is nothing to do but ClearVotes.
	Changes bool
	// Refusal has the kind Refuse if the plan cannot be carried out.
	Refusal Step
}

// Reassigns reports whether any node may have other roles than the declared ones. It needs no description of the quorum.
func (s State) Reassigns() bool {
	return s.History.Switched || slices.ContainsFunc(s.Nodes, func(n Node) bool { return n.Mismatched })
}

// NeedsPlan reports whether [State.Plan] can return any work. It needs no description of the quorum.
func (s State) NeedsPlan() bool {
	return s.Reassigns() || s.mayStrand() || slices.ContainsFunc(s.Nodes, func(n Node) bool { return n.OwnVote })
}

// mayStrand reports whether departing nodes could be the only voters that an observer knows. A declared controller can be an
// observer too, if the departing voters are a majority. The nodes of a static quorum have no bootstrap controllers, and its
// voters cannot leave.
func (s State) mayStrand() bool {
	removed := count(s.History.Departures, func(d Departure) bool { return !d.Replaced })
	combined := count(s.Nodes, func(n Node) bool { return n.Broker && n.Controller })
	return !s.Static && (combined > 0 && (removed > 0 && combined < len(s.Nodes) || removed > combined) || s.History.RemovedController)
}

// Plan returns the remaining work of a role change. If all nodes keep their roles, there is work only if an observer would
// not find the quorum, and departing voters still leave just before they stop.
func (s State) Plan() Plan {
	p := s.work()
	if s.Reassigns() {
		p.Changes = len(p.Join)+len(p.Refresh)+len(s.Former()) > 0
	} else {
		// New controllers are observers too, and would know only each other.
		isolated := !slices.ContainsFunc(s.Nodes, func(n Node) bool { return n.Controller && s.follows(n.ID) })
		// A broker that has outlived the removed controllers cannot be refreshed.
		outlived := s.History.RemovedController && s.Await().Remedy.Action == remedy.StopBroker && !slices.ContainsFunc(s.Former(), func(r Replica) bool { return r.CaughtUp })
		p.Changes, p.Retire = (len(p.Refresh) > 0 || isolated || outlived) && s.mayStrand(), nil
	}
	if !p.Changes {
		return Plan{ClearVotes: p.ClearVotes}
	}
	return p
}

// Await returns the wait for a broker in [Plan.Await], even if no other work is left.
func (s State) Await() Step {
	starting := s.work().Await
	if n, found := find(s.Nodes, func(n Node) bool {
		return n.Broker && !n.Failed && slices.Contains(starting, n.Machine) && !s.fetches(n.ID) && !s.follows(n.ID)
	}); found {
		return stranded(n, "the broker on %s is not registered", n.Machine)
	} else if len(starting) > 0 {
		return wait("the broker on %s is not registered", starting[0])
	}
	return Step{}
}

func (s State) work() (p Plan) {
	for _, n := range s.Nodes {
		if n.OwnVote && !s.votes(n.ID) {
			p.ClearVotes = append(p.ClearVotes, n.Machine)
		}
		if n.Broker && n.Stopped && s.needs(n) {
			p.Restore = append(p.Restore, n.Machine)
		}
	}
	s.planControllers(&p)
	s.planBrokers(&p)
	blocked := slices.ContainsFunc(s.Former(), func(r Replica) bool { return slices.Contains(p.Restore, s.MachineOf(r.ID)) && s.remove(r).Kind == Wait })
	for _, n := range s.Nodes {
		if blocked && n.Controller && s.votes(n.ID) && !s.follows(n.ID) {
			p.Rejoin = append(p.Rejoin, n.Machine)
		}
		if n.Controller && !n.Registered && slices.Contains(p.Join, n.Machine) {
			p.Await = nil
		}
	}
	rejoins := func(machine string) bool { return slices.Contains(p.Rejoin, machine) }
	prunes := len(p.Restore)+len(p.Refresh)+len(p.Swap) > 0 // their gates remove the voters in LaggingFormer
	for _, r := range s.Former() {
		pruned := prunes && !r.CaughtUp && s.selects(LaggingFormer, r)
		if machine := s.MachineOf(r.ID); !pruned && !slices.Contains(p.Swap, machine) && !slices.Contains(p.Restore, machine) {
			p.Retire = append(p.Retire, r.ID)
		}
	}
	p.Restore, p.Join = slices.DeleteFunc(p.Restore, rejoins), slices.DeleteFunc(p.Join, rejoins)
	return p
}

// needs reports whether the cluster depends on a broker.
func (s State) needs(n Node) bool { return n.HasReplicas || s.votes(n.ID) }

func (s State) planControllers(p *Plan) {
	peak := len(s.Voters) // before the first former voter leaves
	for _, n := range s.Nodes {
		if n.Runs && !s.fetches(n.ID) && !s.votes(n.ID) {
			p.Stop = append(p.Stop, n.Machine)
		}
		switch {
		case !n.Controller, s.follows(n.ID), slices.Contains(p.Restore, n.Machine):
		case len(s.FormerOn(n.Machine)) > 0:
			p.Swap = append(p.Swap, n.Machine)
		default:
			if p.Join = append(p.Join, n.Machine); !s.votes(n.ID) {
				peak++
			}
		}
	}
	if machine, _ := find(p.Restore, func(m string) bool { return len(s.FormerOn(m)) == len(s.Voters) }); machine != "" {
		p.Refusal = Step{Kind: Refuse, Remedy: remedy.For(remedy.Revert),
			Reason: fmt.Sprintf("cannot start the broker on %s with its declared roles while the only voter is on that machine", machine)}
	}
	if len(p.Swap) > 0 && peak == 1 {
		p.Refusal = Step{Kind: Refuse, Remedy: remedy.For(remedy.AddController),
			Reason: fmt.Sprintf("cannot replace the only controller with another one on %s, because both need the same port", p.Swap[0])}
	}
}

func (s State) planBrokers(p *Plan) {
	var declared []string
	for _, n := range s.Nodes {
		if n.Controller {
			declared = append(declared, n.Address)
		}
	}
	duringSwaps := slices.Clone(declared)
	for _, r := range s.Voters {
		if r.Address != "" && !slices.Contains(duringSwaps, r.Address) {
			duringSwaps = append(duringSwaps, r.Address)
		}
	}
	p.KeepVoters = len(p.Swap) > 0 && len(declared) == 1
	for _, n := range s.Nodes {
		switch {
		case !n.Broker:
		case !n.Registered:
			if s.needs(n) && !slices.Contains(p.Join, n.Machine) && !slices.Contains(p.Restore, n.Machine) {
				p.Await = append(p.Await, n.Machine)
			}
		case n.Controller && !slices.Contains(p.Swap, n.Machine): // it is a voter by then, and learns the others from the metadata log
		case len(p.Swap) > 0 && !KnowsEnough(n.Bootstrap, duringSwaps), !n.Controller && !KnowsEnough(n.Bootstrap, declared):
			p.Refresh = append(p.Refresh, n.Machine)
		}
	}
}

// minKnown is the minimum number of current controllers in an observer's bootstrap list, so that one can be down.
const minKnown = 2

// KnowsEnough reports whether an observer that was started with the known bootstrap controllers can rely on finding
// the leader among the given controllers.
func KnowsEnough(known, controllers []string) bool {
	return count(controllers, func(at string) bool { return slices.Contains(known, at) }) >= min(minKnown, len(controllers))
}
