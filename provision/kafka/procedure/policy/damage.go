package policy

import (
	"context"
	"fmt"
	"maps"
	"slices"

	"weir/provision/fleet"
	"weir/provision/fleet/rollout"
	"weir/provision/kafka"
	"weir/provision/kafka/data/storage"
	"weir/provision/message/hint"
	"weir/provision/remote/parallel"
)

// intactReplicas refuses to stop a broker while another one runs with a damaged replica. That broker would halt at the next change
// of the partition's leader epoch. If it is also the ZooKeeper controller, it can return as the leader, and the followers then truncate their logs.
type intactReplicas struct {
	fleet.Guard
	disks map[string]storage.Disk
	// precedesRebuild is true if the change must finish before ops repair can rebuild a replica.
	precedesRebuild bool
}

// requireIntactReplicas exempts the disks that the change replaces.
func (c Change) requireIntactReplicas(g fleet.Guard, disks map[string]storage.Disk) fleet.Guard {
	disks = maps.Clone(disks)
	maps.DeleteFunc(disks, func(name string, d storage.Disk) bool {
		_, declared := c.Hosts[name]
		return !declared || slices.ContainsFunc(d.PreviousDirs, func(dir string) bool { return !slices.Contains(d.Dirs(), dir) })
	})
	return intactReplicas{g, disks, c.Repair || len(c.Previous) != 1}
}

func (g intactReplicas) MayStart(ctx context.Context, starts []rollout.Start) (later []string, err error) {
	if later, err = g.Guard.MayStart(ctx, starts); err != nil {
		return later, err
	}
	return later, parallel.Each(slices.Sorted(maps.Keys(g.disks)), func(name string) error {
		stopped := slices.ContainsFunc(starts, func(s rollout.Start) bool { return !s.Runs && s.Machine == name })
		if stopped || !slices.ContainsFunc(starts, func(s rollout.Start) bool { return s.Runs && s.Machine != name }) {
			return nil
		}
		return g.check(ctx, name)
	})
}

func (g intactReplicas) check(ctx context.Context, machine string) error {
	found, _ := g.disks[machine].Damage(ctx) // the gates deal with an unreachable machine
	if found = found.With(storage.DamagedFile.NeedsRebuild); len(found) == 0 {
		return nil
	}
	err := fmt.Errorf("machine %s: %s", machine, found)
	if g.precedesRebuild {
		return hint.Wrap(err, "if the partition has an intact replica elsewhere, stop this broker with `ops exec %s --root -- systemctl stop %s`, "+
			"and repeat this command once its partitions have other leaders (%s)", machine, kafka.Unit, storage.DamageManual)
	}
	return hint.Wrap(err, "before any broker restarts, rebuild the replica with "+hint.DirectRepair+" (%s)", storage.DamageManual)
}
