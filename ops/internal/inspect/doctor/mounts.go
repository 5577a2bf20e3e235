package doctor

import "weir/ops/internal/inspect/status"

// Mounts records a problem for each data directory that is not on its disk.
func (r *Report) Mounts(machines []status.Machine) {
	for _, m := range machines {
		for _, d := range m.WrongMounts {
			r.add("machine", m.Name, Bad, d.Problem, d.Hint)
			r.wrongMounts = append(r.wrongMounts, m.Name)
		}
	}
}
