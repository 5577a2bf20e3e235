package fleet

import (
	"context"
	"slices"

	"weir/provision/machine"
	"weir/provision/remote/parallel"
)

// ObserveEach inspects the machines in ts once per state, because an inspection only covers the resources
// listed in its state.
func (f *Fleet) ObserveEach(ctx context.Context, ts map[string]Target, states []map[string]Target) []map[string]Observation {
	return parallel.Map(states, func(state map[string]Target) map[string]Observation {
		there := map[string]Target{}
		for name, t := range ts { // connect with the current credentials
			if was, on := state[name]; on {
				there[name] = Target{Host: t.Host, State: was.State}
			}
		}
		return f.Observe(ctx, there)
	})
}

// ManualDrift returns the differences between a machine and the closest of its possible states. While a change
// is unfinished, differences in the manifest are ignored, because the change itself caused them.
func ManualDrift(name string, candidates []map[string]Target, seen []map[string]Observation) []machine.Difference {
	var closest []machine.Difference
	for i, ts := range candidates {
		t, there := ts[name]
		observation := seen[i][name]
		if !there || observation.Err != nil {
			continue
		}
		found := machine.Drift(t.State, observation.Observed)
		if len(candidates) > 1 {
			found = slices.DeleteFunc(found, func(d machine.Difference) bool { return d.Found == machine.ManifestMismatch })
		}
		if i == 0 || len(found) < len(closest) {
			closest = found
		}
	}
	return closest
}
