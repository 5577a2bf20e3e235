package fleet

import (
	"context"
	"fmt"
	"slices"
	"strings"

	"weir/provision/fleet/rollout"
	"weir/provision/machine"
)

func prepare(ctx context.Context, g Gates, starts []rollout.Start) error {
	if g == nil || len(starts) == 0 {
		return nil
	}
	var names []string
	for _, s := range starts {
		names = append(names, s.Machine)
	}
	return perform(ctx, g.Actions().BeforeStart, names...)
}

// mayStart calls g.MayStart, unless g is nil, for all services that a change starts.
func mayStart(ctx context.Context, g Gates, starts []rollout.Start) (later []string, err error) {
	if g == nil || len(starts) == 0 {
		return nil, nil
	}
	return g.MayStart(ctx, starts)
}

// startsOf returns the machines on which a change starts a service, sorted by name.
func startsOf(plans []MachinePlan) (starts []rollout.Start) {
	for _, m := range plans {
		if m.Starts() {
			starts = append(starts, rollout.Start{Machine: m.Machine, Runs: m.Interrupts(), New: m.Assumed != "", Waiting: m.StartsWaiting()})
		}
	}
	slices.SortFunc(starts, func(a, b rollout.Start) int { return strings.Compare(a.Machine, b.Machine) })
	return starts
}

// plansOf returns the plans of the named machines, which must have been observed.
func plansOf(plans map[string]machine.Plan, names []string) (all []MachinePlan) {
	for _, name := range names {
		all = append(all, MachinePlan{Plan: plans[name]})
	}
	return all
}

// startFirstWave starts the fresh machines that others have to wait for, and leaves the waiting ones to r.
func startFirstWave(ctx context.Context, r *rollout.Rollout, g Gates, plans map[string]machine.Plan) error {
	starts := startsOf(plansOf(plans, r.Fresh))
	later, err := mayStart(ctx, g, starts)
	if err != nil {
		return err
	}
	waits := func(s rollout.Start) bool { return slices.Contains(later, s.Machine) }
	if err := prepare(ctx, g, slices.DeleteFunc(starts, waits)); err != nil || len(later) == 0 {
		return err
	}
	first := slices.DeleteFunc(slices.Clone(r.Fresh), func(name string) bool { return slices.Contains(later, name) })
	if err := rollout.Run(ctx, rollout.Rollout{Fresh: first, Switch: r.Switch, Observe: r.Observe}); err != nil {
		return err
	}
	r.Fresh = later
	r.Ready = func(ctx context.Context) error {
		waiting, err := mayStart(ctx, g, startsOf(plansOf(plans, later)))
		if err == nil && len(waiting) > 0 {
			err = fmt.Errorf("cannot start %s until the other machines are serving; if they are running but not serving, the stack file is missing some of the cluster's machines", strings.Join(waiting, ", "))
		}
		if err == nil {
			err = prepare(ctx, g, startsOf(plansOf(plans, later)))
		}
		return err
	}
	return nil
}
