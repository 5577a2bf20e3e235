package lifecycle

import (
	"weir/infra/provider/internal/adapter"
	"weir/provision/fleet"
)

// Targets maps the name of each of a component's machines to its connection settings and desired state.
type Targets = map[string]fleet.Target

// Component is implemented by the arguments of a [Resource], which embed [OnMachines]. Its methods describe the desired
// state of the machines and have no side effects.
type Component interface {
	// DesiredState returns a [problem.Error] if the arguments are invalid.
	DesiredState() (Targets, error)
	// shown returns a pointer to the computed input "machines".
	shown() *map[string]Shown
	// DeletesData reports whether deleting the component also deletes its data.
	DeletesData() bool
	// NodeIDs returns the node IDs assigned to the machines, or nil if the component does not use IDs.
	NodeIDs() *NodeIDs
	// Software returns the release that the component runs, or nil if it does not use one.
	Software() *Software
}

// OnMachines holds the arguments that Check computes. It also provides default methods for a component that has
// no node IDs and no release, and that keeps its data when deleted.
type OnMachines struct {
	// Computed: the desired state of each machine. A refresh replaces it with the observed state.
	Machines map[string]Shown `pulumi:"machines,optional"`
}

//lint:ignore U1000 The types that embed OnMachines need it to implement Component.
func (m *OnMachines) shown() *map[string]Shown { return &m.Machines }

// DeletesData returns false.
func (*OnMachines) DeletesData() bool { return false }

// NodeIDs returns nil.
func (*OnMachines) NodeIDs() *NodeIDs { return nil }

// Software returns nil.
func (*OnMachines) Software() *Software { return nil }

// UnreachableMachines returns the reason for each machine that the last refresh could not reach.
func (m *OnMachines) UnreachableMachines() map[string]string {
	all := map[string]string{}
	for name, shown := range m.Machines {
		if shown.Unreachable != nil {
			all[name] = *shown.Unreachable
		}
	}
	return all
}

// MachinesKey is the input that Check sets to the desired state and Read to the observed state.
const MachinesKey = adapter.MachinesKey
