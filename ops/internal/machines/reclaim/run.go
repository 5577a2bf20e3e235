package reclaim

import (
	"context"
	"errors"
	"fmt"
	"time"

	"weir/ops/internal/machines/rollcmd"
	"weir/provision/fleet"
	"weir/provision/fleet/lockset"
	"weir/provision/fleet/rollout"
	"weir/provision/kafka/data/storage"
	"weir/provision/kafka/procedure/restartgate"
	"weir/provision/kafka/procedure/safety"
	"weir/provision/machine"
	"weir/provision/message/phrase"
	"weir/provision/remote"
	"weir/provision/remote/timeout"
)

// fenceTimeout is how long a stopped broker may stay registered. A crashed broker's session expires after 9 s in KRaft mode,
// and after 18 s with ZooKeeper.
const fenceTimeout = time.Minute

// Run stops the broker, checks the other replicas again, deletes the planned ones, starts the broker, and waits until it is in
// sync. The caller must hold the machine's lock. An interruption leaves a broker that is safe to start.
func (b Broker) Run(ctx context.Context, f *fleet.Fleet, p Plan, pacing fleet.Pacing, observers rollcmd.Observers) error {
	if !p.Restarts() {
		return b.deleteStrays(ctx, p.StrayDeletions(), false)
	}
	hosts, g := map[string]remote.Host{}, &gates{Roll: b.Gates.Roll, broker: b, intent: p.intent}
	for _, m := range b.Session.Cluster.Machines {
		if b.Gates.Declares(m.Name) {
			hosts[m.Name] = m.Host
		}
	}
	return f.RestartLocked(ctx, hosts, fleet.Restart{
		Pending: []string{b.Machine}, Guard: g, Pacing: pacing, Canary: observers.Canary, Gate: observers.Gate,
		Switch:  func(ctx context.Context, _ string) error { return b.replace(ctx, p, g.sources, observers.Step) },
		OnCrash: observers.Crashed, Watched: func(string) []string { return []string{b.disk().Unit} },
		Diagnose: func(ctx context.Context, name string, err error) error {
			return rollcmd.FailFast(ctx, b.Session, name, b.disk().Unit, err)
		},
	})
}

// gates are the gates of one broker's restart. The gates of ops roll also wait for reassignments, which cannot finish while their target is full.
type gates struct {
	restartgate.Roll
	broker Broker
	intent safety.Intent
	// sources is the result of the latest decision.
	sources map[string][]int32
}

// CheckData decides on the deletion. A rebuild also carries out the preparation on which its decision relies.
func (g *gates) CheckData(ctx context.Context, _ []string) error {
	d, err := g.Observed().PrepareDiscard(ctx, g.intent)
	g.sources = d.Sources()
	return err
}

func (g *gates) Actions() fleet.Actions {
	return fleet.Actions{Rejoined: g.Upkeep(), Healthy: fleet.Around{After: []fleet.Action{fleet.OnCluster("", g.broker.finish)}}}
}

// Healthy passes, because other brokers may be waiting for their own repair.
func (*gates) Healthy(context.Context) error { return nil }

// replace deletes the replicas while the broker is stopped. It starts the broker again even if the last check fails.
func (b Broker) replace(ctx context.Context, p Plan, sources map[string][]int32, report func(machine.Event)) error {
	disk, replicas, strays := b.disk(), p.Deletions(), p.StrayDeletions()
	step := func(action machine.Action, kind, target string, do func() error) error {
		began, err := time.Now(), do()
		if err == nil {
			report(machine.Event{Machine: b.Machine, Step: machine.Step{Phase: machine.Switch, Action: action, Kind: kind, Target: target}, Took: time.Since(began)})
		}
		return err
	}
	if err := b.Gates.ClearLeftovers(ctx, b.Machine); err != nil {
		return err
	}
	err := step(machine.Stop, "service", disk.Unit, func() error { return machine.StopUnit(ctx, disk.Machine, disk.Unit, false) })
	if err != nil {
		return err
	}
	if err = b.awaitDeletable(ctx, replicas, sources); err == nil && len(strays) > 0 {
		err = step(machine.Remove, "data", "in "+strays.String(), func() error { return b.deleteStrays(ctx, strays, true) })
	}
	if err == nil && len(replicas) > 0 {
		err = step(machine.Remove, "data", "of "+phrase.Count(len(replicas), "replica"), func() error { return disk.DeleteReplicas(ctx, replicas) })
	}
	b.throttle(ctx, report)
	start := machine.Plan{Machine: b.Machine, Steps: []machine.Step{{Phase: machine.Switch, Action: machine.Start, Kind: "service", Target: disk.Unit}}}
	return errors.Join(err, machine.Apply(ctx, disk.Machine, start, machine.Switch, nil, report))
}

// awaitDeletable waits until the cluster has noticed that the broker is down, and has all its records elsewhere.
func (b Broker) awaitDeletable(ctx context.Context, replicas []storage.Replica, sources map[string][]int32) error {
	err := rollout.Wait(ctx, timeout.Scaled(ctx, fenceTimeout), lockset.Require(func(ctx context.Context) error {
		c, err := safety.ObserveCopies(ctx, b.Gates.Admin, b.id(), b.disk(), replicas)
		if err != nil {
			return err
		}
		return c.CheckDeletable(replicas, sources)
	}), nil)
	if err != nil {
		return fmt.Errorf("machine %s: nothing was deleted: %w", b.Machine, err)
	}
	return nil
}
