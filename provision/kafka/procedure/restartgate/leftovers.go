package restartgate

import (
	"context"
	"maps"
	"slices"

	"weir/provision/fleet/health"
	"weir/provision/kafka/data/topics"
	"weir/provision/kafka/internal/leftover"
	"weir/provision/remote"
)

// ClearLeftovers keeps the machines' nodes from applying the settings of deleted topics when they start. The gates that follow
// the start finish the work if the cluster is unavailable now. It does nothing in the gates of dedicated controllers.
func (r Roll) ClearLeftovers(ctx context.Context, machines ...string) error {
	if len(machines) == 0 || len(r.Admin.Controllers()) > 0 {
		return nil
	}
	return r.Leftovers(machines...).BeforeStart(ctx)
}

// Leftovers reads the starting machines, and the voters' machines, which have the records that a stopped node has missed.
func (r Roll) Leftovers(starting ...string) topics.Leftovers {
	voters := slices.Collect(maps.Keys(r.Controllers))
	if len(voters) == 0 {
		voters = slices.Collect(maps.Values(r.members()))
	}
	l := topics.Leftovers{Admin: r.Admin, Warn: func(text string) {
		if r.Warn != nil {
			r.Warn(slices.Concat(starting, slices.Sorted(maps.Keys(r.Brokers)), []string{""})[0], health.Findings{{Subject: "topic settings", Found: text}})
		}
	}}
	others := r.Admin.Machines().All
	for _, name := range slices.Compact(slices.Sorted(slices.Values(slices.Concat(starting, voters)))) {
		m := leftover.Machine{Required: slices.Contains(starting, name)}
		if disk := r.Disks[name]; disk.Machine != nil {
			m.On, m.Dirs = disk.Machine, []string{disk.Dir}
		} else if i := slices.IndexFunc(others, func(on remote.Runner) bool { return on.Machine() == name }); i >= 0 {
			m.On = others[i]
		} else {
			continue
		}
		l.Machines = append(l.Machines, m)
	}
	return l
}
