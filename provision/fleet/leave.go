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

// DepartingMachine is a machine that a component is removed from while the component keeps running on others.
type DepartingMachine struct {
	Target
	// Replaced is true if another machine takes over this machine's ID. This machine must then be stopped
	// before its replacement starts.
	Replaced bool
	// DeleteData also deletes the component's data.
	DeleteData bool
}

// goesFirst reports whether the removal plan of a replaced machine must pass the gates, before any other machine changes.
// That includes a plan that only deletes the data, because an earlier step has uninstalled the server.
func (d DepartingMachine) goesFirst(p machine.Plan) bool {
	deletesData := func(s machine.Step) bool { return s.Action == machine.Remove && s.Kind == "data" }
	return d.Replaced && (p.Interrupts() || slices.ContainsFunc(p.Steps, deletesData))
}

// LeftBehindError reports that a leaving machine is unreachable, and lists what remains on it.
type LeftBehindError struct {
	Machine string
	// Services keep running if the machine is up. Places are the directories that remain on it.
	Services, Dirs []string
	Err            error
}

func (e *LeftBehindError) Error() string {
	text := fmt.Sprintf("skipped uninstalling from unreachable machine %s: %v", e.Machine, e.Err)
	if len(e.Dirs) > 0 {
		text += "; left on the machine: " + strings.Join(slices.Concat(e.Services, e.Dirs), ", ")
	}
	if len(e.Services) > 0 {
		text += "; if it comes back online, run this on it as root: systemctl disable --now " + strings.Join(e.Services, " ")
	}
	return text
}

func (e *LeftBehindError) Unwrap() error { return e.Err }

// left returns a LeftBehindError that lists what remains of a component on a machine.
func left(name string, s machine.State, err error) *LeftBehindError {
	m := s.Manifest()
	places := slices.Concat(m.Directories, m.Data)
	return &LeftBehindError{Machine: name, Services: m.Services, Dirs: places, Err: err}
}

// splitByReachability dials the leaving machines. It returns the reachable ones as targets, and the dial errors
// of the rest.
func (f *Fleet) splitByReachability(ctx context.Context, leaving map[string]DepartingMachine) (reachable map[string]Target, unreachable map[string]error) {
	all, reachable, unreachable := map[string]Target{}, map[string]Target{}, map[string]error{}
	for name, l := range leaving {
		all[name] = l.Target
	}
	var mu sync.Mutex
	_ = f.each(all, func(name string, t Target) error {
		err := f.Pool.Connect(ctx, t.Host)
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

// checkIdentity rejects a machine whose manifests have the name of another machine in the same change. Either
// both names refer to one machine at two addresses, so that removing one would undo the other, or their
// addresses were swapped, which would also swap their IDs and data.
func checkIdentity(p machine.Plan, targets, leaving map[string]Target) error {
	next := "if you renamed the machine, keep its old address and change the address in a separate run; if its disk was cloned, remove " + machine.ManifestDir + " on the clone"
	if _, declared := targets[p.Was]; declared {
		next = "correct the addresses in the stack file; if its disk was cloned, remove " + machine.ManifestDir + " on the clone"
	} else if _, leaves := leaving[p.Was]; !leaves {
		return nil
	}
	return &machine.Refusal{Machine: p.Machine, Reasons: []machine.Reason{{
		Check: machine.CheckName, Found: "its manifests identify it as machine " + p.Was, Expected: "a host other than " + p.Was, Next: next,
	}}}
}

// removals adds a removal plan to plans for each reachable leaving machine.
func removals(leaving map[string]DepartingMachine, reachable map[string]Target, observations map[string]Observation, plans map[string]machine.Plan) error {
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

// uninstallReplaced uninstalls the replaced machines whose servers are down, unless the step handles them itself. The step may
// start their successors, and a reboot would then start a second server with the same ID. Only the last step deletes their data.
func (f *Fleet) uninstallReplaced(ctx context.Context, s Step, reachable map[string]Target, change Change) error {
	return f.each(reachable, func(name string, t Target) error {
		if _, changed := s.States[name]; changed || slices.Contains(s.Leaving, name) || !change.Leaving[name].Replaced {
			return nil
		}
		is, err := f.observe(ctx, t)
		if err != nil {
			return err
		}
		const deleteData = false
		plan, err := machine.Removal(name, change.Leaving[name].State, is, deleteData)
		stopsServer := func(step machine.Step) bool {
			auxiliary := slices.Contains(t.State.AuxiliaryUnits, step.Target)
			return step.Action == machine.Stop && !auxiliary && is.Services[step.Target].Running()
		}
		if err != nil || slices.ContainsFunc(plan.Steps, stopsServer) {
			return err
		}
		return f.run(ctx, t, machine.Explain(plan, is), machine.Switch, change)
	})
}

// mayLeave calls g.MayLeave unless g is nil.
func mayLeave(ctx context.Context, g Guard, unreachable map[string]error, plans map[string]machine.Plan) error {
	if g == nil {
		return nil
	}
	var interrupted []string
	for _, name := range slices.Sorted(maps.Keys(plans)) {
		if plans[name].Interrupts() {
			interrupted = append(interrupted, name)
		}
	}
	if err := g.MayLeave(ctx, slices.Sorted(maps.Keys(unreachable)), interrupted); err != nil {
		return fmt.Errorf("no changes were made: %w", err)
	}
	return nil
}
