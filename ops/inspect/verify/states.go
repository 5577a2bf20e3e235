package verify

import (
	"context"
	"time"

	"weir/ops/inspect/verify/observe"
	"weir/provision/inventory"
	"weir/provision/parallel"
	"weir/provision/remote"
	"weir/provision/reply"
)

// sightLimit bounds reaching and asking one machine: longer than SSH's own
// limits (3 s to connect) where it answers at all.
const stateTimeout = 7 * time.Second

// sights looks at all machines at once; a look that began after from will do. The
// result is in the inventory's order.
func (c *checker) states(ctx context.Context, from time.Time) ([]observe.State, error) {
	return c.machines.since(ctx, from, func() []observe.State {
		return parallel.Map(c.cluster.Machines, func(m inventory.Machine) observe.State { return c.state(m.Name) })
	})
}

func (c *checker) state(name string) observe.State {
	ctx, cancel := c.bounded(c.ctx, stateTimeout, "no answer within")
	defer cancel()
	conn, err := c.Machine(ctx, name) // before the clock is asked for
	if err != nil {
		return observe.State{Machine: name, Err: err}
	}
	q := observe.NewProbe(c.cluster, name)
	h := reply.Recorder{Sent: time.Now()}
	_, err = conn.Run(ctx, remote.Script{Step: "look", Text: q.Script(), Root: true, Limit: observe.MaxOutputBytes, Line: func(line string) {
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
