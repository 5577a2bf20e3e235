package stack

import (
	"context"

	"weir/infra/internal/config"
	"weir/infra/internal/containers"
)

// ForeignError indicates that containers or a network belong to another project.
type ForeignError = containers.ForeignError

// CheckOwner returns a [ForeignError] if the named cluster's containers belong to a project other than the one
// in root. Call it before changing or removing containers: container names are global to the host, but two
// projects can use the same cluster name.
func CheckOwner(ctx context.Context, root, cluster string) error {
	return containers.CheckOwner(ctx, root, cluster)
}

// Claim transfers the named cluster's containers, with their data, to the project in root. It is meant for
// containers whose original project has been lost.
func Claim(ctx context.Context, root, cluster string) error {
	return containers.Claim(ctx, root, cluster)
}

// PrepareImage builds the container image if it is missing, as creating the first machine would. It calls
// report with progress messages.
func PrepareImage(ctx context.Context, report func(string)) error {
	return containers.PrepareImage(ctx, report)
}

// Sweep removes a cluster's containers and network, and returns their names. It finds them by label, because
// the state does not include the leftovers of a killed run.
func Sweep(ctx context.Context, cluster string) ([]string, error) {
	return containers.Sweep(ctx, cluster)
}

// ContainerState returns the state of a container machine: "missing", "stopped", "paused" or "running". If the
// container engine is unreachable, the error suggests a fix.
func ContainerState(ctx context.Context, cluster, machine string) (string, error) {
	return containers.State(ctx, cluster, machine)
}

// StartStopped starts a stopped container machine without waiting for it to boot. It fails if the machine is
// not stopped.
func StartStopped(ctx context.Context, cluster, machine string) error {
	return containers.StartStopped(ctx, cluster, machine)
}

// Faults that can be injected into container machines.
const (
	Kill  = containers.Kill  // kills all processes, like a power failure
	Pause = containers.Pause // freezes all processes and leaves connections open
	Cut   = containers.Cut   // drops all packets to and from the machine
	Heal  = containers.Heal  // clears any of the faults above
)

// Faults returns the names of all faults.
func Faults() []string { return containers.Faults() }

// Fault injects a fault into a container machine, or clears it. The machine's data is preserved.
func Fault(ctx context.Context, cluster, machine, fault string) error {
	return containers.Fault(ctx, cluster, machine, fault)
}

// Engine describes the container engine.
type Engine = containers.Engine

// DescribeEngine describes the networks of the container engine. It fails if the engine is unreachable or cannot run machines.
func DescribeEngine(ctx context.Context) (containers.Engine, error) {
	return containers.DescribeEngine(ctx)
}

// PublishedListener is the port of the external listener that containers publish; see Containers.BasePort.
const PublishedListener = config.PublishedListener

// Lease reserves the name and the network of a temporary cluster for this process, among all users of the engine.
type Lease = containers.Lease

// LeaseSpec describes the cluster that a [Lease] reserves.
type LeaseSpec = containers.LeaseSpec

// ComposeProjects selects the containers that a [Lease] reconnects.
type ComposeProjects = containers.ComposeProjects

// AcquireLease returns a [ForeignError] if the name or the subnet is in use. It builds the image like [PrepareImage].
func AcquireLease(ctx context.Context, s LeaseSpec, report func(string)) (*Lease, error) {
	return containers.AcquireLease(ctx, s, report)
}

// SweepLeases removes the clusters whose lease has ended, and returns their names.
func SweepLeases(ctx context.Context) ([]string, error) { return containers.SweepLeases(ctx) }

// ErrLeaseEnded is returned for a lease that is no longer running.
var ErrLeaseEnded = containers.ErrLeaseEnded

// JoinLease holds a running lease that has an idle limit, together with any other holders.
func JoinLease(ctx context.Context, id, stack string) (*Lease, error) {
	return containers.JoinLease(ctx, id, stack)
}

// CheckLease returns [ErrLeaseEnded] unless a lease is running.
func CheckLease(ctx context.Context, id string) error { return containers.CheckLease(ctx, id) }

// RemoveLease removes a lease with its machines and its network, even if it is held.
func RemoveLease(ctx context.Context, id string) error { return containers.RemoveLease(ctx, id) }
