// Package departure determines which machines a component leaves when its declaration changes, and whether the cluster
// can do without them.
//
// A machine is removed, replaced by a machine with another name and address, or replaced in place by a new virtual
// machine that keeps its name or address. [Between] lists all three, and every refusal starts from that list.
// [fleet.Fleet.Apply] uninstalls the first two. It addresses machines by name, so [Uninstaller] deals with the third
// beforehand, and with machines that were unreachable when they were removed.
//
// This package is not part of weir's public API.
package departure

import (
	"maps"
	"slices"

	"weir/provision/fleet"
	"weir/provision/remote"
)

// Declaration is one version of a component's machines.
type Declaration struct {
	// Targets is keyed by machine. Of the desired declaration, only the hosts are used.
	Targets map[string]fleet.Target
	// IDs maps machines to node IDs. It is nil for a component that simply moves to other machines, all of whose
	// departing machines count as replaced.
	IDs map[string]int
}

// Departure is a machine that a component leaves.
type Departure struct {
	Machine string
	fleet.DepartingMachine
	// InPlace is true if a new virtual machine has this one's name or address. Replaced is then true as well.
	InPlace bool
	// Confirmed is true if the user has waived the checks for replacing the machine in place.
	Confirmed bool
	// Declared is the index of the previous declaration that describes the machine. If it is not 0, an unfinished update has
	// already begun to leave the machine.
	Declared int

	// successor is the machine that takes over this one's node ID, name or address, or "".
	successor string
	// overwritten is true if a later declaration has a machine at this one's address, so that it cannot be reached.
	overwritten bool
}

// List holds the departures of one change, from the newest declaration to the oldest, and then by name.
type List []Departure

// Options holds the user's decisions about departing machines.
type Options struct {
	// DeleteData deletes the data of the machines that are not replaced in place.
	DeleteData bool
	// Confirmed lists the machines that may be replaced in place without any check.
	Confirmed []string
}

// Between returns the machines that a change leaves. previous is ordered newest first. A machine that only has a new
// name, or only a new address, stays.
func Between(now Declaration, previous []Declaration, o Options) (all List) {
	var seen []remote.Host
	former := map[string]fleet.Target{}
	for i, was := range previous {
		for _, name := range slices.Sorted(maps.Keys(was.Targets)) {
			t := was.Targets[name]
			d := Departure{Machine: name, DepartingMachine: fleet.DepartingMachine{Target: t}, Declared: i}
			d.overwritten = slices.ContainsFunc(seen, func(h remote.Host) bool { return SameAddress(h, t.Host) })
			seen = append(seen, t.Host)
			latest := addFormer(former, name, t)
			switch d.successor = now.inPlaceOf(name, t.Host); {
			case d.successor != "" && newInstance(t.Host, now.Targets[d.successor].Host):
				d.InPlace, d.Replaced = true, true
				d.Confirmed = slices.Contains(o.Confirmed, name) || slices.Contains(o.Confirmed, d.successor)
			case d.successor == "" && latest:
				d.successor = now.inheritsID(name, previous)
				d.Replaced, d.DeleteData = now.IDs == nil || d.successor != "", o.DeleteData
			default:
				continue
			}
			all = append(all, d)
		}
	}
	return all
}

// Union returns every machine of some declarations, which are ordered newest first. A renamed machine appears under its
// new name.
func Union(declarations []Declaration) map[string]fleet.Target {
	all := map[string]fleet.Target{}
	for _, d := range declarations {
		for _, name := range slices.Sorted(maps.Keys(d.Targets)) {
			addFormer(all, name, d.Targets[name])
		}
	}
	return all
}

// addFormer adds a machine to all, unless a newer one has its name or address.
func addFormer(all map[string]fleet.Target, name string, t fleet.Target) (added bool) {
	if _, known := all[name]; known || ContainsHost(all, t.Host) {
		return false
	}
	all[name] = t
	return true
}

// inPlaceOf returns the machine that has a former machine's name, or else its address, or "".
func (d Declaration) inPlaceOf(name string, h remote.Host) string {
	if _, stays := d.Targets[name]; stays {
		return name
	}
	for _, other := range slices.Sorted(maps.Keys(d.Targets)) {
		if SameAddress(d.Targets[other].Host, h) {
			return other
		}
	}
	return ""
}

// inheritsID returns the machine that has a node ID that the named one had, or "".
func (d Declaration) inheritsID(name string, previous []Declaration) string {
	for _, was := range previous {
		id, had := was.IDs[name]
		for machine, other := range d.IDs {
			if had && other == id {
				return machine
			}
		}
	}
	return ""
}

// Leaving returns the machines that [fleet.Fleet.Apply] uninstalls, which are those that are not replaced in place.
func (l List) Leaving() map[string]fleet.DepartingMachine {
	all := map[string]fleet.DepartingMachine{}
	for _, d := range l {
		if !d.InPlace {
			all[d.Machine] = d.DepartingMachine
		}
	}
	return all
}
