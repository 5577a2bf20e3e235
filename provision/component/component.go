// Package component defines the facts about a component that every layer shares: its name, resource types,
// services, release and alerts. Each component's package returns a [Descriptor], and package catalog lists
// them.
//
// This package is not part of weir's public API.
package component

import (
	"weir/provision/inventory"
	"weir/provision/release"
)

// Descriptor describes one component.
type Descriptor struct {
	// Name identifies the component in the stack file and in flags, such as "zookeeper". Title is its name in
	// messages, such as "ZooKeeper".
	Name, Title string
	// Resources lists the provider's resource types that belong to the component.
	Resources []Resource
	// Services returns the component's services on a machine, with their units, ports and data directories. It
	// is nil if the component never runs a service.
	Services func(c inventory.Cluster, machine string) []inventory.Service
	// Release returns the lock of the component's software. It is nil if the component has no software, or if
	// the stack file selects it.
	Release func() (release.Lock, error)
	// Alerts lists the alerts that are installed only if the cluster has the component.
	Alerts []Alert
}
