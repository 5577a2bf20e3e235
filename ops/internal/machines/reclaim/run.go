package reclaim

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"time"

	"weir/ops/internal/machines/rollcmd"
	"weir/provision/fleet/rollout"
	"weir/provision/kafka/data/storage"
	"weir/provision/machine"
	"weir/provision/message/phrase"
	"weir/provision/remote/timeout"
)

// fenceTimeout is how long a stopped broker may stay registered. A crashed broker's session expires after 9 s in KRaft mode,
// and after 18 s with ZooKeeper.
const fenceTimeout = time.Minute

// Run stops the broker, checks the other replicas again, deletes the planned ones, starts the broker, and waits until it is in
// sync. The caller must hold the machine's lock. An interruption leaves a broker that is safe to start.
func (b Broker) Run(ctx context.Context, p Plan, observers rollcmd.Observers) error {
	if !p.Restarts() {
		return b.deleteStrays(ctx, p.StrayDeletions(), false)
	}
	return rollout.Run(ctx, rollout.Rollout{
		Running: []string{b.Machine},
		Order: func(context.Context, []string) ([]rollout.Turn, error) {
			return []rollout.Turn{{Machine: b.Machine}}, nil
		},
		// The gate of ops roll also waits for reassignments, which cannot finish while their target is full.
		Before: b.Gates.Roll.CanStop,
		Switch: func(ctx context.Context, _ string) error { return b.replace(ctx, p, observers.Step) },
		After: func(ctx context.Context, name string) error {
			return rollcmd.FailFast(ctx, b.Session, name, b.disk().Unit, b.Gates.InSync(ctx, name))
		},
		Healthy: b.finish,
		Observe: observers.Gate,
	})
}

// replace deletes the replicas while the broker is stopped. It starts the broker again even if the last check fails.
func (b Broker) replace(ctx context.Context, p Plan, report func(machine.Event)) error {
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
	if err = b.awaitDeletable(ctx, replicas, p.sources); err == nil && len(strays) > 0 {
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
	err := rollout.Wait(ctx, timeout.Scaled(ctx, fenceTimeout), func(ctx context.Context) error {
		c, err := b.queryCopies(ctx, replicas)
		if err != nil {
			return err
		}
		return cmp.Or(c.checkDeletable(replicas), c.checkSources(sources))
	}, nil)
	if err != nil {
		return fmt.Errorf("machine %s: nothing was deleted: %w", b.Machine, err)
	}
	return nil
}
