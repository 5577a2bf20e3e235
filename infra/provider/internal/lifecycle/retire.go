package lifecycle

import (
	"github.com/pulumi/pulumi/sdk/v3/go/property"

	"weir/provision/nodeid"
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

// since returns the change from the previous ID assignment to r.
func (r *NodeIDs) since(previous *NodeIDs) nodeid.Change {
	return nodeid.Change{At: r.At, Was: previous.Nodes, Retired: previous.retiredNodes(), Now: r.Nodes}
}

// retire rejects accidental reuse of a node ID by another machine, and records the IDs that are no longer in
// use.
func retire[A any, C interface {
	*A
	Component
}](now *NodeIDs, inputs property.Map) problem.List {
	previous, known := DecodePrevious[A](inputs)
	if now == nil || !known {
		return nil
	}
	change := now.since(C(&previous).NodeIDs())
	now.retire(change)
	return change.Check()
}

// retire records the IDs that the change retires.
func (r *NodeIDs) retire(change nodeid.Change) {
	*r.Retired = nil
	for _, s := range change.Retire() {
		*r.Retired = append(*r.Retired, Retired{ID: s.ID, Machine: s.Machine})
	}
}
