package verify

import (
	"fmt"
	"path"
	"slices"

	"weir/ops/internal/inspect/status"
	"weir/ops/internal/inspect/verify/report"
	"weir/provision/machine/mount"
)

// evalMounts reports the misplaced directories. It returns the states of the other machines, because any further finding
// would describe the wrong disk.
func evalMounts(states []status.Machine, r *recorder) (others []status.Machine) {
	for _, s := range states {
		for _, dir := range s.DataDirs {
			if s.Err == nil && !slices.ContainsFunc(s.Mounts, func(d mount.Directory) bool { return path.Clean(d.Path) == path.Clean(dir) }) {
				r.fail(report.Unchecked(s.Name, "the mounts", fmt.Errorf("machine %s did not report the mount of %s", s.Name, dir)))
			}
		}
		for _, d := range s.Mounts {
			if d.Misplaced() {
				r.addMachines(s.Name)
				r.fail(report.Finding{Machine: s.Name, Found: d.Problem(), Expected: d.Expected(), Next: d.Hint(s.Name)})
			}
		}
		if len(s.WrongMounts) == 0 {
			others = append(others, s)
		}
	}
	return others
}

// mountFirst replaces the next step of the findings on a machine with a misplaced directory, because ops repair refuses to start
// their services.
func mountFirst(findings []report.Finding, m status.Machine) []report.Finding {
	for i, f := range findings {
		if len(m.WrongMounts) > 0 && f.Next == report.Repair {
			findings[i].Next = m.WrongMounts[0].Hint + "; then run `ops repair`"
		}
	}
	return findings
}
