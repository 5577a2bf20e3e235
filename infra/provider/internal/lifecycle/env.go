// Package lifecycle implements Pulumi's operations for any resource that installs a component on machines. A resource
// supplies its arguments as a [Component], and its own checks as the hooks of a [Resource].
//
// The exported types with pulumi tags are part of the provider's schema, and their comments are its descriptions.
//
// Each machine's desired state is computed as an input, and Read stores the observed state in the same property, so that
// previews and refreshes show files. While a value is unknown, the old one is kept, because an empty one would appear as the
// deletion of every file.
package lifecycle

import (
	"weir/provision/fleet"
	"weir/provision/machine"
	"weir/provision/release"
)

// Env holds the operations' dependencies on the provider.
type Env struct {
	Fleet *fleet.Fleet
	Store *release.Store
	// Project is the project directory, which holds the lock files of releases that are not built into weir.
	Project string
	// KeepData preserves data even if deleteData was applied.
	KeepData bool
	// SkipUnreachable skips unreachable machines with a warning during a removal, instead of failing.
	SkipUnreachable bool
	// ConfirmedReplacements lists the machines that may be replaced in place without any check.
	ConfirmedReplacements []string
	// Abandoned lists the machines that a removal under the Pulumi CLI may skip if they are unreachable.
	Abandoned []string
	// ContainerPlan returns this preview's plan for the container with an address.
	ContainerPlan func(address string) ContainerPlan
	// OnDrift, if set, receives the differences that a refresh finds on a machine. It is called concurrently.
	OnDrift func(machineName string, differences []machine.Difference)
}

// ContainerPlan is the action that a preview plans for a container. The zero value means no change.
type ContainerPlan int

// The actions.
const (
	PlanCreate ContainerPlan = iota + 1
	PlanStart
)
