package quorum

import (
	"fmt"
	"slices"
	"strings"

	"weir/provision/kafka/procedure/remedy"
)

// minRedundant is the number of voters from which one can stop.
const minRedundant = 3

// Stop returns a wait or a refusal unless a node can stop while the quorum keeps a majority. That is impossible with one or two voters, so
// it then returns Done with a warning as the Reason, unless a declared controller has yet to become a voter.
func (s State) Stop(id int32) Step {
	if !s.votes(id) {
		return Step{}
	}
	all, others := len(s.Voters), count(s.Voters, func(r Replica) bool { return r.ID != id && r.CaughtUp })
	if all >= minRedundant && others <= all/2 {
		return wait("only %d of the other voters caught up (expected at least %d of %d while node %d is down)", others, all/2+1, all, id)
	}
	// A restart is the repair of a voter that is missing only its log.
	if n, _ := s.node(id); !n.NoLog || n.NoIdentity || !s.spares(n) {
		if step := s.Damage(); step.Kind != Done {
			return step
		}
	}
	if all >= minRedundant {
		return Step{}
	}
	if count(s.Nodes, func(n Node) bool { return n.Controller }) > all {
		n, _ := find(s.Nodes, func(n Node) bool { return n.Controller && !s.votes(n.ID) })
		return wait("controller %d on %s is not a voter, so there would be no active controller while node %d is down", n.ID, n.Machine, id)
	}
	return Step{Reason: fmt.Sprintf("quorum size is %d, so there will be no active controller while node %d is down", all, id)}
}

// Damage returns a refusal if a voter follows the leader without its data. Such a voter keeps writing to its open files, and exits at
// the next election. The step is about the one to repair first, and its remedy never stops a voter that the majority needs.
func (s State) Damage() Step {
	damaged := slices.DeleteFunc(slices.Clone(s.Nodes), func(n Node) bool { return !s.damaged(n.ID) })
	if len(damaged) == 0 {
		return Step{}
	}
	n := damaged[max(0, slices.IndexFunc(damaged, s.spares))]
	if !n.NoLog && !n.NoIdentity {
		return Step{Kind: Refuse, ID: n.ID, Reason: fmt.Sprintf("controller %d on %s may not survive an election: %s", n.ID, n.Machine, n.BadLog), Remedy: remedy.For(remedy.RepairFiles)}
	}
	missing, action := "the metadata log", remedy.RebuildController
	switch voter, _ := s.voter(n.ID); {
	case !n.NoLog:
		missing, action = strings.TrimSuffix("meta.properties with directory.id="+voter.Directory, " with directory.id="), remedy.RestoreIdentity
	case !s.spares(n):
		action = remedy.KeepController
	case n.Broker:
		action = remedy.RebuildCombinedNode
	}
	reason := fmt.Sprintf("controller %d on %s is running without its data: %s is missing", n.ID, n.Machine, missing)
	for _, other := range damaged {
		if other.ID != n.ID {
			reason += fmt.Sprintf("; controller %d on %s has lost data too, and must keep running for now", other.ID, other.Machine)
		}
	}
	return Step{Kind: Refuse, ID: n.ID, Reason: reason, Remedy: remedy.For(action, n.Machine)}
}

// damaged ignores a node with a new directory, because the leader reports the old one as caught up for a few seconds.
func (s State) damaged(id int32) bool {
	n, _ := s.node(id)
	voter, _ := s.voter(id)
	return voter.CaughtUp && (n.NoIdentity || n.BadLog != "" || n.NoLog && (voter.Directory == "" || voter.Directory == n.Directory))
}

// spares reports whether the other voters stay a majority. The damaged ones count only if the stop causes no election.
func (s State) spares(n Node) bool { return s.majorityWithout(n.ID, n.ID != s.Leader) }

// IntactWithout reports whether a majority of the voters is caught up and undamaged without a node.
func (s State) IntactWithout(id int32) bool { return s.majorityWithout(id, false) }

func (s State) majorityWithout(id int32, countDamaged bool) bool {
	return count(s.Voters, func(r Replica) bool { return r.ID != id && r.CaughtUp && (countDamaged || !s.damaged(r.ID)) }) > len(s.Voters)/2
}
