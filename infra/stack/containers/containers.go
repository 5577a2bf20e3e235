// Package containers controls the container machines of a cluster outside of a Pulumi run: ownership, cleanup
// and fault injection.
package containers

import (
	"context"
	"fmt"
	"path/filepath"
	"slices"

	"weir/infra/stack/config"
	"weir/provision/message/hint"
	"weir/testenv"
)

// ForeignError indicates that containers or a network belong to another project.
type ForeignError = testenv.ForeignError

// CheckOwner returns a [ForeignError] if the named cluster's containers belong to a project other than the one
// in root. Call it before changing or removing containers: container names are global to the host, but two
// projects can use the same cluster name.
func CheckOwner(ctx context.Context, root, cluster string) error {
	return containersOf(root, cluster).CheckOwner(ctx)
}

// Claim transfers the named cluster's containers, with their data, to the project in root. It is meant for
// containers whose original project has been lost.
func Claim(ctx context.Context, root, cluster string) error {
	return containersOf(root, cluster).Claim(ctx)
}

func containersOf(root, cluster string) testenv.Spec {
	return testenv.Spec{Stack: cluster, Project: root, KeysDir: filepath.Join(root, config.WorkDir, cluster)}
}

// PrepareImage builds the container image if it is missing, as creating the first machine would. It calls
// report with progress messages.
func PrepareImage(ctx context.Context, report func(string)) error {
	_, err := testenv.EnsureImage(ctx, report)
	return err
}

// Sweep removes a cluster's containers and network, and returns their names. It finds them by label, because
// the state does not include the leftovers of a killed run.
func Sweep(ctx context.Context, cluster string) ([]string, error) {
	return testenv.Sweep(ctx, cluster)
}

// State returns the state of a container machine: "missing", "stopped", "paused" or "running". If the
// container engine is unreachable, the error suggests a fix.
func State(ctx context.Context, cluster, machine string) (string, error) {
	s, err := testenv.Inspect(ctx, cluster, machine)
	switch {
	case err != nil:
		return "", err
	case !s.Exists:
		return "missing", nil
	case s.Paused:
		return "paused", nil
	case !s.Running:
		return "stopped", nil
	}
	return "running", nil
}

// StartStopped starts a stopped container machine without waiting for it to boot. It fails if the machine is
// not stopped.
func StartStopped(ctx context.Context, cluster, machine string) error {
	state, err := State(ctx, cluster, machine)
	if err == nil && state != "stopped" {
		err = fmt.Errorf("machine %s: expected a stopped container, but it is %s", machine, state)
	}
	if err != nil {
		return err
	}
	return testenv.Machine{Stack: cluster, Name: machine}.Start(ctx)
}

// Faults that can be injected into container machines.
const (
	Kill  = "kill"  // kills all processes, like a power failure
	Pause = "pause" // freezes all processes and leaves connections open
	Cut   = "cut"   // drops all packets to and from the machine
	Heal  = "heal"  // clears any of the faults above
)

// Faults returns the names of all faults.
func Faults() []string { return []string{Kill, Pause, Cut, Heal} }

// Fault injects a fault into a container machine, or clears it. The machine's data is preserved.
func Fault(ctx context.Context, cluster, machine, fault string) error {
	status, err := testenv.Inspect(ctx, cluster, machine)
	if err != nil {
		return err
	}
	if !status.Exists {
		return fmt.Errorf("machine %s is not a container in cluster %s: faults can only be injected into containers", machine, cluster)
	}
	m := testenv.Machine{Stack: cluster, Name: machine, Address: status.Address}
	if !status.Running && slices.Contains([]string{Kill, Pause, Cut}, fault) || status.Paused && (fault == Pause || fault == Cut) {
		return hint.Wrap(fmt.Errorf("cannot %s machine %s, because it is already stopped or paused", fault, machine), "first run `ops fault heal %s`", machine)
	}
	switch fault {
	case Kill:
		return m.Kill(ctx)
	case Pause:
		return m.Pause(ctx)
	case Cut:
		return m.Cut(ctx)
	case Heal:
		return heal(ctx, m, status)
	}
	return fmt.Errorf("unknown fault %q: must be one of %v", fault, Faults())
}

func heal(ctx context.Context, m testenv.Machine, status testenv.Status) error {
	switch {
	case status.Paused:
		if err := m.Unpause(ctx); err != nil {
			return err
		}
	case !status.Running:
		return m.Start(ctx) // starting also clears a network partition
	}
	return m.Heal(ctx)
}

// Engine describes the networks of the container engine.
type Engine = testenv.Engine

// DescribeEngine returns an error if the engine is unreachable or cannot run machines.
func DescribeEngine(ctx context.Context) (Engine, error) { return testenv.DescribeEngine(ctx) }

// Lease reserves the name and the network of a temporary cluster for this process, among all users of the engine.
type Lease = testenv.Lease

// LeaseSpec describes the cluster that a [Lease] reserves.
type LeaseSpec = testenv.LeaseSpec

// ComposeProjects selects the containers that a lease reconnects.
type ComposeProjects = testenv.ComposeProjects

// AcquireLease returns a [ForeignError] if the name or the subnet is in use. It builds the image like [PrepareImage].
func AcquireLease(ctx context.Context, s LeaseSpec, report func(string)) (*Lease, error) {
	return testenv.AcquireLease(ctx, s, report)
}

// SweepLeases removes the clusters whose lease has ended, and returns their names.
func SweepLeases(ctx context.Context) ([]string, error) { return testenv.SweepLeases(ctx) }

// ErrLeaseEnded is returned for a lease that is no longer running.
var ErrLeaseEnded = testenv.ErrLeaseEnded

// JoinLease holds a running lease that has an idle limit, together with any other holders.
func JoinLease(ctx context.Context, id, stack string) (*Lease, error) {
	return testenv.JoinLease(ctx, id, stack)
}

// CheckLease returns [ErrLeaseEnded] unless a lease is running.
func CheckLease(ctx context.Context, id string) error { return testenv.CheckLease(ctx, id) }

// RemoveLease removes a lease with its machines and its network, even if it is held.
func RemoveLease(ctx context.Context, id string) error { return testenv.RemoveLease(ctx, id) }
