package verify

import (
	"context"
	"slices"

	"weir/ops/internal/inspect/verify/observe"
	"weir/ops/internal/inspect/verify/report"
	"weir/provision/inventory"
	"weir/provision/mount"
	"weir/provision/parallel"
)

// misplacedDirs returns the data directories that are not on their disks, by machine.
func (c *checker) misplacedDirs(ctx context.Context) map[string][]mount.Directory {
	ctx, cancel := c.bounded(ctx, stateTimeout, "no response within")
	defer cancel()
	found := parallel.Map(c.cluster.Machines, func(m inventory.Machine) []mount.Directory {
		dirs, _ := c.Mounts(ctx, m.Name) // the probe of the states reports an unreachable machine
		return slices.DeleteFunc(dirs, func(d mount.Directory) bool { return !d.Misplaced() })
	})
	all := map[string][]mount.Directory{}
	for i, m := range c.cluster.Machines {
		all[m.Name] = found[i]
	}
	return all
}

// evalMounts reports the misplaced directories. It returns the states of the other machines, because any further finding
// would describe the wrong disk.
func evalMounts(states []observe.State, misplaced map[string][]mount.Directory, r *recorder) (others []observe.State) {
	for _, s := range states {
		for _, d := range misplaced[s.Machine] {
			r.addMachines(s.Machine)
			r.fail(report.Finding{Machine: s.Machine, Found: d.Problem(), Expected: d.Expected(), Next: d.Hint(s.Machine)})
		}
		if len(misplaced[s.Machine]) == 0 {
			others = append(others, s)
		}
	}
	return others
}

// mountFirst replaces the next step of the findings on machines with a misplaced directory, because ops up refuses to start
// their services.
func mountFirst(findings []report.Finding, misplaced map[string][]mount.Directory) {
	for i, f := range findings {
		if dirs := misplaced[f.Machine]; len(dirs) > 0 && f.Next == "`ops up`" {
			findings[i].Next = dirs[0].Hint(f.Machine) + "; then run `ops up`"
		}
	}
}
