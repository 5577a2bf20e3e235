package lifecycle

import (
	"maps"
	"path"
	"slices"

	"weir/provision/fleet/departure"
	"weir/provision/machine"
	"weir/provision/problem"
)

// checkImmutable rejects two changes that inspecting the machines would not detect. The first is a container
// that is no longer declared as one, which would be removed with all its data. The second is an immutable
// setting that changes together with the location of its file, because the file with the old value would not be
// inspected.
func checkImmutable(has Targets, was Component) problem.List {
	had, _ := was.DesiredState()
	var problems problem.List
	for _, name := range slices.Sorted(maps.Keys(has)) {
		old, stays := had[name]
		if !stays {
			continue
		}
		if before, now := old.State.Cluster, has[name].State.Cluster; before != now && departure.SameAddress(old.Host, has[name].Host) && old.Host.InstanceID == has[name].Host.InstanceID {
			problems.Add("cluster", "cannot be changed from %[1]s to %[2]s, because the machines record it; set the cluster's name to %[1]s (docs/pulumi-cluster.md#rename-or-move-the-cluster)", before, now)
			break
		}
		if wasContainer := old.Host.Container; wasContainer != has[name].Host.Container {
			problems.Add("connection.container", "cannot be changed for machine %[2]s (was %[1]t); revert the change, or declare the new machine under a different name", wasContainer, name)
		}
		if key := changedWhileMoved(has[name].State, old.State); key != "" {
			problems.Add("configDir", "cannot be changed together with %s; apply the two changes in separate runs", key)
			break
		}
	}
	return problems
}

// changedWhileMoved returns the key of an immutable setting that changes together with the location of its
// file, or "".
func changedWhileMoved(now, was machine.State) string {
	observed := machine.Observed{
		Manifests: map[string]machine.Manifest{now.Component: {}}, Files: map[string]machine.ObservedFile{},
		Services: map[string]machine.ObservedService{},
	}
	for _, v := range now.Services {
		observed.Services[v.Unit] = machine.ObservedService{Active: "active", Sub: "running"}
	}
	for _, f := range now.Files {
		for _, old := range was.Files {
			if old.Path != f.Path && path.Base(old.Path) == path.Base(f.Path) {
				observed.Files[f.Path] = machine.ObservedFile{Known: true, Content: old.Content}
			}
		}
	}
	for _, m := range machine.Moves(now, observed) {
		return m.Key
	}
	return ""
}
