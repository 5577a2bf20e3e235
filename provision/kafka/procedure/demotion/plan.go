package demotion

import (
	"slices"

	"weir/provision/kafka/cluster"
)

// Change is a new replica order for a partition, an election of its preferred leader, or both.
type Change struct {
	// Partition is the state before the change.
	Partition cluster.Partition
	// Order is the new replica list. It has the same brokers.
	Order []int32
	// Elect is true if the first broker of Order takes over the leadership.
	Elect bool
}

// Reorders reports whether the replica order changes.
func (c Change) Reorders() bool { return !slices.Equal(c.Order, c.Partition.Replicas) }

// Blocked is a partition that cannot be changed at present.
type Blocked struct {
	// Partition is the topic and the partition ID, such as "orders-0".
	Partition string `json:"partition"`
	// Reason explains what prevents the change.
	Reason string `json:"reason"`
}

// Plan lists the changes that are due, sorted by topic and partition.
type Plan struct {
	Changes []Change
	Blocked []Blocked
	// Before is the state from which a preview was planned.
	Before cluster.View
	// demotions are in effect afterwards.
	demotions []cluster.Demotion
}

// After returns the state that a preview expects.
func (plan Plan) After() cluster.View {
	v, changes := plan.Before, plan.Changes
	v.Demotions, v.Partitions = plan.demotions, slices.Clone(v.Partitions)
	for i := range v.Partitions {
		if p := &v.Partitions[i]; len(changes) > 0 && changes[0].Partition.Key() == p.Key() {
			if p.Replicas = changes[0].Order; changes[0].Elect {
				p.Leader = p.Replicas[0]
			}
			changes = changes[1:]
		}
	}
	return v
}

// Result returns the result that the plan expects.
func (plan Plan) Result() Result {
	r := Result{Blocked: plan.Blocked}
	for _, c := range plan.Changes {
		if c.Reorders() {
			r.Reordered++
		}
		if c.Elect {
			r.Elected++
		}
	}
	return r
}

// obstacle returns why a partition cannot be reordered, or "".
type obstacle func(cluster.Partition) string

func noObstacle(cluster.Partition) string { return "" }

// Pending returns the changes that the demotions of v require, including any that would be blocked.
func Pending(v cluster.View) []Change { return planDemotion(v, noObstacle).Changes }

// planDemotion moves the demoted brokers to the end of the replica lists, because Kafka elects the first eligible replica.
// It chooses a new preferred leader only for the partitions that need one.
func planDemotion(v cluster.View, blocks obstacle) (plan Plan) {
	if plan.demotions = v.Demotions; len(v.Demotions) == 0 {
		return plan
	}
	choices := choose(v, blocks, func(p cluster.Partition) []int32 { return successors(v, p) })
	for i, p := range v.Partitions {
		if others, demoted := v.SplitDemoted(p.Replicas); len(others) > 0 && len(demoted) > 0 {
			moveFirst(others, choices[i][0])
			plan.add(v, p, append(others, demoted...), v.Demoted(p.Leader) || others[0] != p.Replicas[0], blocks)
		}
	}
	return plan
}

// successors returns the brokers that can replace a demoted leader or preferred leader, or nil if none is needed.
func successors(v cluster.View, p cluster.Partition) []int32 {
	// A preferred election considers only the first replica, so that one must be able to take over.
	if !v.Demoted(p.Replicas[0]) && (!v.Demoted(p.Leader) || canLead(v, p, p.Replicas[0])) {
		return nil
	}
	others, _ := v.SplitDemoted(p.Replicas)
	if ready := slices.DeleteFunc(slices.Clone(others), func(id int32) bool { return !canLead(v, p, id) }); len(ready) > 0 {
		moveFirst(ready, p.Leader)
		return ready
	}
	return others[:min(1, len(others))]
}

func canLead(v cluster.View, p cluster.Partition, id int32) bool {
	return !p.Offline() && v.Registered(id) && slices.Contains(p.ISR, id)
}

// planRestore evens out the preferred leaders of the partitions that have a replica on a broker. v must not list the
// demotion that ends.
func planRestore(v cluster.View, id int32, blocks obstacle) (plan Plan) {
	if plan.demotions = v.Demotions; v.Demoted(id) {
		return plan
	}
	choices := choose(v, blocks, func(p cluster.Partition) []int32 {
		if !slices.Contains(p.Replicas, id) {
			return nil
		}
		others, _ := v.SplitDemoted(p.Replicas)
		return others
	})
	followed := map[int32]int{}
	for i, p := range v.Partitions {
		if !slices.Contains(p.Replicas, id) {
			continue
		}
		order, demoted := v.SplitDemoted(p.Replicas)
		moveFirst(order, choices[i][0])
		// If the broker stayed last, it would take over nothing from a leader that fails.
		if leader := order[0]; leader != id {
			order = slices.Insert(slices.DeleteFunc(order, func(other int32) bool { return other == id }), 1+followed[leader]%(len(order)-1), id)
			followed[leader]++
		}
		plan.add(v, p, append(order, demoted...), true, blocks)
	}
	return plan
}

// isMissingLeadership reports whether [planRestore] makes a broker a preferred leader in a topic in which it has no such partition.
func isMissingLeadership(v cluster.View, id int32) bool {
	leads := map[string]bool{}
	for _, p := range v.Partitions {
		leads[p.Topic] = leads[p.Topic] || p.Replicas[0] == id && len(p.Replicas) > 1
	}
	return slices.ContainsFunc(planRestore(v, id, noObstacle).Changes, func(c Change) bool {
		return c.Reorders() && c.Order[0] == id && !leads[c.Partition.Topic]
	})
}

// choose spreads the leaders over the candidates, and returns the result for each partition of v. A partition without
// candidates keeps its preferred leader, and a blocked one gets its first candidate.
func choose(v cluster.View, blocks obstacle, candidates func(cluster.Partition) []int32) [][]int32 {
	all, choices := make([][]int32, len(v.Partitions)), make([]Choice, len(v.Partitions))
	for i, p := range v.Partitions {
		switch all[i] = candidates(p); {
		case len(all[i]) == 0:
			all[i] = p.Replicas[:1]
		case blocks(p) != "":
			all[i] = all[i][:1]
		}
		choices[i] = Choice{p.Topic, all[i]}
	}
	Spread(choices)
	return all
}

func (plan *Plan) add(v cluster.View, p cluster.Partition, order []int32, elect bool, blocks obstacle) {
	c := Change{Partition: p, Order: order}
	if reason := blocks(p); reason != "" && c.Reorders() {
		plan.Blocked, c.Order = append(plan.Blocked, Blocked{p.String(), reason}), p.Replicas
	}
	first := c.Order[0]
	c.Elect = elect && first != p.Leader && !v.Demoted(first) && canLead(v, p, first)
	if c.Elect || c.Reorders() {
		plan.Changes = append(plan.Changes, c)
	}
}
