package recovery

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	"github.com/cenkalti/backoff/v5"

	"weir/provision/fleet/rollout"
	"weir/provision/kafka/cluster"
	"weir/provision/kafka/procedure/internal/catchup"
	"weir/provision/machine"
	"weir/provision/machine/unit"
	"weir/provision/remote"
	"weir/provision/remote/parallel"
)

// Options configure a run. The callbacks are required, and may be called concurrently.
type Options struct {
	// Timeout is how long each wait for the cluster lasts without progress.
	Timeout time.Duration
	// Step is called after each completed step, and Waiting with the reason for a wait.
	Step    func(machine, text string)
	Waiting func(reason string)
	// Warn reports a problem that does not fail the recovery.
	Warn func(text string)
	// Locked returns an error if the caller no longer holds the machines' locks.
	Locked func() error
}

// run is a plan in progress.
type run struct {
	*Plan
	Options
	admin *cluster.Admin
}

// newAdmin returns a client that bootstraps from the surviving brokers. The caller must close it.
func (p *Plan) newAdmin() (*cluster.Admin, error) {
	var bootstrap []string
	for _, n := range filter(p.survivors(), isBroker) {
		bootstrap = append(bootstrap, n.brokerAddress)
	}
	return cluster.NewAdmin(bootstrap, p.cluster.version, p.cluster.dialer, nil)
}

// Run carries out the plan. If it fails or is killed, a new plan continues from the same point.
func (p *Plan) Run(ctx context.Context, o Options) error {
	admin, err := p.newAdmin()
	if err != nil {
		return err
	}
	defer admin.Close() // all requests have completed
	r := &run{Plan: p, Options: o, admin: admin}
	for _, step := range r.steps() {
		if err := o.Locked(); err != nil {
			return err
		}
		if p.Phase != Abandon { // before every step, so that Prometheus has the time before it sees an election
			_ = writeMetric(ctx, p.Source.disk.Machine, metricFile) // best effort; without it, the alert fires
		}
		if err := step(ctx); err != nil {
			return err
		}
	}
	return nil
}

func (r *run) steps() []func(context.Context) error {
	type steps = []func(context.Context) error
	restore := steps{r.backUp, r.checkUnchanged, r.stopLost, r.stopSeed, r.checkUnchanged, r.checkStillLost, r.replaceVoters}
	elect := steps{r.redirectToSeed, r.startSurvivors, r.electSurvivors, r.removeCheckpoints}
	finish := steps{r.electGivenUp, r.awaitReplicas, r.clearLeftovers, r.checkLeaders}
	rejoin := slices.Concat(steps{r.forgetOldVoters, r.startLost, r.addVoters}, finish)
	switch {
	case r.Phase == Done:
		return nil
	case r.Phase == Abandon:
		return steps{r.removeCheckpoints}
	case r.Phase == ElectGivenUp:
		return finish
	case r.Phase == Rejoin:
		return slices.Concat(steps{r.stopLost, r.startSurvivors, r.removeCheckpoints}, rejoin)
	case r.Phase == ElectLeaders:
		return slices.Concat(steps{r.checkStillLost, r.stopLost}, elect, rejoin)
	case r.NeedsInstall():
		return restore
	}
	return slices.Concat(restore, elect, rejoin)
}

// stopLost stops the lost nodes, which may be crash-looping or still running on deleted files, and the obsolete ones.
func (r *run) stopLost(ctx context.Context) error {
	lost := filter(r.Nodes, func(n *NodeState) bool { return n.Lost && n.Installed() })
	return parallel.Each(slices.Concat(lost, r.Obsolete()), func(n *NodeState) error { return r.stop(ctx, n) })
}

func (r *run) stopSeed(ctx context.Context) error {
	if r.Seed.Lost {
		return nil
	}
	return r.stop(ctx, r.Seed)
}

// stop kills a node, because a controlled shutdown waits for a controller.
func (r *run) stop(ctx context.Context, n *NodeState) error {
	const kill = true
	if err := machine.StopUnit(ctx, n.disk.Machine, n.disk.Unit, kill); err != nil {
		return err
	}
	r.Step(n.Machine, fmt.Sprintf("stopped node %d", n.ID))
	return nil
}

// startSurvivors starts the seed and every survivor that is stopped, and waits until the surviving brokers serve.
func (r *run) startSurvivors(ctx context.Context) error {
	nodes := filter(r.Nodes, func(n *NodeState) bool { return !n.Lost || n == r.Seed })
	r.holdCleanup(ctx, nodes)
	if err := r.start(ctx, nodes); err != nil {
		return err
	}
	// Other survivors may have been crash-looping for lack of a quorum, so only the seed's restarts mean failure.
	seed := filter(nodes, func(n *NodeState) bool { return n == r.Seed })
	err := r.wait(ctx, "the surviving brokers to reach a controller", seed, func(ctx context.Context) error {
		v, err := r.admin.View(ctx)
		if err != nil {
			return err
		}
		for _, n := range filter(nodes, isBroker) {
			if err := r.admin.PingBroker(ctx, n.ID); err != nil {
				// A former voter cannot start if it stood for election while the quorum was lost.
				return errors.Join(err, r.gates(n).ClearVotes(ctx, v, n.Machine))
			}
		}
		return nil
	})
	if err == nil {
		r.Step("cluster", "the quorum has a leader")
		err = r.clearLeftovers(ctx)
	}
	return err
}

func (r *run) start(ctx context.Context, nodes []*NodeState) error {
	return parallel.Each(nodes, func(n *NodeState) error {
		started, err := n.start(ctx, n.Lost)
		if started {
			r.Step(n.Machine, fmt.Sprintf("started node %d", n.ID))
		}
		return err
	})
}

// removeCheckpoints lets ops up change the cluster again.
func (r *run) removeCheckpoints(ctx context.Context) error {
	nodes := filter(r.Nodes, func(n *NodeState) bool { return n == r.Seed || hasCheckpoint(n) })
	return parallel.Each(nodes, func(n *NodeState) error { return removeCheckpoint(ctx, n.Node) })
}

// brokers returns the brokers that are part of the recovered cluster.
func (r *run) brokers() catchup.Nodes {
	nodes := catchup.Nodes{Admin: r.admin, Machines: map[int32]string{}, On: map[string]remote.Runner{}}
	for _, n := range filter(r.members(), isBroker) {
		nodes.Machines[n.ID], nodes.On[n.Machine] = n.Machine, n.disk.Machine
	}
	return nodes
}

// wait polls condition until it returns nil, and for as long as a broker recovers its logs. It fails early if one of
// the watched nodes is in a crash loop.
func (r *run) wait(ctx context.Context, what string, watched []*NodeState, condition func(context.Context) error) error {
	r.Waiting("waiting for " + what)
	err := rollout.Await(ctx, r.Timeout, func(ctx context.Context) error {
		r.brokers().TrackRecovery(ctx)
		err := condition(ctx)
		if err == nil {
			return nil
		}
		for _, n := range watched {
			if process, lookErr := unit.Inspect(ctx, n.disk.Machine, n.disk.Unit); lookErr == nil && process.FailureReason() != "" {
				return backoff.Permanent(fmt.Errorf("%s is crash-looping: %s", n, process.FailureReason()))
			}
		}
		return err
	}, func(err error) { r.Waiting(fmt.Sprintf("waiting for %s: %v", what, err)) })
	if err != nil {
		return fmt.Errorf("waiting for %s: %w", what, err)
	}
	return nil
}
