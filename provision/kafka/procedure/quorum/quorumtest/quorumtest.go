// Package quorumtest defines the legal transitions of a controller quorum. The enumeration of package quorum and the simulator
// both check weir's steps against it, so the simulator's runs, which have no bound on faults, follow the enumeration's rules.
//
// This package is not part of weir's public API.
package quorumtest

import (
	"errors"
	"fmt"
	"slices"
)

// Replica is a node ID with a directory ID.
type Replica struct {
	ID        int32
	Directory string
}

// Quorum is the actual state before a step. Each method returns an error if its step is illegal.
type Quorum struct {
	Voters []Replica
	// Running lists the processes with the controller role, and Following those among them that fetch from the leader.
	Running, Following []Replica
}

// ErrMajority is the error for a step that takes away the majority.
var ErrMajority = errors.New("the running voters are not a majority")

// AddVoter checks a new voter. Two quorums cannot form as long as the leader changes one voter at a time, and no node ID has
// two votes.
func (q Quorum) AddVoter(r Replica) error {
	if !slices.Contains(q.Following, r) {
		return fmt.Errorf("node %d is added as a voter, but no controller with that directory follows the leader", r.ID)
	}
	if slices.ContainsFunc(q.Voters, func(v Replica) bool { return v.ID == r.ID }) {
		return fmt.Errorf("node %d is added as a voter, but its ID is already in the voter set", r.ID)
	}
	return nil
}

// RemoveVoter checks that the other voters can commit a removal.
func (q Quorum) RemoveVoter(r Replica) error {
	if !slices.Contains(q.Voters, r) {
		return fmt.Errorf("node %d is removed from the quorum, but is not a voter with that directory", r.ID)
	}
	if q.Voters = without(q.Voters, r); !q.hasMajority() {
		return fmt.Errorf("%w after the removal of voter %d", ErrMajority, r.ID)
	}
	return nil
}

// ClearVote checks that a directory belongs to no voter.
func (q Quorum) ClearVote(r Replica) error {
	if slices.Contains(q.Voters, r) {
		return fmt.Errorf("the vote of voter %d is cleared, so it could vote twice in one epoch", r.ID)
	}
	return nil
}

// Stop checks a stop or restart. It may take the majority only from one or two voters, which the gate announces.
func (q Quorum) Stop(r Replica) error {
	had := q.hasMajority()
	if q.Running = without(q.Running, r); had && len(q.Voters) > 2 && !q.hasMajority() {
		return fmt.Errorf("%w while node %d is stopped", ErrMajority, r.ID)
	}
	return nil
}

func (q Quorum) hasMajority() bool {
	running := 0
	for _, v := range q.Voters {
		if slices.Contains(q.Running, v) {
			running++
		}
	}
	return 2*running > len(q.Voters)
}

func without(all []Replica, r Replica) []Replica {
	return slices.DeleteFunc(slices.Clone(all), func(other Replica) bool { return other == r })
}
