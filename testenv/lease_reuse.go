package testenv

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strconv"
	"time"

	"github.com/containerd/errdefs"
	"github.com/moby/moby/client"

	"weir/provision/remote/timeout"
)

// ErrLeaseEnded is returned for a lease whose container has exited or was removed.
var ErrLeaseEnded = errors.New("its containers have stopped")

// leaseCommand returns the command of a lease's container. It echoes each line of its input, and exits at the end of
// the input or, if idle is not 0, once there was no line for that long.
func leaseCommand(idle time.Duration) []string {
	if idle == 0 {
		return []string{"flock", leaseDir, "cat"}
	}
	seconds := strconv.FormatFloat(idle.Seconds(), 'f', -1, 64)
	return []string{"flock", leaseDir, "bash", "-c", `while read -r -t "$0"; do echo; done`, seconds}
}

// ID identifies the lease on its engine.
func (l *Lease) ID() string { return l.id }

// JoinLease holds an existing lease that has a LeaseSpec.Idle, together with any other holders. The engine must be
// routable. It returns [ErrLeaseEnded] if the lease is no longer running.
func JoinLease(ctx context.Context, id, stack string) (*Lease, error) {
	e, err := open(ctx)
	if err != nil {
		return nil, err
	}
	l := &Lease{Network: networkName(stack), Routable: true, spec: LeaseSpec{Stack: stack}, engine: e, id: id}
	l.held, l.end = context.WithCancel(context.WithoutCancel(ctx))
	ctx, cancel := timeout.Limit(ctx, leaseTimeout)
	defer cancel()
	if err = e.checkLease(ctx, id); err == nil {
		err = l.hold(ctx, func() error { return nil })
	}
	if err != nil {
		l.Leave()
		return nil, err
	}
	return l, nil
}

// CheckLease returns [ErrLeaseEnded] unless a lease is running. It does not renew the lease.
func CheckLease(ctx context.Context, id string) error {
	e, err := open(ctx)
	if err != nil {
		return err
	}
	defer e.close()
	ctx, cancel := timeout.Limit(ctx, engineTimeout)
	defer cancel()
	return e.checkLease(ctx, id)
}

func (e *engine) checkLease(ctx context.Context, id string) error {
	found, err := e.api.ContainerInspect(ctx, id, client.ContainerInspectOptions{})
	if errdefs.IsNotFound(err) {
		return ErrLeaseEnded
	}
	if err != nil {
		return fmt.Errorf("inspect the lease: %w", err)
	}
	if state := found.Container.State; !state.Running || state.Paused {
		return ErrLeaseEnded
	}
	return nil
}

// RemoveLease removes a lease with its machines and its network, even if it is held or ctx is done.
func RemoveLease(ctx context.Context, id string) error {
	ctx = context.WithoutCancel(ctx)
	e, err := open(ctx)
	if err != nil {
		return err
	}
	defer e.close()
	return e.removeLeased(ctx, id)
}

// Leave stops holding the lease. Without a LeaseSpec.Idle, that ends it.
func (l *Lease) Leave() {
	l.end()
	l.engine.close()
}

// DisconnectOthers disconnects the running containers that are not machines from the lease's network.
func (l *Lease) DisconnectOthers(ctx context.Context, machines []string) error {
	ctx, cancel := timeout.Limit(ctx, leaseTimeout)
	defer cancel()
	found, err := l.engine.api.NetworkInspect(ctx, l.Network, client.NetworkInspectOptions{})
	if err != nil {
		return fmt.Errorf("inspect network %s: %w", l.Network, err)
	}
	for id, endpoint := range found.Network.Containers {
		isMachine := func(machine string) bool { return containerName(l.spec.Stack, machine) == endpoint.Name }
		if slices.ContainsFunc(machines, isMachine) {
			continue
		}
		options := client.NetworkDisconnectOptions{Container: id, Force: true}
		if _, err := l.engine.api.NetworkDisconnect(ctx, l.Network, options); err != nil {
			return fmt.Errorf("disconnect container %s: %w", endpoint.Name, err)
		}
	}
	return nil
}
