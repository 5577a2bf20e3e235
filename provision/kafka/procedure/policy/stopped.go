package policy

import (
	"context"
	"fmt"
	"maps"
	"slices"

	"weir/provision/fleet/progress"
	"weir/provision/fleet/rollout"
	"weir/provision/kafka"
	"weir/provision/kafka/client/adminpool"
	"weir/provision/kafka/procedure/internal/roles"
	"weir/provision/kafka/procedure/recovery"
	"weir/provision/kafka/procedure/remedy"
	"weir/provision/kafka/procedure/restartgate"
	"weir/provision/machine"
	"weir/provision/message/phrase"
	"weir/provision/remote"
	"weir/provision/remote/parallel"
	"weir/provision/remote/timeout"
)

// Startup starts a stopped cluster with the settings that it has, because a change of its roles or machines is planned
// from the running quorum.
type Startup struct {
	change Change
	roll   restartgate.Roll
	// choose selects a listener that the running brokers have. It can be nil.
	choose func(context.Context)
	nodes  []recovery.Node
}

// startup returns nil unless the change needs the quorum, and starting the stopped nodes may restore it.
func (c Change) startup(ctx context.Context, roll restartgate.Roll, choose func(context.Context)) *Startup {
	previous := c.previousSpecs()
	if !c.hadOtherVoters(c.Spec) && len(c.Departures) == 0 || slices.ContainsFunc(append(previous, c.Spec), func(s kafka.Spec) bool { return !usesOnlyKRaft(s) }) {
		return nil
	}
	if len(previous) == 0 || hasLeader(ctx, roll) == nil {
		return nil
	}
	if len(c.Departures) == 0 && !(roles.Change{Spec: c.Spec, Previous: previous, Roll: roll}).Differs(ctx, nil) {
		return nil
	}
	removed := func(int32) bool { return false } // the departing nodes start too
	if nodes := c.stopped(ctx); len(nodes) > 0 && c.nodes().CheckVoters(ctx, removed) == nil {
		return &Startup{c, roll, choose, nodes}
	}
	return nil
}

func (c Change) stopped(ctx context.Context) []recovery.Node {
	return c.nodes().Stopped(ctx, slices.Collect(maps.Keys(c.Departures.Leaving())))
}

// hasLeader returns an error if no broker reports an active controller within a few seconds.
func hasLeader(ctx context.Context, roll restartgate.Roll) error {
	ctx, cancel := adminpool.LimitDescribe(ctx)
	defer cancel()
	_, err := roll.Admin.View(ctx)
	return err
}

// String returns the note that a preview shows instead of the plan.
func (s *Startup) String() string {
	return fmt.Sprintf("this change is planned from the running quorum, so the stopped nodes on %s first start with their current settings; the checks and steps follow from there",
		phrase.List(slices.Sorted(maps.Keys(s.hosts()))))
}

func (s *Startup) hosts() map[string]remote.Host {
	all := map[string]remote.Host{}
	for _, n := range s.nodes {
		for _, d := range s.change.Previous {
			if h, declared := d.Hosts[n.Machine]; declared {
				all[n.Machine] = h
			}
		}
	}
	return all
}

// Run starts the nodes, and waits until the quorum has a leader and their brokers have registered.
func (s *Startup) Run(ctx context.Context) error {
	return s.change.Clients.Fleet.Locked(ctx, s.hosts(), func(ctx context.Context) error {
		nodes := s.change.stopped(ctx) // a recovery may have run before the machines were locked
		if err := s.roll.ClearLeftovers(ctx, slices.Sorted(maps.Keys(s.hosts()))...); err != nil {
			return err
		}
		if err := parallel.Each(nodes, func(n recovery.Node) error { return s.start(ctx, n) }); err != nil {
			return err
		}
		err := rollout.Await(ctx, timeout.Scaled(ctx, progress.StallTimeout), func(ctx context.Context) error { return s.checkServing(ctx, nodes) }, nil)
		if err != nil {
			return remedy.For(remedy.StartNodes).Wrap(fmt.Errorf("waiting for the nodes that were stopped: %w", err))
		}
		return nil
	})
}

func (s *Startup) start(ctx context.Context, n recovery.Node) error {
	started, err := n.Start(ctx)
	if started {
		s.change.OnEvent(machine.Event{Machine: n.Machine, Step: machine.Step{
			Phase: machine.Switch, Action: machine.Start, Kind: "service", Target: n.Unit(), Detail: "with its current settings",
		}})
	}
	return err
}

// checkServing does not wait for a broker that crashes, because the change may be what repairs it.
func (s *Startup) checkServing(ctx context.Context, nodes []recovery.Node) error {
	s.roll.TrackCatchUp(ctx)
	if s.choose != nil {
		s.choose(ctx)
	}
	v, err := s.roll.Admin.View(ctx)
	if err == nil {
		err = s.roll.Leftovers().AfterStart(ctx)
	}
	if err != nil {
		return err
	}
	for _, n := range nodes {
		if _, registered := v.Brokers[n.ID]; n.Broker && !registered && !n.Crashed(ctx) {
			return fmt.Errorf("%s is not registered", n)
		}
	}
	return nil
}
