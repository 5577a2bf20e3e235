package doctor

import (
	"context"
	"slices"

	"weir/ops/internal/connection"
	"weir/provision/inventory"
	"weir/provision/mount"
	"weir/provision/parallel"
	"weir/provision/timeout"
)

// Mounts records a problem for each data directory that is not on its disk. It skips the machines that have failed an
// earlier check.
func (r *Report) Mounts(ctx context.Context, s *connection.Session) {
	ctx, cancel := timeout.Limit(ctx, machineTimeout)
	defer cancel()
	found := parallel.Map(s.Cluster.Machines, func(m inventory.Machine) []mount.Directory {
		if slices.ContainsFunc(r.Findings, func(f Finding) bool { return f.Part == "machine" && f.Subject == m.Name && f.State == Bad }) {
			return nil
		}
		dirs, _ := s.Mounts(ctx, m.Name) // the check of the services reports a machine that cannot be inspected
		return dirs
	})
	for i, m := range s.Cluster.Machines {
		for _, d := range found[i] {
			if d.Misplaced() {
				r.add("machine", m.Name, Bad, d.Problem(), d.Hint(m.Name))
				r.wrongMounts = append(r.wrongMounts, m.Name)
			}
		}
	}
}
