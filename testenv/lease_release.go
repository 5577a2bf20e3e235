package testenv

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	"github.com/containerd/errdefs"
	"github.com/moby/moby/api/types/container"
	"github.com/moby/moby/client"

	"weir/provision/remote/timeout"
)

const (
	// releaseTimeout bounds the removal of a leased stack, which takes a few seconds.
	releaseTimeout = 2 * time.Minute
	// maxUnstartedAge is the age at which a lease that never started counts as abandoned. It far exceeds leaseTimeout.
	maxUnstartedAge = 10 * time.Minute
)

// Release removes the machines, the network and the lease, even if ctx is done. Other containers are only disconnected.
func (l *Lease) Release(ctx context.Context) error {
	defer l.Leave()
	if l.id == "" {
		return nil
	}
	return l.engine.removeLeased(context.WithoutCancel(ctx), l.id)
}

// SweepLeases removes the stacks whose lease has ended, whoever held it, and returns their sorted names.
func SweepLeases(ctx context.Context) (removed []string, err error) {
	e, err := open(ctx)
	if err != nil {
		return nil, err
	}
	defer e.close()
	ended, err := e.endedLeases(ctx)
	for id, stack := range ended {
		if removeErr := e.removeLeased(ctx, id); removeErr != nil {
			err = errors.Join(err, removeErr)
		} else if stack != "" {
			removed = append(removed, stack)
		}
	}
	slices.Sort(removed)
	return removed, err
}

// endedLeases maps the IDs of ended leases to their stacks, or to "" if only the lease's container remains. It lists the leases
// last, so that it cannot miss the lease of a new stack.
func (e *engine) endedLeases(ctx context.Context) (map[string]string, error) {
	ctx, cancel := timeout.Limit(ctx, engineTimeout)
	defer cancel()
	networks, networksErr := e.api.NetworkList(ctx, client.NetworkListOptions{Filters: client.Filters{}.Add("label", labelLease)})
	machines, machinesErr := e.containers(ctx, labelLease)
	leases, err := e.containers(ctx, labelLeaseOf)
	if err = errors.Join(networksErr, machinesErr, err); err != nil {
		return nil, err
	}
	ended := map[string]string{}
	for _, n := range networks.Items {
		ended[n.Labels[labelLease]] = n.Labels[labelStack]
	}
	for _, m := range slices.DeleteFunc(machines, inheritsLabels) {
		ended[m.Labels[labelLease]] = m.Labels[labelStack]
	}
	now, _ := time.Parse(time.RFC3339Nano, e.info.SystemTime) // without the engine's time, no lease is too old
	for _, c := range leases {
		if isHeld(c, now) {
			delete(ended, c.ID)
		} else if _, known := ended[c.ID]; !known {
			ended[c.ID] = ""
		}
	}
	return ended, nil
}

// inheritsLabels reports whether a container only has a machine's labels because its image was committed from one.
func inheritsLabels(c container.Summary) bool {
	return !slices.Contains(c.Names, "/"+containerName(c.Labels[labelStack], c.Labels[labelMachine]))
}

func isHeld(lease container.Summary, now time.Time) bool {
	switch lease.State {
	case container.StateCreated:
		return now.Sub(time.Unix(lease.Created, 0)) < maxUnstartedAge
	case container.StateRunning, container.StatePaused:
		return true
	}
	return false
}

// removeLeased selects everything by the lease's ID, because another run may already have reused the names.
func (e *engine) removeLeased(ctx context.Context, id string) error {
	ctx, cancel := timeout.Limit(ctx, releaseTimeout)
	defer cancel()
	machines, err := e.containers(ctx, labelLease+"="+id)
	if err != nil {
		return err
	}
	if _, err := e.removeAll(ctx, slices.DeleteFunc(machines, inheritsLabels)); err != nil {
		return err
	}
	networks, err := e.api.NetworkList(ctx, client.NetworkListOptions{Filters: client.Filters{}.Add("label", labelLease+"="+id)})
	for _, n := range networks.Items {
		if removeErr := e.disconnectAndRemove(ctx, n.ID); removeErr != nil && !errdefs.IsNotFound(removeErr) {
			err = fmt.Errorf("remove network %s: %w", n.Name, removeErr)
		}
	}
	return errors.Join(err, e.removeContainer(ctx, id))
}

func (e *engine) disconnectAndRemove(ctx context.Context, networkID string) error {
	found, err := e.api.NetworkInspect(ctx, networkID, client.NetworkInspectOptions{})
	if err != nil {
		return err
	}
	for id := range found.Network.Containers { // the removal reports a container that remains connected
		_, _ = e.api.NetworkDisconnect(ctx, networkID, client.NetworkDisconnectOptions{Container: id, Force: true})
	}
	_, err = e.api.NetworkRemove(ctx, networkID, client.NetworkRemoveOptions{})
	return err
}
