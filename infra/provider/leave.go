package provider

import (
	"cmp"
	"maps"
	"slices"

	"weir/provision/fleet"
	"weir/provision/nodeid"
	"weir/provision/problem"
	"weir/provision/remote"

	"github.com/pulumi/pulumi/sdk/v3/go/property"
)

// Retired is an id that a machine had and gave up. It is kept with the resource,
// which is the one place that outlives every machine: the one that had the id may
// be gone with its disks, and none of the others stands for the cluster.
type Retired struct {
	// The id.
	ID int `pulumi:"id"`
	// Who had it.
	Machine string `pulumi:"machine"`
}

// retiredKey is the input that Check computes from what was before.
const retiredKey = "retired"

// nodeIDs lists the ids that a component's arguments give to machines.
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

// since returns the changes of ids compared with the previous ids.
func (r *nodeIDs) since(previous *nodeIDs) nodeid.Change {
	return nodeid.Change{At: r.at, Was: previous.nodes, Retired: previous.retiredNodes(), Now: r.nodes}
}

// retire refuses ids that would go to another machine by accident, and notes
// those that are given up.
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

// retire notes the ids that a change gives up.
func (r *nodeIDs) retire(change nodeid.Change) {
	*r.retired = nil
	for _, s := range change.Retire() {
		*r.retired = append(*r.retired, Retired{ID: s.ID, Machine: s.Machine})
	}
}

// leaving returns the previous machines that a component is removed from. A machine that was
// only renamed does not leave. was holds the previous arguments, the latest first; data is
// deleted only if all of them said so.
func leaving[A any, C interface {
	*A
	component
}](e *Env, now *A, previous ...*A) (map[string]fleet.Leaver, error) {
	all := map[string]fleet.Leaver{}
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
			all[name] = fleet.Leaver{Target: t, Replaced: replaced(C(now), before, name), DeleteData: e.dataGoes(before...)}
		}
	}
	return all, nil
}

// replaced says that another machine takes the place of one that leaves. Where
// machines have no ids, the component itself moves.
func replaced(now component, previous []component, name string) bool {
	r := now.nodeIDs()
	return r == nil || slices.ContainsFunc(previous, func(w component) bool { return r.since(w.nodeIDs()).Kept(name) })
}

// reached says that one of the machines is that host.
func containsHost(ts targets, h remote.Host) bool {
	return slices.ContainsFunc(slices.Collect(maps.Values(ts)), func(t fleet.Target) bool { return sameHost(t.Host, h) })
}

// dataGoes reports whether data is deleted with a component: deleteData was applied before, and
// confirmed.
func (e *Env) dataGoes(cs ...component) bool {
	return !e.KeepData && !slices.ContainsFunc(cs, func(c component) bool { return !c.dataGoes() })
}

func sameHost(a, b remote.Host) bool {
	return a.Address == b.Address && cmp.Or(a.Port, remote.DefaultPort) == cmp.Or(b.Port, remote.DefaultPort)
}
