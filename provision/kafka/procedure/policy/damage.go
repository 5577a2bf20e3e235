package policy

import (
	"context"
	"fmt"
	"maps"
	"slices"

	"weir/provision/fleet"
	"weir/provision/fleet/rollout"
	"weir/provision/kafka/data/storage"
	"weir/provision/message/hint"
	"weir/provision/remote/parallel"
)

// intactReplicas refuses to stop a broker while another one has a damaged replica, because that one halts when it has to lead it.
type intactReplicas struct {
	fleet.Guard
	disks map[string]storage.Disk
}

// requireIntactReplicas exempts the changes that must finish before ops repair can rebuild a replica: the repair's own update, and
// an unfinished one. It also exempts the disks that the change replaces.
func (c Change) requireIntactReplicas(g fleet.Guard, disks map[string]storage.Disk) fleet.Guard {
	if c.Repair || len(c.Previous) != 1 || len(c.Departures) > 0 {
		return g
	}
	disks = maps.Clone(disks)
	maps.DeleteFunc(disks, func(_ string, d storage.Disk) bool {
		return slices.ContainsFunc(d.PreviousDirs, func(dir string) bool { return !slices.Contains(d.Dirs(), dir) })
	})
	return intactReplicas{g, disks}
}

func (g intactReplicas) MayStart(ctx context.Context, starts []rollout.Start) (later []string, err error) {
	if later, err = g.Guard.MayStart(ctx, starts); err != nil {
		return later, err
	}
	return later, hint.Wrap(parallel.Each(slices.Sorted(maps.Keys(g.disks)), func(name string) error {
		if !slices.ContainsFunc(starts, func(s rollout.Start) bool { return s.Runs && s.Machine != name }) {
			return nil
		}
		found, _ := g.disks[name].Damage(ctx) // the gates deal with an unreachable machine
		if found = found.With(storage.DamagedFile.NeedsRebuild); len(found) > 0 {
			return fmt.Errorf("machine %s: %s", name, found)
		}
		return nil
	}), "before any broker restarts, rebuild the replica with "+hint.DirectRepair+" (%s)", storage.DamageManual)
}
