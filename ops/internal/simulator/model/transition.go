package model

import (
	"errors"
	"slices"

	"weir/provision/kafka/procedure/quorum/quorumtest"
)

// checkTransition compares a step that is about to happen with the rules of the enumeration in package quorum.
func (s *state) checkTransition(rule func(quorumtest.Quorum, quorumtest.Replica) error, key replicaKey) {
	var q quorumtest.Quorum
	for _, v := range s.cluster.voters {
		q.Voters = append(q.Voters, v.replica())
	}
	for _, n := range s.nodes() {
		if !n.controller || n.disk() == nil {
			continue
		}
		if q.Running = append(q.Running, n.key().replica()); s.inContact(n) {
			q.Following = append(q.Following, n.key().replica())
		}
	}
	// The enumeration has no time, so its planner knows of every fault.
	if err := rule(q, key.replica()); err != nil && (s.now.After(s.unnoticed) || !errors.Is(err, quorumtest.ErrMajority)) {
		s.violate(Transition, "%v", err)
	}
}

// checkStop checks the stop of a node, unless all brokers are in ZooKeeper mode and so need no quorum.
func (s *state) checkStop(n *node) {
	if n != nil && n.controller && n.disk() != nil && (s.registry.sessions == nil || slices.ContainsFunc(s.nodes(), (*node).needsQuorum)) {
		s.checkTransition(quorumtest.Quorum.Stop, n.key())
	}
}

func (n *node) needsQuorum() bool { return n.isBroker && !n.inZooKeeperMode() }

func (k replicaKey) replica() quorumtest.Replica {
	return quorumtest.Replica{ID: k.id, Directory: string(k.directory[:])}
}
