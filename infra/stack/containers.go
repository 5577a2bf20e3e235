package stack

import (
	"context"
	"fmt"
	"path/filepath"

	"weir/testenv"
)

// ForeignError says that containers or a network belong to another project.
type ForeignError = testenv.ForeignError

// CheckOwner returns a [ForeignError] if the containers of a cluster's name belong to another project
// than the one in root. Ask before containers are changed or removed: their names are unique on this
// computer, but not those of clusters.
func CheckOwner(ctx context.Context, root, cluster string) error {
	return containersOf(root, cluster).CheckOwner(ctx)
}

// Claim makes the containers of a cluster's name belong to the project in root, with their data: for those
// whose own project is lost.
func Claim(ctx context.Context, root, cluster string) error {
	return containersOf(root, cluster).Claim(ctx)
}

func containersOf(root, cluster string) testenv.Spec {
	return testenv.Spec{Stack: cluster, Project: root, KeysDir: filepath.Join(root, workDir, cluster)}
}

// PrepareImage builds the image of containers where it is missing, as the first machine does. say is called with what is built.
func PrepareImage(ctx context.Context, report func(string)) error {
	_, err := testenv.EnsureImage(ctx, report)
	return err
}

// Sweep removes the containers and the network that were made for a cluster, and returns their
// names. It finds them by their labels, as the state does not have what a killed run left.
func Sweep(ctx context.Context, cluster string) ([]string, error) {
	return testenv.Sweep(ctx, cluster)
}

// ContainerState returns the state of a container machine: "missing", "stopped", "paused" or
// "running". The error says that no container engine answers, and what to do.
func ContainerState(ctx context.Context, cluster, machine string) (string, error) {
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

// StartStopped starts a container machine that has stopped, and does not wait for it to boot. It
// fails while the machine runs.
func StartStopped(ctx context.Context, cluster, machine string) error {
	state, err := ContainerState(ctx, cluster, machine)
	if err == nil && state != "stopped" {
		err = fmt.Errorf("machine %s: its container has not stopped: it is %s", machine, state)
	}
	if err != nil {
		return err
	}
	return testenv.Machine{Stack: cluster, Name: machine}.Start(ctx)
}

// Faults of container machines, and what ends them.
const (
	Kill  = "kill"  // all processes end at once, as without power
	Pause = "pause" // all processes stand still, and connections stay open
	Cut   = "cut"   // no packet reaches the machine or leaves it
	Heal  = "heal"  // ends all of these
)

// Faults lists them.
func Faults() []string { return []string{Kill, Pause, Cut, Heal} }

// Fault breaks a machine that is a container, or heals it. Its data stays.
func Fault(ctx context.Context, cluster, machine, fault string) error {
	status, err := testenv.Inspect(ctx, cluster, machine)
	if err != nil {
		return err
	}
	if !status.Exists {
		return fmt.Errorf("machine %s is no container of cluster %s: faults are for containers alone", machine, cluster)
	}
	m := testenv.Machine{Stack: cluster, Name: machine, Address: status.Address}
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
	return fmt.Errorf("there is no fault %q, only %v", fault, Faults())
}

func heal(ctx context.Context, m testenv.Machine, status testenv.Status) error {
	switch {
	case status.Paused:
		if err := m.Unpause(ctx); err != nil {
			return err
		}
	case !status.Running:
		return m.Start(ctx) // which also ends a cut
	}
	return m.Heal(ctx)
}
