package testenv

import (
	"context"
	_ "embed"

	"github.com/moby/moby/api/types/container"
	"github.com/testcontainers/testcontainers-go"
)

// labelLease marks a network and its machines with the ID of their lease's container.
const labelLease = "weir.lease"

// generatorsDir is hidden on a temporary machine. Its programs make units for disks, swap and consoles, which a
// container does not have, and delay the boot and each daemon-reload.
const generatorsDir = "/usr/lib/systemd/system-generators"

//go:embed lease_watch.sh
var watchScript string

// leaseOf returns the ID of a stack's lease, or "". It is read from the network, because any process can add a machine.
func (e *engine) leaseOf(ctx context.Context, stack string) (string, error) {
	n, err := e.findNetwork(ctx, networkName(stack))
	if n == nil {
		return "", err
	}
	return n.Labels[labelLease], nil
}

// bindToLease ties a new machine to a lease.
func bindToLease(r *testcontainers.ContainerRequest, id string) {
	configure, configureHost := r.ConfigModifier, r.HostConfigModifier
	r.Labels[labelLease] = id
	r.HostConfigModifier = func(h *container.HostConfig) {
		configureHost(h)
		h.VolumesFrom = []string{id}
		h.Tmpfs[generatorsDir] = "ro"
	}
	r.ConfigModifier = func(c *container.Config) {
		configure(c)
		c.Cmd = append([]string{"/bin/sh", "-c", watchScript, "sh", leaseDir}, c.Cmd...)
	}
}
