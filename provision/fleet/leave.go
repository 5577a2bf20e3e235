package fleet

import (
	"context"
	"fmt"
	"maps"
	"slices"
	"strings"
	"sync"

	"weir/provision/machine"
)

// Leaver is a machine that a component is taken off while it goes on elsewhere.
type Leaver struct {
	Target
	// Replaced says that another machine takes its place, id and all: it has to
	// be still before that one begins.
	Replaced bool
	// DeleteData lets the component's data go along.
	DeleteData bool
}

// LeftError says that a machine cannot be reached and what stays on it.
type LeftError struct {
	Machine string
	// Services run on if the machine does; Places hold what was written there.
	Services, Places []string
	Err              error
}

func (e *LeftError) Error() string {
	text := fmt.Sprintf("machine %s leaves and cannot be reached, so nothing is removed from it", e.Machine)
	if len(e.Places) > 0 {
		text += "; what stays there: " + strings.Join(slices.Concat(e.Services, e.Places), ", ")
	}
	if len(e.Services) > 0 {
		text += "; should it come back, run there as root: systemctl disable --now " + strings.Join(e.Services, " ")
	}
	return text + ": " + e.Err.Error()
}

func (e *LeftError) Unwrap() error { return e.Err }

// left returns the error that lists what stays of a component on a machine.
func left(name string, s machine.State, err error) *LeftError {
	m := s.Manifest()
	places := slices.Concat(m.Directories, m.Data)
	return &LeftError{Machine: name, Services: m.Services, Places: places, Err: err}
}

// parted separates the machines that leave by whether they can be reached. Those in there
// are targets of the change; silent has the errors of the others.
func (f *Fleet) splitByReachability(ctx context.Context, leaving map[string]Leaver) (reachable map[string]Target, unreachable map[string]error) {
	all, reachable, unreachable := map[string]Target{}, map[string]Target{}, map[string]error{}
	for name, l := range leaving {
		all[name] = l.Target
	}
	var mu sync.Mutex
	_ = f.each(all, func(name string, t Target) error {
		_, err := f.Pool.Get(ctx, t.Host)
		mu.Lock()
		defer mu.Unlock()
		if err != nil {
			unreachable[name] = err
		} else {
			reachable[name] = t
		}
		return nil
	})
	return reachable, unreachable
}

// another refuses a machine that had the name of another one, which is changed,
// too. The two are the same, by two addresses, and one would lose what the other
// is given; or their addresses were exchanged, and with them ids and data.
func checkIdentity(p machine.Plan, targets, leaving map[string]Target) error {
	next := "where it got a new name, leave its address as it was, and change that in an up of its own; where its disk is a copy, remove " + machine.ManifestDir + " there"
	if _, declared := targets[p.Was]; declared {
		next = "correct the addresses; where its disk is a copy, remove " + machine.ManifestDir + " there"
	} else if _, leaves := leaving[p.Was]; !leaves {
		return nil
	}
	return &machine.Refusal{Machine: p.Machine, Reasons: []machine.Reason{{
		Check: machine.CheckName, Found: "it is machine " + p.Was + " by its manifests", Expected: "another machine than " + p.Was, Next: next,
	}}}
}

// removals plans to take the component off those that leave.
func removals(leaving map[string]Leaver, reachable map[string]Target, observations map[string]Observation, plans map[string]machine.Plan) error {
	for _, name := range slices.Sorted(maps.Keys(reachable)) {
		s := observations[name]
		if s.Err != nil {
			return s.Err
		}
		plan, err := machine.Removal(name, leaving[name].State, s.Observed, leaving[name].DeleteData)
		if err != nil {
			return err
		}
		plans[name] = machine.Explain(plan, s.Observed)
	}
	return nil
}

// mayLeave asks the guard, where there is one to ask.
func mayLeave(ctx context.Context, g Guard, unreachable map[string]error, plans map[string]machine.Plan) error {
	if g.MayLeave == nil {
		return nil
	}
	var interrupted []string
	for _, name := range slices.Sorted(maps.Keys(plans)) {
		if plans[name].Interrupts() {
			interrupted = append(interrupted, name)
		}
	}
	if err := g.MayLeave(ctx, slices.Sorted(maps.Keys(unreachable)), interrupted); err != nil {
		return fmt.Errorf("nothing was changed: %w", err)
	}
	return nil
}
