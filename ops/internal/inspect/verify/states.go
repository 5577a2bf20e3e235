package verify

import (
	"context"
	"time"

	"weir/ops/internal/inspect/status"
	"weir/provision/inventory"
	"weir/provision/remote/parallel"
)

// states probes all machines concurrently and returns their states in inventory order. It reuses a probe that
// started at or after from.
func (c *checker) states(ctx context.Context, from time.Time) ([]status.Machine, error) {
	return c.machines.since(ctx, from, func() []status.Machine {
		return parallel.Map(c.cluster.Machines, func(m inventory.Machine) status.Machine { return c.state(m) })
	})
}

func (c *checker) state(m inventory.Machine) status.Machine {
	requested := time.Now()
	found := status.Probe(c.ctx, c.Session, m, func() {
		c.anyResponded.Store(true)
		c.responders.machine(m.Name)
	})
	if found.Err == nil {
		c.crashes.record(&found, requested, time.Now())
	}
	return found
}
