// Package nodeid tracks which machine has which node ID and validates changes to that mapping.
//
// An ID outlives its machine: replicas are assigned to the ID, so a new machine that reuses it is treated as
// the old machine with its data missing.
//
// This package is not part of weir's public API.
package nodeid

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
	"strings"

	"weir/provision/problem"
)

// Node is an ID and the machine that it is or was assigned to.
type Node struct {
	ID      int
	Machine string
	// Replaces names the machine that this one replaces and whose ID it inherits.
	Replaces string
}

// Change describes a transition from the previous nodes (Was) to the declared ones (Now). Retired lists the
// nodes removed by earlier changes.
type Change struct {
	// At is the key under which the nodes are declared, such as "brokers" or "members".
	At                string
	Was, Now, Retired []Node
}

// Check returns a problem for each ID that would move to another machine without a declared replacement, and
// for each machine whose ID would change.
func (c Change) Check() problem.List {
	var problems problem.List
	had := map[string]int{}
	for _, s := range c.Was {
		had[s.Machine] = s.ID
	}
	for i, s := range c.Now {
		at := fmt.Sprintf("%s[%d].id", c.At, i)
		if id, ok := had[s.Machine]; ok && id != s.ID {
			problems.Add(at, "cannot change the id of %[2]s from %[3]d to %[1]d because its data is tied to the id; set the ids explicitly: %[4]s", s.ID, s.Machine, id, c.formatRemaining())
			continue
		}
		if owners := c.owners(s); len(owners) > 0 && !slices.Contains(owners, s.Machine) && !slices.Contains(owners, s.Replaces) {
			last := owners[len(owners)-1]
			problems.Add(at, "id %d previously belonged to %s, so the new machine would be treated as that node with its data missing; if it is a "+
				"replacement, set replaces: %s on machine %s; otherwise set the ids explicitly and give it an unused id, such as %d",
				s.ID, last, last, s.Machine, c.nextUnusedID())
		}
	}
	return problems
}

// owners returns the current and former holders of the ID of s, with the most recent last.
func (c Change) owners(s Node) []string {
	var names []string
	for _, other := range slices.Concat(c.Retired, c.Was) {
		if other.ID == s.ID {
			names = append(names, other.Machine)
		}
	}
	return names
}

// formatRemaining formats the IDs of the machines that stay in the cluster, such as "brokers: {weir-1: 0,
// weir-3: 2}".
func (c Change) formatRemaining() string {
	ids := map[string]int{}
	for _, s := range c.Was {
		if slices.ContainsFunc(c.Now, func(n Node) bool { return n.Machine == s.Machine }) {
			ids[s.Machine] = s.ID
		}
	}
	var words []string
	for _, name := range slices.Sorted(maps.Keys(ids)) {
		words = append(words, fmt.Sprintf("%s: %d", name, ids[name]))
	}
	return c.At + ": {" + strings.Join(words, ", ") + "}"
}

// nextUnusedID returns the lowest ID that is greater than every ID used so far.
func (c Change) nextUnusedID() int {
	next := 0
	for _, s := range slices.Concat(c.Was, c.Now, c.Retired) {
		next = max(next, s.ID+1)
	}
	return next
}

// Retire returns the list of retired nodes after the change: all previously retired or active nodes that are
// not declared now.
func (c Change) Retire() []Node {
	held := func(s Node) bool {
		return slices.ContainsFunc(c.Now, func(n Node) bool { return n.ID == s.ID && n.Machine == s.Machine })
	}
	var gone []Node
	for _, s := range slices.Concat(c.Retired, c.Was) {
		if !held(s) {
			gone = append(gone, Node{ID: s.ID, Machine: s.Machine})
		}
	}
	slices.SortFunc(gone, func(a, b Node) int { return cmp.Or(a.ID-b.ID, strings.Compare(a.Machine, b.Machine)) })
	return slices.Compact(gone)
}
