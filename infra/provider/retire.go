package provider

import (
	"maps"
	"slices"

	"github.com/pulumi/pulumi/sdk/v3/go/property"

	"weir/provision/departure"
	"weir/provision/fleet"
	"weir/provision/nodeid"
	"weir/provision/problem"
	"weir/provision/remote"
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

// leaving returns the machines that the component is being removed from, excluding machines that were only
// renamed. previous holds the previous arguments, newest first. Data is deleted only if all of them set
// deleteData.
func leaving[A any, C interface {
	*A
	component
}](e *Env, now *A, previous ...*A) (map[string]fleet.DepartingMachine, error) {
	all := map[string]fleet.DepartingMachine{}
	if len(previous) == 0 {
		return all, nil
	}
	current, err := C(now).targets()
	if err != nil {
		return nil, err
	}
	before := components[A, C](previous)
	former, err := allTargets(before)
	if err != nil {
		return nil, err
	}
	for name, t := range former {
		if _, stays := current[name]; !stays && !containsHost(current, t.Host) {
			all[name] = fleet.DepartingMachine{Target: t, Replaced: replaced(C(now), before, name), DeleteData: e.dataGoes(before...)}
		}
	}
	return all, nil
}

// replaced reports whether another machine replaces the named departing machine. It is always true for a
// component without node IDs, which simply moves to the new machine.
func replaced(now component, previous []component, name string) bool {
	r := now.nodeIDs()
	return r == nil || slices.ContainsFunc(previous, func(w component) bool { return r.since(w.nodeIDs()).Kept(name) })
}

// containsHost reports whether any target in ts is the host h.
func containsHost(ts targets, h remote.Host) bool {
	return slices.ContainsFunc(slices.Collect(maps.Values(ts)), func(t fleet.Target) bool { return departure.SameAddress(t.Host, h) })
}

// dataGoes reports whether removing the components deletes their data. This requires that deleteData was
// applied earlier and that the user confirmed the deletion.
func (e *Env) dataGoes(cs ...component) bool {
	return !e.KeepData && !slices.ContainsFunc(cs, func(c component) bool { return !c.dataGoes() })
}
