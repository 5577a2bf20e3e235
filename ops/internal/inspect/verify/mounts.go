package verify

import (
	"context"
	"slices"
	"sync"

	"weir/ops/internal/inspect/verify/observe"
	"weir/ops/internal/inspect/verify/report"
	"weir/provision/mount"
)

// mounts holds, by machine, the data directories that are not on their disks, and the errors of failed probes.
type mounts struct {
	misplaced map[string][]mount.Directory
	failed    map[string]error
}

func (c *checker) probeMounts(ctx context.Context) mounts {
	ctx, cancel := c.bounded(ctx, stateTimeout, "no response within")
	defer cancel()
	all := mounts{map[string][]mount.Directory{}, map[string]error{}}
	var mu sync.Mutex
	var wg sync.WaitGroup
	for _, m := range c.cluster.Machines {
		wg.Go(func() {
			dirs, err := c.Mounts(ctx, m.Name)
			mu.Lock()
			defer mu.Unlock()
			all.misplaced[m.Name], all.failed[m.Name] = slices.DeleteFunc(dirs, func(d mount.Directory) bool { return !d.Misplaced() }), err
		})
	}
	wg.Wait()
	return all
}

// evalMounts reports the misplaced directories. It returns the states of the other machines, because any further finding
// would describe the wrong disk.
func evalMounts(states []observe.State, found mounts, r *recorder) (others []observe.State) {
	for _, s := range states {
		if err := found.failed[s.Machine]; err != nil && s.Err == nil {
			r.fail(report.Unchecked(s.Machine, "the mounts", err))
		}
		for _, d := range found.misplaced[s.Machine] {
			r.addMachines(s.Machine)
			r.fail(report.Finding{Machine: s.Machine, Found: d.Problem(), Expected: d.Expected(), Next: d.Hint(s.Machine)})
		}
		if len(found.misplaced[s.Machine]) == 0 {
			others = append(others, s)
		}
	}
	return others
}

// mountFirst replaces the next step of the findings on machines with a misplaced directory, because ops repair refuses to start
// their services.
func mountFirst(findings []report.Finding, misplaced map[string][]mount.Directory) {
	for i, f := range findings {
		if dirs := misplaced[f.Machine]; len(dirs) > 0 && f.Next == report.Repair {
			findings[i].Next = dirs[0].Hint(f.Machine) + "; then run `ops repair`"
		}
	}
}
