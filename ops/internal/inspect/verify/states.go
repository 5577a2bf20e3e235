package verify

import (
	"context"
	"time"

	"weir/ops/internal/inspect/verify/observe"
	"weir/provision/inventory"
	"weir/provision/parallel"
	"weir/provision/remote"
	"weir/provision/reply"
)

// stateTimeout bounds connecting to and probing one machine. It is longer than SSH's own connect timeout of 3
// s.
const stateTimeout = 7 * time.Second

// states probes all machines concurrently and returns their states in inventory order. It reuses a probe that
// started at or after from.
func (c *checker) states(ctx context.Context, from time.Time) ([]observe.State, error) {
	return c.machines.since(ctx, from, func() []observe.State {
		return parallel.Map(c.cluster.Machines, func(m inventory.Machine) observe.State { return c.state(m.Name) })
	})
}

func (c *checker) state(name string) observe.State {
	ctx, cancel := c.bounded(c.ctx, stateTimeout, "no response within")
	defer cancel()
	conn, err := c.Machine(ctx, name) // connect first, so that the handshake does not distort the clock measurement
	if err != nil {
		return observe.State{Machine: name, Err: err}
	}
	q := observe.NewProbe(c.cluster, name)
	h := reply.Recorder{Sent: time.Now()}
	_, err = conn.Run(ctx, remote.Script{Step: "inspect state", Text: q.Script(), Root: true, Limit: observe.MaxOutputBytes, Line: func(line string) {
		c.anyResponded.Store(true)
		c.responders.machine(name)
		h.Line(line)
	}})
	if err != nil && ctx.Err() != nil {
		err = context.Cause(ctx)
	}
	if err != nil {
		return observe.State{Machine: name, Err: err}
	}
	s, err := observe.Parse(&h, q)
	if err != nil {
		return observe.State{Machine: name, Err: err}
	}
	c.crashes.record(&s, h.Sent, time.Now())
	return s
}
