package provider

import (
	"slices"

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

// retiredKey is the input that Check computes from the previous inputs.
const retiredKey = "retired"

// nodeIDs holds the node IDs that a component's arguments assign to machines.
type nodeIDs struct {
	at      string
	nodes   []nodeid.Node
	retired *[]Retired
}

func (r *nodeIDs) retiredNodes() []nodeid.Node {
	var all []nodeid.Node
	for _, s := range *r.retired {
		all = append(all, nodeid.Node{ID: s.ID, Machine: s.Machine})
	}
	return all
}

// byMachine returns the IDs. It returns nil if r is nil.
func (r *nodeIDs) byMachine() map[string]int {
	if r == nil {
		return nil
	}
	all := map[string]int{}
	for _, n := range r.nodes {
		all[n.Machine] = n.ID
	}
	return all
}

// since returns the change from the previous ID assignment to r.
func (r *nodeIDs) since(previous *nodeIDs) nodeid.Change {
	return nodeid.Change{At: r.at, Was: previous.nodes, Retired: previous.retiredNodes(), Now: r.nodes}
}

// retire rejects accidental reuse of a node ID by another machine, and records the IDs that are no longer in
// use.
func retire[A any, C interface {
	*A
	component
}](now *nodeIDs, inputs property.Map) problem.List {
	previous, known := decodePrevious[A](inputs)
	if now == nil || !known {
		return nil
	}
	change := now.since(C(&previous).nodeIDs())
	now.retire(change)
	return change.Check()
}

// retire records the IDs that the change retires.
func (r *nodeIDs) retire(change nodeid.Change) {
	*r.retired = nil
	for _, s := range change.Retire() {
		*r.retired = append(*r.retired, Retired{ID: s.ID, Machine: s.Machine})
	}
}

// dataGoes reports whether removing the components deletes their data. This requires that deleteData was
// applied earlier and that the user confirmed the deletion.
func (e *Env) dataGoes(cs ...component) bool {
	return !e.KeepData && !slices.ContainsFunc(cs, func(c component) bool { return !c.dataGoes() })
}
