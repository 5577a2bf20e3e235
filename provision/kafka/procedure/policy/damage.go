package policy

import (
	"context"
	"maps"
	"slices"

	"weir/provision/fleet"
	"weir/provision/fleet/rollout"
	"weir/provision/kafka/data/storage"
	"weir/provision/kafka/procedure/restartgate"
	"weir/provision/remote/parallel"
)

// intactReplicas refuses a change that would stop a broker while any broker runs with a damaged replica. The gate before each
// stop would refuse too, but would leave an unfinished update, which blocks ops repair.
type intactReplicas struct {
	fleet.Guard
	roll restartgate.Roll
}

// keptDisks omits the disks that the change replaces.
func (c Change) keptDisks(disks map[string]storage.Disk) map[string]storage.Disk {
	disks = maps.Clone(disks)
	maps.DeleteFunc(disks, func(name string, d storage.Disk) bool {
		_, declared := c.Hosts[name]
		return !declared || d.RemovesDir
	})
	return disks
}

func (c Change) requireIntactReplicas(g fleet.Guard, roll restartgate.Roll) fleet.Guard {
	roll.Replicas.CanRebuild = !c.Repair && len(c.Previous) == 1
	return intactReplicas{g, roll}
}

func (g intactReplicas) MayStart(ctx context.Context, starts []rollout.Start) (later []string, err error) {
	if later, err = g.Guard.MayStart(ctx, starts); err != nil {
		return later, err
	}
	return later, parallel.Each(slices.Sorted(maps.Keys(g.roll.Replicas.Disks)), func(name string) error {
		stopped := slices.ContainsFunc(starts, func(s rollout.Start) bool { return !s.Runs && s.Machine == name })
		if stopped || !slices.ContainsFunc(starts, func(s rollout.Start) bool { return s.Runs }) {
			return nil
		}
		return g.roll.CheckReplicas(ctx, name)
	})
}
