// Package quorum decides how the controller quorum of a KRaft cluster reaches its declaration. It performs no I/O: every
// decision is a function of a [State], which holds the declared nodes, their observations, and the little
// [History] that cannot be observed. An interrupted change is therefore resumed or reverted by observing again.
//
// There are four decisions:
//
//   - [State.Next] returns the next change of the voter set or of a vote: done, wait, act, or refuse with a remedy. Callers
//     state a [Goal], and never choose a change themselves. The only executor is restartgate.Roll.Execute, which describes
//     the quorum again after each step.
//   - [State.Plan] orders the starts and restarts of a role change. Package roles turns them into steps of the fleet, which
//     runs the first one and then plans again.
//   - [State.Stop] reports whether a controller may stop. Every gate calls it through restartgate.Roll.CanStopController.
//   - [State.Lost] tells a quorum that needs a recovery, or a removed node, from one that is only stopped.
//
// They follow from these properties of Kafka:
//
//   - A voter is a node ID with a directory ID. A node with a new disk is an observer, while its old directory still
//     counts toward the majority.
//   - A new voter set takes effect immediately, and Kafka does not check that it has a majority.
//   - An observer finds a new leader only through the controller.quorum.bootstrap.servers that it was started with.
//   - A node exits if it is a voter without the controller role, or if it starts with a vote for itself and is not a voter.
//   - The old and the new controller of one machine need the same port.
//
// TestEnumeration explores every state that these decisions reach for one to five controllers, with up to three faults or
// edits in between. It models the fleet and its other gates, whose real code runs in the simulator. The steps and remedies reach the
// declaration from all of those states, except if the quorum is lost and:
//
//   - no broker has its data, or
//   - in combined mode, no node with the controller role has its metadata log.
//
// This package is not part of weir's public API.
package quorum

import (
	"slices"
	"time"
)

// State is everything that a decision depends on.
type State struct {
	// Nodes lists the declared nodes. Static is true if they are declared with a static quorum.
	Nodes  []Node
	Static bool
	// Leader, Voters and Observers are the leader's description of the quorum.
	Leader            int32
	Voters, Observers []Replica
	History           History
}

// Node is a declared Kafka process, and the facts about it. A caller observes only the facts that its decision reads.
type Node struct {
	ID                 int32
	Machine            string
	Broker, Controller bool
	// Address is the host:port address of a declared controller.
	Address string

	// Directory is the ID of the node's metadata directory, or "" if it is not formatted.
	Directory string
	// OwnVote is true if the node may have voted for itself in an election that it lost.
	OwnVote bool
	// NoLog and NoIdentity are true if the node runs without its metadata log, or without its meta.properties.
	NoLog, NoIdentity bool
	// BadLog describes a damaged file of the metadata log, or is "".
	BadLog string
	// Failed is true if the node could not be observed, or a step for it has failed.
	Failed bool

	// Mismatched is true if the node's machine has other roles than the declared ones.
	Mismatched bool
	// Registered is true if the broker is unfenced, and Bootstrap then lists the controllers that it was started with.
	Registered bool
	Bootstrap  []string
	// Stopped is true if an unregistered broker will not register automatically. HasReplicas is true if it is assigned a replica.
	Stopped, HasReplicas bool
	// Runs is true if a dedicated controller is running.
	Runs bool
	// Abandoned is true if the node is down and no longer declared, so that no update starts it. Only [State.Lost] is given such nodes.
	Abandoned bool
}

// Replica is a voter or an observer.
type Replica struct {
	ID int32
	// Directory is "" in a static quorum.
	Directory string
	// Address is the host:port address of a voter, or "" if it is unknown.
	Address string
	// CaughtUp is true if the replica counts toward a majority. Behind is then the time since it last had all records.
	CaughtUp bool
	Behind   time.Duration
}

