// Package component defines the facts about a component that every layer shares: its name, resource types,
// services, release and alerts. Each component's package returns a [Descriptor], and package catalog lists
// them.
//
// This package is not part of weir's public API.
//
// # Adding a component
//
// A component has a descriptor in each of provision, infra and ops, and tests fail if their lists disagree. Follow these steps
// in order, and use HDFS as the example:
//
//  1. Add a type, and a field of Cluster, to provision/inventory/inventory.go.
//  2. Create provision/NAME, with a Spec, a Validate function that reports every problem, a pure States function with golden
//     files, and a Descriptor function. List the descriptor in provision/component/catalog.
//  3. Define the resource as a lifecycle.Resource in infra/provider/NAME.go, with a descriptor, and list it in resources.go. Run `make generate`,
//     which the following steps depend on.
//  4. Add the section of the stack file to infra/stack/config/config.go.
//     Run `make generate` again, which adds the section to weir:index:Cluster.
//  5. Implement component.Server in infra/stack/component/NAME. Name its resources with Declaration.Name, and give them
//     Declaration.Options. List the server in infra/stack/catalog.
//  6. Create ops/internal/components/NAME, with a Descriptor function for the check, the rolling restart and the other parts
//     that apply, and a Status type with its Query. List the descriptor in ops/internal/components. Put any commands in
//     the subpackage NAMEcmd, and list them in ops/internal/root/groups.go.
//  7. Add the status field and its section to ops/internal/inspect/status/components.go. In
//     ops/internal/inspect/verify/run_test.go, add the check's name, and add the component to the unreachable cluster.
//  8. Regenerate the golden files and docs/reference.
//
// Some components need more:
//
//   - If restarts must be ordered, implement fleet.Guard. Write Order, CanStop, CheckRejoined, Joined, Healthy and Conditions,
//     and embed fleet.Defaults for the rest. These methods only read; list anything that changes the cluster in Actions.
//   - If it has its own software, add a go:generate line as in provision/hdfs/release.go, which writes the lock file.
//   - If it has alerts, put them in its descriptor, and implement component.Watched in infra. List them in
//     provision/monitoring/alerts.go, each with a runbook in docs/runbooks.md and a cause in promtool_test.go.
//   - For the alerts' metrics, write a Source function in jobs/internal/exporter/NAME, and list it in sources.go. A component
//     can instead write its metrics for the node exporter, as provision/connect does. Its Probe then has no address.
//   - If it has commands, set Commands in its ops descriptor, and list its JSON documents in ops/json_reference_test.go.
//   - If it has secrets with their own prefix, as in connect.NAME, implement component.SecretHolder in infra.
//
// A component that is one of weir's own programs needs no resource and no exporter source. Implement jobs.Owner in infra, as
// the backups do.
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
