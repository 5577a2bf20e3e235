package state

import (
	"encoding/json"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"

	"weir/provision/component"
	"weir/provision/component/catalog"
)

// inputs holds the inputs that have the same meaning in all of weir's resources.
type inputs struct {
	Cluster    string `json:"cluster"`
	DeleteData bool   `json:"deleteData"`
	// Machine is empty unless the resource has exactly one machine.
	Machine  string `json:"machine"`
	Machines map[string]struct {
		Users []string `json:"users"`
	} `json:"machines"`
}

// inputs decodes as much of the resource's inputs as possible.
func (r Resource) inputs() (in inputs, err error) {
	if r.Inputs != nil {
		err = json.Unmarshal(r.Inputs, &in)
	}
	return in, err
}

// placed returns the resource's inputs, and its machines other than containers. After an error, both hold as
// much as could be decoded. They are empty for a resource of another provider.
func (r Resource) placed() (inputs, []component.Placement, error) {
	if !strings.HasPrefix(r.Type, "weir:") {
		return inputs{}, nil, nil
	}
	in, err := r.inputs()
	kind, known := catalog.Resource(r.Type)
	switch {
	case !known && in.DeleteData: // a later version wrote the state
		return in, nil, fmt.Errorf("unknown resource type %s", r.Type)
	case kind.Placement == nil || r.Inputs == nil:
		return in, nil, err
	}
	all, placeErr := kind.Placement(r.Inputs)
	all = slices.DeleteFunc(all, func(p component.Placement) bool { return p.Machine == "" || p.Connection.Container })
	return in, all, errors.Join(err, placeErr)
}

// MachinesLosingData returns the machines, excluding containers, whose data a confirmed removal of the stack
// would delete. These are the machines of components with deleteData applied.
func (s State) MachinesLosingData() []string {
	machines := map[string]bool{}
	for _, r := range s.Resources {
		in, placements, err := r.placed()
		if err != nil {
			machines[r.Type+" (unreadable state)"] = true // an unnecessary prompt is better than deleting data silently
		}
		if !in.DeleteData {
			continue
		}
		for _, p := range placements {
			machines[p.Machine] = true
		}
	}
	return slices.Sorted(maps.Keys(machines))
}

// Leftovers returns the items that removing the stack leaves on each machine, excluding containers: data
// directories, and "user NAME" for each system user. deleteData is true if the user confirmed deleting the data
// of components with deleteData applied.
func (s State) Leftovers(deleteData bool) map[string][]string {
	left := map[string][]string{}
	for _, r := range s.Resources {
		in, placements, err := r.placed()
		if err != nil {
			continue
		}
		dataStays := !(deleteData && in.DeleteData)
		for _, p := range placements {
			if dataStays && len(p.DataDirs) > 0 {
				left[p.Machine] = append(left[p.Machine], p.DataDirs...)
			}
			for _, user := range in.Machines[p.Machine].Users {
				left[p.Machine] = append(left[p.Machine], "user "+user)
			}
		}
	}
	for m, what := range left {
		slices.Sort(what)
		left[m] = slices.Compact(what)
	}
	return left
}