// History holds the facts that only the earlier declarations show.
type History struct {
	// Departures lists the nodes whose machines are being removed or replaced.
	Departures []Departure
	// Machines holds the machines of the voters that are no longer declared, by ID, if they stay in the cluster.
	Machines map[int32]string
	// Switched is true if an earlier declaration had the other kind of controllers, combined or dedicated.
	Switched bool
	// RemovedController is true if an earlier declaration had a dedicated controller that is no longer declared.
	RemovedController bool
}

// Departure is a node that leaves with its machine.
type Departure struct {
	ID int32
	// Replaced is true if another machine takes over the ID. Down is true if the node was then not running when the change began.
	Replaced, Down bool
}

func find[T any](all []T, matches func(T) bool) (first T, found bool) {
	if i := slices.IndexFunc(all, matches); i >= 0 {
		return all[i], true
	}
	return first, false
}

func count[T any](all []T, matches func(T) bool) (n int) {
	for _, one := range all {
		if matches(one) {
			n++
		}
	}
	return n
}

func (s State) node(id int32) (Node, bool) {
	return find(s.Nodes, func(n Node) bool { return n.ID == id })
}

func (s State) voter(id int32) (Replica, bool) {
	return find(s.Voters, func(r Replica) bool { return r.ID == id })
}

func (s State) departure(id int32) (Departure, bool) {
	return find(s.History.Departures, func(d Departure) bool { return d.ID == id })
}

func (s State) votes(id int32) bool {
	_, votes := s.voter(id)
	return votes
}

func (s State) fetches(id int32) bool {
	return slices.ContainsFunc(s.Observers, func(o Replica) bool { return o.ID == id && o.CaughtUp })
}

func (s State) follows(id int32) bool {
	r, _ := s.voter(id)
	return r.CaughtUp
}

// MachineOf returns the machine of a node, or "" if it is unknown.
func (s State) MachineOf(id int32) string {
	if n, declared := s.node(id); declared {
		return n.Machine
	}
	return s.History.Machines[id]
}

// Former returns the voters that are not declared as controllers. It omits departing ones, which leave the quorum just
// before they stop, unless they are already down.
func (s State) Former() []Replica {
	return slices.DeleteFunc(slices.Clone(s.Voters), func(r Replica) bool {
		n, _ := s.node(r.ID)
		d, departs := s.departure(r.ID)
		return n.Controller || departs && !d.Down
	})
}

// FormerOn returns the IDs of the former voters on a machine.
func (s State) FormerOn(machine string) (ids []int32) {
	for _, r := range s.Former() {
		if s.MachineOf(r.ID) == machine {
			ids = append(ids, r.ID)
		}
	}
	return ids
}

// Reformatted reports whether a lagging voter's node runs as an observer with another directory.
func (s State) Reformatted(voter Replica) bool {
	return !voter.CaughtUp && slices.ContainsFunc(s.Observers, func(o Replica) bool { return o.ID == voter.ID && o.Directory != voter.Directory })
}

// Lost returns the voters without which the others are not a majority. If the voters that no longer have their directories are
// enough for that, only they are returned, as lost. Otherwise, it returns as few abandoned ones as bring the quorum back,
// because a stack file cannot declare all voters of an unfinished role change.
//
// Without a leader, Voters must come from the most complete metadata log. Several nodes may have the same ID. A voter that
// is not among them is assumed to have its directory.
func (s State) Lost() (lost, abandoned []string) {
	for _, r := range s.Voters {
		holder, held := find(s.Nodes, func(n Node) bool { return n.ID == r.ID && n.Directory == r.Directory })
		if n, known := s.node(r.ID); known && !held {
			lost = append(lost, n.Machine)
		} else if holder.Abandoned {
			abandoned = append(abandoned, holder.Machine)
		}
	}
	switch needed := len(lost) + len(abandoned) - (len(s.Voters)-1)/2; {
	case 2*len(lost) >= len(s.Voters):
		return lost, nil
	case needed > 0:
		return nil, abandoned[:needed]
	}
	return nil, nil
}
