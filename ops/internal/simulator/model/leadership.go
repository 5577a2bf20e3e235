package model

import (
	"fmt"
	"slices"
	"strings"

	"github.com/twmb/franz-go/pkg/kmsg"
)

// Leadership is violated if weir stops a broker while one that it restarted earlier could lead its partitions, but does not.
const Leadership Invariant = "a restarted broker leads its partitions again before the next one restarts"

// displacedPartition describes a partition whose preferred leader was restarted by weir and is in sync, but does not lead it.
// It ignores the broker that is about to stop, and returns "" if there is no such partition.
func (s *state) displacedPartition(stopping int32) string {
	if s.underReplicated() != "" { // an election is optional, and FullISR covers the stop
		return ""
	}
	for _, n := range s.nodes() {
		if n.id == stopping || !n.serving || !n.machine.awaitsElection || !s.unfenced(n.id) || s.lags(n.id) || slices.Contains(s.demoted(""), n.id) {
			continue
		}
		for _, p := range s.cluster.partitions {
			if p.replicas[0] == n.id && p.leader != n.id {
				return fmt.Sprint(p)
			}
		}
	}
	return ""
}

// lags reports whether a broker is missing from an ISR.
func (s *state) lags(id int32) bool {
	return slices.ContainsFunc(s.cluster.partitions, func(p *partition) bool { return slices.Contains(p.replicas, id) && !slices.Contains(p.isr, id) })
}

// checkLeadership returns the function to call if a mutation stops a broker.
func (s *state) checkLeadership(m Mutation, n *node) (stopped func()) {
	if n == nil || !s.unfenced(n.id) || !s.controlled() {
		return func() {}
	}
	displaced := s.displacedPartition(n.id)
	return func() {
		// A broker that stops without a restart is leaving or being repaired, which does not wait for elections.
		if n.machine.awaitsElection = true; displaced != "" && !strings.HasPrefix(m.Text, "stop") {
			s.violate(Leadership, "%s while %s", describe(m), displaced)
		}
	}
}

// returnsLeadership reports whether an election is for a broker that weir has restarted, which then awaits no other.
func (s *state) returnsLeadership(r *kmsg.ElectLeadersRequest) (returns bool) {
	for _, t := range r.Topics {
		for _, index := range t.Partitions {
			p := s.partition(t.Topic, index)
			for _, n := range s.nodes() {
				if r.ElectionType == 0 && p != nil && p.leader != noLeader && n.isBroker && n.id == p.replicas[0] && n.machine.awaitsElection {
					returns, n.machine.awaitsElection = true, false
				}
			}
		}
	}
	return returns
}

// describeGroups reports every group as nonexistent.
func (call) describeGroups(*kmsg.DescribeGroupsRequest) kmsg.Response {
	return kmsg.NewPtrDescribeGroupsResponse()
}
