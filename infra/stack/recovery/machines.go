package recovery

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
	"strings"

	"weir/infra/stack/config"
	"weir/infra/stack/survey"
	"weir/provision/host"
	"weir/provision/machine"
)

// nameMachines determines the name of the cluster and of each machine.
func nameMachines(r *survey.Survey, all []survey.Remains) {
	clusters := map[string][]string{}
	for _, m := range all {
		name, cluster := identify(r, m)
		switch other, known := r.Remains[name]; {
		case cluster == "":
			continue
		case known:
			r.Add(m.Address, "is the same machine (%s) as %s; specify each machine only once", name, other.Address)
			continue
		}
		clusters[cluster] = append(clusters[cluster], name)
		r.Names, r.Remains[name], r.Found.Reached[name] = append(r.Names, name), m, m.Address
		r.Found.Config.Name = cluster
	}
	if len(clusters) > 1 {
		var parts []string
		for _, cluster := range slices.Sorted(maps.Keys(clusters)) {
			parts = append(parts, fmt.Sprintf("%s in cluster %q", strings.Join(clusters[cluster], ", "), cluster))
		}
		r.Add("", "the machines belong to different clusters: %s; specify the machines of one cluster only", strings.Join(parts, "; "))
	}
	for _, m := range r.Lost {
		if _, known := r.Remains[m.Name]; known {
			r.Add(m.Name, "was passed to --lost but is reachable at %s; pass it to either --machine or --lost", r.Remains[m.Name].Address)
		}
	}
}

// identify returns the machine and cluster names from a machine's manifests. If the manifests disagree, the
// host manifest wins, because an interrupted rename updates it first.
func identify(r *survey.Survey, m survey.Remains) (name, cluster string) {
	at := cmp.Or(m.Name, m.Address)
	for _, component := range slices.Sorted(maps.Keys(m.Damaged)) {
		r.Add(at, "manifest %s is corrupt (%s); restore the file, or write the stack file manually and regenerate the manifest with `ops up`",
			machine.ManifestPath(component), m.Damaged[component].Reason)
	}
	for _, component := range append(slices.Sorted(maps.Keys(m.Manifests)), host.Component) {
		if manifest, ok := m.Manifests[component]; ok {
			name, cluster = cmp.Or(manifest.Machine, name), manifest.Cluster
		}
	}
	switch {
	case len(m.Damaged) > 0:
		return "", ""
	case cluster == "":
		r.Add(at, "no weir manifests found in %s; check that this is the right machine", machine.ManifestDir)
	case name == "" && m.Name == "":
		r.Add(at, "the machine name is not recorded in its manifests; specify it with --machine NAME=%s", m.Address)
		return "", ""
	case name != "" && m.Name != "" && name != m.Name:
		r.Add(at, "the machine's manifests record its name as %s; use that name or omit the name", name)
	}
	return cmp.Or(name, m.Name), cluster
}

// order restores the machines' order in the lost stack file, as far as the servers' config files reveal it. The
// remaining machines follow in the order given by the user.
func order(r *survey.Survey) {
	byAddress := map[string]string{}
	for name, address := range r.Addresses {
		byAddress[address] = name
	}
	var names []string
	for _, address := range mergeOrders(slices.Concat(r.Members, r.Orders)...) {
		if name := byAddress[address]; name != "" {
			names = append(names, name)
		}
	}
	for _, name := range r.Names {
		if !slices.Contains(names, name) {
			names = append(names, name)
		}
	}
	for _, name := range names {
		m := config.Machine{Name: name, Address: cmp.Or(r.Addresses[name], r.Found.Reached[name]), Rack: r.Racks[name]}
		m.Architecture = r.Remains[name].Facts.Architecture // empty for a lost machine
		r.Found.Config.Machines = append(r.Found.Config.Machines, m)
	}
}

// mergeOrders merges the lists into one order that is consistent with each of them, if possible.
func mergeOrders(lists ...[]string) []string {
	var all []string
	for {
		lists = slices.DeleteFunc(slices.Clone(lists), func(l []string) bool { return len(l) == 0 })
		if len(lists) == 0 {
			return all
		}
		next := lists[0][0]
		for _, l := range lists {
			if !slices.ContainsFunc(lists, func(other []string) bool { return slices.Index(other, l[0]) > 0 }) {
				next = l[0]
				break
			}
		}
		all = append(all, next)
		for i, l := range lists {
			lists[i] = slices.DeleteFunc(slices.Clone(l), func(s string) bool { return s == next })
		}
	}
}
