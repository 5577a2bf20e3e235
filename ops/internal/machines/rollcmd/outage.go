package rollcmd

import (
	"context"
	"errors"
	"fmt"
	"slices"

	"weir/ops/internal/inspect/status"
	"weir/ops/internal/opsconn"
	"weir/provision/fleet"
	"weir/provision/fleet/rollout"
	"weir/provision/inventory"
	"weir/provision/machine"
	"weir/provision/message/hint"
	"weir/provision/remote/parallel"
)

// PlanOutage returns a plan that restarts all nodes with an expired certificate concurrently, if those certificates have left the
// quorum without a leader. No gate can pass then, and brokers that kept running would be fenced by the restored quorum, because
// they cannot fetch its metadata. needed is false in any other situation.
func PlanOutage(ctx context.Context, s *opsconn.Session, brokers *Brokers) (p Plan, needed bool) {
	nodes, _ := status.RaftCertificates(ctx, s) // Prepare reports a machine that cannot be inspected
	nodes = slices.DeleteFunc(nodes, func(n status.RaftCertificate) bool { return !n.Report().Stale() })
	if !preventElection(*s.Cluster.Kafka, nodes) || !s.Quorum(ctx).Leaderless {
		return p, false
	}
	p = Plan{Cluster: s.Cluster.Name, outage: true, brokers: brokers}
	for _, n := range nodes {
		component := Controllers
		if n.Unit == s.Cluster.Kafka.Unit {
			component = Kafka
		}
		p.Parts = append(p.Parts, Part{Component: component, Unit: n.Unit, Order: []rollout.Turn{{Machine: n.Machine}}, guard: brokers})
	}
	return p, true
}

// preventElection reports whether the other voters are too few to elect a leader without these nodes.
func preventElection(k inventory.Kafka, nodes []status.RaftCertificate) bool {
	voters, unit := k.Voters(), k.Unit
	if k.Controllers != nil {
		unit = k.Controllers.Unit
	}
	others := len(voters)
	for _, n := range nodes {
		if _, votes := voters[n.Machine]; votes && n.Unit == unit {
			others--
		}
	}
	return len(nodes) > 0 && others <= len(voters)/2
}

// Machines returns the sorted machines on which the plan restarts something.
func (p Plan) Machines() (all []string) {
	for _, part := range p.Parts {
		all = append(all, part.pending()...)
	}
	slices.Sort(all)
	return slices.Compact(all)
}

// runOutage executes a plan from [PlanOutage], and waits until the cluster is healthy.
func runOutage(ctx context.Context, f *fleet.Fleet, s *opsconn.Session, p Plan, o Options, observers Observers) error {
	hosts, err := hostsOf(s, p.Machines())
	if err != nil {
		return err
	}
	if err := checkMounts(ctx, s, p.Machines()...); err != nil {
		return fmt.Errorf("nothing was restarted: %w", err)
	}
	err = f.Locked(ctx, hosts, func(ctx context.Context) error {
		if !s.Quorum(ctx).Leaderless || ctx.Err() != nil { // the first observation may have fallen into an election
			return hint.Wrap(errors.New("nothing was restarted: the quorum may have a leader again"), "check it with `ops status`")
		}
		if err := p.brokers.ClearLeftovers(ctx, p.Machines()...); err != nil {
			return fmt.Errorf("nothing was restarted: %w", err)
		}
		ctx = context.WithoutCancel(ctx) // an interrupt must not leave a node stopped
		return parallel.Each(p.Parts, func(part Part) error {
			name := part.Order[0].Machine
			if part.Component == Kafka {
				const kill = true // a controlled shutdown would wait for a controller until systemd kills the broker
				if err := machine.StopUnit(ctx, f.Pool.On(hosts[name]), part.Unit, kill); err != nil {
					return err
				}
			}
			step := machine.Step{Phase: machine.Switch, Action: machine.Restart, Kind: "service", Target: part.Unit}
			return f.RunSwitch(ctx, hosts[name], machine.Plan{Machine: name, Steps: []machine.Step{step}}, observers.Step)
		})
	})
	if err != nil {
		return err
	}
	return f.Restart(ctx, hosts, fleet.Restart{Guard: p.Parts[0].guard, Timeout: o.Timeout, Gate: observers.Gate})
}
