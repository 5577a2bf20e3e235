package demotion

import (
	"fmt"
	"maps"
	"slices"

	"weir/provision/kafka/cluster"
	"weir/provision/message/phrase"
)

// State is a demotion, and how far it is in effect.
type State struct {
	cluster.Demotion
	// Pending lists the partitions in which the broker has yet to be demoted, as in a new topic.
	Pending []string `json:"pending,omitempty"`
	// Unmovable lists the partitions that the broker leads because no other replica can.
	Unmovable []Blocked `json:"unmovable,omitempty"`
	// Refilled lists the partitions that have been assigned to the broker since it was drained.
	Refilled []string `json:"refilled,omitempty"`
}

// States returns the state of each demotion of v.
func States(v cluster.View) (all []State) {
	for _, d := range v.Demotions {
		s := State{Demotion: d}
		for _, p := range v.With(func(p cluster.Partition) bool { return slices.Contains(p.Replicas, d.Broker) }) {
			if d.Drained && !p.OfReceipt() {
				s.Refilled = append(s.Refilled, p.String())
			}
			others, _ := v.SplitDemoted(p.Replicas)
			reason := whyUnmovable(v, p, others)
			if p.Leader == d.Broker && reason != "" {
				s.Unmovable = append(s.Unmovable, Blocked{p.String(), reason})
			}
			if p.Leader == d.Broker && reason == "" || slices.Index(p.Replicas, d.Broker) < len(others) {
				s.Pending = append(s.Pending, p.String())
			}
		}
		all = append(all, s)
	}
	return all
}

// DescribeRefilled reports s.Refilled in one line, with the command that moves those replicas.
func (s State) DescribeRefilled() string {
	return fmt.Sprintf("broker %d was drained, but has received replicas of %s; to move them, run `ops drain %[1]d`", s.Broker, phrase.List(s.Refilled))
}

// whyUnmovable returns "" if one of the other replicas can take over the leadership.
func whyUnmovable(v cluster.View, p cluster.Partition, others []int32) string {
	switch {
	case len(p.Replicas) == 1:
		return "no other replica exists"
	case len(others) == 0:
		return "all replicas are on demoted brokers"
	case !slices.ContainsFunc(others, func(id int32) bool { return canLead(v, p, id) }):
		return "no other eligible replica is in sync"
	}
	return ""
}

// Describe returns one phrase for each reason, such as "orders-0, orders-3 (broker 2 is cordoned)".
func Describe(partitions []Blocked) (phrases []string) {
	byReason := map[string][]string{}
	for _, b := range partitions {
		byReason[b.Reason] = append(byReason[b.Reason], b.Partition)
	}
	for _, reason := range slices.Sorted(maps.Keys(byReason)) {
		phrases = append(phrases, phrase.List(byReason[reason])+" ("+reason+")")
	}
	return phrases
}

// Exempt adapts the assignment of one of weir's own topics, in which each broker leads one partition. It omits the partitions
// of the demoted brokers, unless none would remain, and moves those brokers last in the others.
func Exempt(v cluster.View, assignment [][]int32) (kept [][]int32) {
	for _, replicas := range assignment {
		if !v.Demoted(replicas[0]) {
			kept = append(kept, slices.Concat(v.SplitDemoted(replicas)))
		}
	}
	if len(kept) == 0 {
		return assignment
	}
	return kept
}
