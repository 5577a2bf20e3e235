package safety

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"time"

	"weir/provision/fleet/rollout"
	"weir/provision/kafka/cluster"
	"weir/provision/kafka/data/storage"
	"weir/provision/remote/parallel"
	"weir/provision/remote/timeout"
)

const (
	// rescanPause lets a lost SSH connection be replaced before the only retry.
	rescanPause = 500 * time.Millisecond
	// handoverTimeout allows for a change of the active controller.
	handoverTimeout = 30 * time.Second
)

// Decide observes the cluster and decides. If the verdict is [Wait], it does so once more.
func (c Cluster) Decide(ctx context.Context, i Intent) (Decision, error) {
	for retried := false; ; retried = true {
		f, err := c.Observe(ctx, i)
		if err != nil {
			return Decision{}, err
		}
		if d := Decide(f, i); d.Verdict() != Wait || retried {
			return d, nil
		}
		if err := timeout.Pause(ctx, rescanPause); err != nil {
			return Decision{}, err
		}
	}
}

// MayChangeLeaders decides on new assignments, each of which begins with the new leader. It inspects nothing for an empty list.
func MayChangeLeaders(ctx context.Context, admin *cluster.Admin, path Path, partitions []cluster.Partition) (Decision, error) {
	if len(partitions) == 0 {
		return Decision{}, nil
	}
	return Cluster{Admin: admin}.Decide(ctx, Intent{Action: ChangeLeaders, Path: path, Partitions: partitions})
}

// Elect elects the preferred leaders of the partitions. It omits those with an objection, and then returns [ErrUnsafe].
func Elect(ctx context.Context, admin *cluster.Admin, path Path, partitions []cluster.Partition) error {
	d, err := MayChangeLeaders(ctx, admin, path, partitions)
	if err != nil {
		return err
	}
	return cmp.Or(admin.Elect(ctx, cluster.IDsByTopic(d.Allowed())), d.Err())
}

// ElectPreferred is [Elect] for all partitions whose preferred replica can lead.
func ElectPreferred(ctx context.Context, admin *cluster.Admin) error {
	v, err := admin.View(ctx)
	if err != nil {
		return err
	}
	return Elect(ctx, admin, Election, v.Select(v.Unpreferred()))
}

// Allowed returns the intent's partitions that are not withheld.
func (d Decision) Allowed() []cluster.Partition {
	withheld := d.Withheld()
	return slices.DeleteFunc(slices.Clone(d.intent.Partitions), func(p cluster.Partition) bool { return withheld[p.String()] != nil })
}

// PrepareDiscard decides on an intent to discard replicas, and returns an error unless the broker may stop now.
func (c Cluster) PrepareDiscard(ctx context.Context, i Intent) (Decision, error) {
	f, err := c.Observe(ctx, i)
	if err != nil {
		return Decision{}, err
	}
	if i.Path != Rebuild {
		d := Decide(f, i)
		return d, d.Err()
	}
	plan := f.PlanRebuild(i.Nodes[0])
	d := Decide(plan.Decision.facts, i) // only the confirmed partitions are deleted
	if err := d.Err(); err != nil {
		return d, err
	}
	return d, plan.prepare(ctx, c.Admin)
}

// prepare makes the plan's assumptions true. A broker halts at a new leader epoch only because it cannot
// write that epoch to the replica's directory, so an empty directory keeps it serving from its open files until its own turn.
func (plan RebuildPlan) prepare(ctx context.Context, admin *cluster.Admin) error {
	err := parallel.Each(plan.Decision.facts.Nodes, func(n Node) error {
		return n.Disk.RecreateDirectories(ctx, n.Scan.Damage.With(func(f storage.DamagedFile) bool { return n.Scan.Running && f.NeedsRebuild() }))
	})
	if err != nil || len(plan.Handovers) == 0 {
		return err
	}
	if err := admin.HandOver(ctx, plan.Handovers); err != nil {
		return err
	}
	return rollout.Wait(ctx, timeout.Scaled(ctx, handoverTimeout), func(ctx context.Context) error {
		v, err := admin.View(ctx)
		current := byName(v.Partitions)
		for _, p := range plan.Handovers {
			if err == nil && current[p.String()].Leader != p.Leader {
				return fmt.Errorf("broker %d does not lead %s yet", p.Leader, p)
			}
		}
		return err
	}, nil)
}
