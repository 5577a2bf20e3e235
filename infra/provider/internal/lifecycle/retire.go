package lifecycle

import (
	"weir/provision/inventory/nodeid"
	"weir/provision/problem"
)

// Retired is a node ID that a removed machine used to have. It is stored with the resource, the only place that
// outlives every machine: the machine that had the ID may be gone along with its disks, and no other machine is
// authoritative for the cluster.
type Retired struct {
	// The retired node ID.
	ID int `pulumi:"id"`
	// The name of the machine that had the ID.
	Machine string `pulumi:"machine"`
}

// RetiredKey is the input that Check computes from the previous inputs.
const RetiredKey = "retired"

// NodeIDs holds the node IDs that a component's arguments assign to machines.
type NodeIDs struct {
	// At is the name of the input that lists the nodes.
	At    string
	Nodes []nodeid.Node
	// Retired points to the computed input that holds the retired IDs.
	Retired *[]Retired
}

func (r *NodeIDs) retiredNodes() []nodeid.Node {
	var all []nodeid.Node
	for _, s := range *r.Retired {
		all = append(all, nodeid.Node{ID: s.ID, Machine: s.Machine})
	}
	return all
}

// byMachine returns the IDs. It returns nil if r is nil.
func (r *NodeIDs) byMachine() map[string]int {
	if r == nil {
		return nil
	}
	all := map[string]int{}
	for _, n := range r.Nodes {
		all[n.Machine] = n.ID
	}
	return all
}

// retireSince rejects accidental reuse of a node ID by another machine, and records the IDs that are no longer in
// use. r can be nil.
func (r *NodeIDs) retireSince(previous *NodeIDs) problem.List {
	if r == nil {
		return nil
	}
	change := nodeid.Change{At: r.At, Was: previous.Nodes, Retired: previous.retiredNodes(), Now: r.Nodes}
	*r.Retired = nil
	for _, s := range change.Retire() {
		*r.Retired = append(*r.Retired, Retired{ID: s.ID, Machine: s.Machine})
	}
	return change.Check()
}
