package roles

import (
	"context"
	"slices"

	"weir/provision/broker"
	"weir/provision/fleet"
	"weir/provision/kafka"
	"weir/provision/kafka/cluster"
	"weir/provision/machine"
	"weir/provision/parallel"
	"weir/provision/phrase"
	"weir/provision/unit"
)

// stranded returns the machines of the declared dedicated controllers that run, but neither vote nor fetch from the leader.
// A reverted change finds them after they have left the quorum, and their bootstrap controllers are then only each other.
func (c Change) stranded(ctx context.Context, v cluster.View) (machines []string) {
	for _, q := range c.Spec.Controllers {
		existed := slices.ContainsFunc(c.Previous, func(was kafka.Spec) bool {
			return slices.ContainsFunc(was.Controllers, func(before kafka.Controller) bool { return before.ID == q.ID })
		})
		fetches := slices.ContainsFunc(v.Quorum.Observers, func(o broker.QuorumReplica) bool { return o.ID == q.ID && cluster.CaughtUp(o) })
		if !existed || fetches || v.Votes(q.ID) {
			continue
		}
		if is, err := unit.Inspect(ctx, c.Roll.Disks[q.Machine].Machine, kafka.ControllerUnit); err == nil && is.Runs() {
			machines = append(machines, q.Machine)
		}
	}
	return machines
}

// stopStep stops stranded controllers, so that a later step starts them with the current voters' addresses.
func (c Change) stopStep(machines []string) fleet.Step {
	return fleet.Step{
		Text: "stop the controllers on " + phrase.List(machines) + ", which are not voters and do not follow the quorum",
		Do: func(ctx context.Context) error {
			const kill = false
			return parallel.Each(machines, func(name string) error {
				return machine.StopUnit(ctx, c.Roll.Disks[name].Machine, kafka.ControllerUnit, kill)
			})
		},
	}
}
