package rollcmd

import (
	"cmp"
	"context"
	"slices"
	"strings"

	"weir/ops/internal/opsconn"
	"weir/provision/kafka/procedure/safety"
	"weir/provision/message/hint"
)

// WarnOfDamage adds a warning if [Run] would refuse the plan because of damage.
func (p *Plan) WarnOfDamage(ctx context.Context, s *opsconn.Session) {
	if err := p.decideAhead(ctx, s); err != nil {
		cause, hints := hint.Split(hint.Message(err))
		p.Warnings = append(p.Warnings, "the restart would be refused: "+strings.Join(append([]string{cause}, hints...), "; "))
	}
}

// decideAhead asks for the decision on all of the plan's restarts. It leaves a cluster that does not respond to the gates, which
// wait for it, and decide again before each stop.
func (p Plan) decideAhead(ctx context.Context, s *opsconn.Session) error {
	if z := s.Cluster.ZooKeeper; z != nil {
		if err := Members(s).CheckRestart(ctx, p.stopping(z.Unit)); err != nil {
			return err
		}
	}
	if p.brokers == nil {
		return nil
	}
	c, i := p.brokers.Observed(), p.brokers.Intent()
	c.Nodes, c.Reboots, i.Action, i.Ahead = nil, p.Reboots(), safety.Restart, true
	if p.outage {
		i.Path = safety.Outage
	}
	for _, n := range s.Nodes() {
		stopping := p.stopping(n.Disk.Unit)
		if len(stopping) > 0 && !slices.ContainsFunc(p.Parts, func(part Part) bool { return slices.Contains(part.unreachable, n.Machine) }) { // it is booting
			c.Nodes = append(c.Nodes, n)
		}
		if slices.Contains(stopping, n.Machine) {
			i.Nodes = append(i.Nodes, n.ID)
		}
	}
	if len(i.Nodes) == 0 {
		return nil
	}
	d, _ := c.Decide(ctx, i)
	return cmp.Or(ctx.Err(), d.Err())
}

// stopping returns the machines on which the plan stops a unit.
func (p Plan) stopping(unit string) (machines []string) {
	for _, part := range p.Parts {
		if part.Component == Machines || part.Unit == unit {
			machines = append(machines, part.pending()...)
		}
	}
	return machines
}
