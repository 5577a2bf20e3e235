package lifecycle

import (
	"context"

	"weir/infra/provider/internal/recorder"
	"weir/provision/fleet"
	"weir/provision/fleet/departure"
	"weir/provision/workstation/runlog"
)

// read inspects the machines and stores the observed state in the "machines" input, in which Check stores the
// desired state. An unreachable machine keeps its last known state, because the engine would forget a machine
// reported as gone. The removal plan also covers the machines of the earlier arguments.
func (e *Env) read(ctx context.Context, c Component, earlier ...Component) (seen Seen, err error) {
	all := append([]Component{c}, earlier...)
	declared, err := declarations(all...)
	if err != nil {
		return seen, err
	}
	ts, allMachines := declared[0].Targets, departure.Union(declared)
	if s := c.Software(); s != nil && s.Digest != nil && *s.Digest != nil {
		go s.Lock(e.Project) // warm the cache for the upcoming Check while the machines are being inspected
	}
	last := *c.shown()
	now := make(map[string]Shown, len(ts))
	candidates := []Targets{ts}
	if len(earlier) > 0 {
		candidates = PossibleStates(all)
	}
	others := make(chan []map[string]fleet.Observation, 1)
	go func() { others <- e.Fleet.ObserveEach(ctx, ts, candidates[1:]) }()
	observations := e.Fleet.Observe(ctx, allMachines)
	observationsByState := append([]map[string]fleet.Observation{observations}, <-others...)
	if a := recorder.From(ctx); a.WantsPlans() {
		a.Redact(allMachines)
		a.Plan(runlog.Plan{Removal: true, Note: e.dataNote(allMachines, all), Plan: fleet.PlanRemoval(allMachines, observations, e.DeletesData(all...))})
	}
	for name := range ts {
		observation := observations[name]
		if observation.Err == nil {
			now[name] = showObserved(ts[name].State, observation.Observed)
			differences := fleet.ManualDrift(name, candidates, observationsByState)
			seen.AddDrift(name, differences)
			if e.OnDrift != nil {
				e.OnDrift(name, differences)
			}
			continue
		}
		if ctx.Err() != nil {
			return seen, ctx.Err()
		}
		reason := observation.Err.Error()
		recorder.Warn(ctx, reason)
		known := last[name]
		known.Unreachable = &reason
		now[name] = known
	}
	*c.shown() = now
	return seen, nil
}

// transitional is implemented by components whose changes can pass through intermediate states.
type transitional interface {
	// IntermediateStates returns the component's targets in each intermediate state.
	IntermediateStates() []Targets
}

// PossibleStates returns the states that the machines may be in, starting with the declared one. After an
// unfinished change, some machines may be in the previous state or an intermediate one.
func PossibleStates(declared []Component) []Targets {
	var candidates []Targets
	for _, c := range declared {
		ts, _ := c.DesiredState() // the caller has validated it
		candidates = append(candidates, ts)
		if t, ok := c.(transitional); ok && len(declared) > 1 {
			candidates = append(candidates, t.IntermediateStates()...)
		}
	}
	return candidates
}
