package testenv

import (
	"context"
	_ "embed"

	"github.com/moby/moby/api/types/container"
	"github.com/testcontainers/testcontainers-go"
)

const (
	// labelLease marks a network and its machines with the ID of their lease's container.
	labelLease = "weir.lease"
	// labelOutlives holds LeaseSpec.Outlives on the network.
	labelOutlives = "weir.lease.outlives"
)

//go:embed lease_watch.sh
var watchScript string

// leaseTerms is the part of a lease that applies to new machines. It is read from the stack's network, because any process can
// add a machine. The zero value means that the stack has no lease.
type leaseTerms struct {
	id       string
	outlives bool
}

func (e *engine) leaseOf(ctx context.Context, stack string) (leaseTerms, error) {
	n, err := e.findNetwork(ctx, networkName(stack))
	if n == nil {
		return leaseTerms{}, err
	}
	return leaseTerms{n.Labels[labelLease], n.Labels[labelOutlives] == "true"}, nil
}

// bind ties a new machine to the lease.
func (t leaseTerms) bind(r *testcontainers.ContainerRequest) {
	configure, configureHost := r.ConfigModifier, r.HostConfigModifier
	r.Labels[labelLease] = t.id
	r.HostConfigModifier = func(h *container.HostConfig) {
		configureHost(h)
		h.VolumesFrom = []string{t.id}
	}
	r.ConfigModifier = func(c *container.Config) {
		if configure(c); !t.outlives {
			c.Cmd = append([]string{"/bin/sh", "-c", watchScript, "sh", leaseDir}, c.Cmd...)
		}
	}
}
