package fleet

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"
	"time"

	"github.com/cenkalti/backoff/v5"

	"weir/provision/fleet/rollout"
	"weir/provision/machine"
	"weir/provision/machine/mount"
	"weir/provision/remote/timeout"
)

// Plan lists what Apply or Remove would do to the machines of a component. It is shown in previews and is also
// meant to be read by programs.
type Plan struct {
	// Machines is sorted by name. The "stage" steps run first, on all machines concurrently. The "switch" steps
	// follow as described by Order, and the "finish" steps run after all machines are done.
	Machines []MachinePlan `json:"machines"`
	Order    Order         `json:"order,omitzero"`
}

// MachinePlan lists the planned steps for one machine. A plan without a machine name holds cluster-level steps.
type MachinePlan struct {
	machine.Plan
	// Unreachable is the reason why the machine could not be inspected. Its steps are then unknown.
	Unreachable string `json:"unreachable,omitempty"`
	// Later is the reason why the machine's changes are deferred. Deferred steps are not listed in Steps.
	Later string `json:"later,omitempty"`
	// Refused is the reason why a removal would leave the machine untouched.
	Refused string `json:"refused,omitempty"`
	// Assumed is the reason why the steps are based on an assumed state instead of an inspection of the
	// machine.
	Assumed string `json:"assumed,omitempty"`
	// Scripts are the scripts that would be sent to the machine. They are included only on request.
	Scripts []machine.ShownScript `json:"scripts,omitempty"`
}

// Order describes the order in which machines are switched.
type Order struct {
	// AtOnce lists the machines that are switched first, concurrently, because the change interrupts nothing on
	// them.
	AtOnce []string `json:"atOnce,omitempty"`
	// OneByOne lists the machines whose services are interrupted, in the current order. Those with the same batch
	// number restart together. The order is recomputed before each batch.
	OneByOne []rollout.Turn `json:"oneByOne,omitempty"`
	// Replaced lists the machines that are stopped first because other machines replace them.
	Replaced []string `json:"replaced,omitempty"`
	// Steps lists the sequential steps of a multi-step change, based on the current state of the cluster.
	// AtOnce and OneByOne apply within each step. Steps is empty for a single-step change.
	Steps []string `json:"steps,omitempty"`
	// Final is the first of Steps that cannot be undone. It is empty if all steps are reversible.
	Final string `json:"final,omitempty"`
	// Gates describes the health checks before and after each machine in OneByOne, and at the end of the
	// change.
	Gates rollout.Conditions `json:"gates,omitzero"`
	// Unknown is the reason why the order or the final cluster-level steps could not be determined. In that
	// case OneByOne may simply be sorted by name.
	Unknown string `json:"unknown,omitempty"`
}

// Absent describes a machine that is not contacted because it is known to be unreachable.
type Absent struct {
	Reason string
	// Assumed is the assumed state of the machine, or nil if nothing is assumed.
	Assumed *machine.Observed
	// Starts is true if the change starts the machine first, so other machines do not have to be deferred.
	Starts bool
}

// Plan returns what Apply would do to the targets, without changing anything. It returns an error if Apply
// would be refused or would fail because a package is unavailable. Even then, the plan contains everything that
// is known.
//
// Plan uses only the Leaving, Installed, Guard and IfNew fields of change.
func (f *Fleet) Plan(ctx context.Context, targets map[string]Target, absent map[string]Absent, change Change) (Plan, error) {
	reachable, unreachable := f.splitByReachability(ctx, change.Leaving)
	present := maps.Clone(targets)
	maps.DeleteFunc(present, func(name string, _ Target) bool { _, gone := absent[name]; return gone })
	observations := f.Observe(ctx, present)
	plans, err := f.compare(ctx, present, reachable, observations)
	if err == nil {
		err = f.each(present, func(name string, t Target) error { return f.installable(ctx, t, plans[name]) })
	}
	later := map[string]error{}
	for name, a := range absent {
		if a.Assumed == nil && !a.Starts && change.Installed[name] && len(change.Leaving) == 0 {
			later[name] = errors.New(a.Reason)
		}
	}
	change.Guard = deferDependents(ctx, change.Guard, plans, later)
	var all []MachinePlan
	for name, t := range targets {
		m := MachinePlan{Plan: plans[name]}
		if why := later[name]; why != nil && len(m.Steps) > 0 {
			m.Plan, m.Later = machine.Plan{}, why.Error()
		}
		if a, gone := absent[name]; gone && a.Assumed != nil {
			m.Plan, m.Assumed = machine.Explain(machine.Diff(name, t.State, *a.Assumed), *a.Assumed), a.Reason
		} else if gone {
			m.Unreachable = a.Reason
		} else if err := observations[name].Err; err != nil {
			m.Unreachable = err.Error()
		}
		m.Machine = name
		all = append(all, m)
	}
	if missesDisk(observations) { // the guard would describe a rebuild on the wrong disk
		return planOf(all), err
	}
	if (Plan{Machines: all}).AnyInspected() { // if no machine exists yet, there is no cluster to query
		_, refused := mayStart(ctx, change.Guard, startsOf(all))
		// Tolerate an unreachable ensemble, because a first installation has not created it yet when the
		// brokers are planned.
		if _, unanswered := errors.AsType[*rollout.QueryError](refused); refused != nil && !unanswered {
			err = errors.Join(err, fmt.Errorf("no changes were made: %w", refused))
		}
	} else if change.IfNew != nil && len(change.Leaving) == 0 && !slices.ContainsFunc(all, func(m MachinePlan) bool { return m.Assumed == "" }) {
		err = errors.Join(err, change.IfNew)
	}
	if len(change.Leaving) == 0 {
		return planOf(all), err
	}
	leaves := map[string]machine.Plan{}
	err = errors.Join(err, removals(change.Leaving, reachable, f.Observe(ctx, reachable), leaves))
	for name, plan := range leaves {
		all, plans[name] = append(all, MachinePlan{Plan: plan}), plan
	}
	for name, why := range unreachable {
		all = append(all, MachinePlan{Plan: machine.Plan{Machine: name}, Unreachable: left(name, change.Leaving[name].State, why).Error()})
	}
	p := planOf(all)
	for _, m := range p.Machines {
		if change.Leaving[m.Machine].goesFirst(m.Plan) {
			p.Order.Replaced = append(p.Order.Replaced, m.Machine)
			p.Order.AtOnce = slices.DeleteFunc(p.Order.AtOnce, func(name string) bool { return name == m.Machine })
			p.Order.OneByOne = slices.DeleteFunc(p.Order.OneByOne, func(t rollout.Turn) bool { return t.Machine == m.Machine })
		}
	}
	return p, errors.Join(err, mayLeave(ctx, change.Guard, unreachable, plans))
}

// missesDisk reports whether a data directory on any of the machines is not on its disk.
func missesDisk(observations map[string]Observation) bool {
	for _, o := range observations {
		if slices.ContainsFunc(o.Observed.Mounts, mount.Directory.Misplaced) {
			return true
		}
	}
	return false
}

// PlanRemoval returns what Remove would do, based on the given observations of the targets.
func PlanRemoval(targets map[string]Target, observations map[string]Observation, deleteData bool) Plan {
	var all []MachinePlan
	for name, t := range targets {
		s, m := observations[name], MachinePlan{}
		plan, err := machine.Removal(name, t.State, s.Observed, deleteData)
		switch {
		case s.Err != nil:
			m.Unreachable = s.Err.Error()
		case err != nil:
			m.Refused = err.Error()
		default:
			m.Plan = machine.Explain(plan, s.Observed)
		}
		m.Machine = name
		all = append(all, m)
	}
	p := planOf(all)
	p.Order.AtOnce, p.Order.OneByOne = switched(p.Machines), nil // a removal stops everything, so no rolling order is needed
	return p
}

func planOf(machines []MachinePlan) Plan {
	slices.SortFunc(machines, func(a, b MachinePlan) int { return strings.Compare(a.Machine, b.Machine) })
	p := Plan{Machines: machines}
	for _, m := range machines {
		switch {
		case m.Interrupts():
			p.Order.OneByOne = append(p.Order.OneByOne, rollout.Turn{Machine: m.Machine})
		case len(m.In(machine.Switch)) > 0:
			p.Order.AtOnce = append(p.Order.AtOnce, m.Machine)
		}
	}
	return p
}

// switched returns the machines that have steps in the switch phase.
func switched(machines []MachinePlan) []string {
	var names []string
	for _, m := range machines {
		if len(m.In(machine.Switch)) > 0 {
			names = append(names, m.Machine)
		}
	}
	return names
}

// Deferred returns the machines that are unreachable or whose changes are deferred.
func (p Plan) Deferred() []string {
	var names []string
	for _, m := range p.Machines {
		if m.Later+m.Unreachable != "" {
			names = append(names, m.Machine)
		}
	}
	return names
}

// Empty reports whether no machine has any steps.
func (p Plan) Empty() bool {
	return !slices.ContainsFunc(p.Machines, func(m MachinePlan) bool { return !m.Plan.Empty() })
}

// AnyInspected reports whether at least one machine was actually inspected.
func (p Plan) AnyInspected() bool {
	return slices.ContainsFunc(p.Machines, func(m MachinePlan) bool { return m.Unreachable+m.Assumed == "" })
}

// arrangeTimeout limits the wait for a cluster to report its leaders. A running cluster responds in
// milliseconds, and a plan is still useful without the order.
const arrangeTimeout = 5 * time.Second

// Arrange uses the guard to fill in the restart order and the final cluster-level steps. Failures are recorded
// in p.Order.Unknown, because a plan is still useful without this information. Arrange returns an error only if
// the guard rejects the change with a *backoff.PermanentError.
func (p *Plan) Arrange(ctx context.Context, g Guard) error {
	ctx, cancel := timeout.Limit(ctx, arrangeTimeout)
	defer cancel()
	err := p.arrange(ctx, g)
	if err != nil {
		p.Order.Unknown = err.Error()
	}
	if _, refused := errors.AsType[*backoff.PermanentError](err); refused {
		return err
	}
	return nil
}

func (p *Plan) arrange(ctx context.Context, g Guard) error {
	var pending []string
	var steps []Step
	for _, t := range p.Order.OneByOne {
		pending = append(pending, t.Machine)
	}
	if len(pending) > 0 {
		p.Order.Gates = Describe(g, len(p.Order.AtOnce) > 0)
		turns, err := orderFor(g, p.Machines)(ctx, pending)
		if err != nil {
			return err
		}
		p.Order.OneByOne = turns
		if steps, err = p.planSteps(ctx, g); err != nil {
			return err
		}
	} else if len(p.Order.AtOnce) > 0 { // later steps may restart the services that the first one starts
		var err error
		if steps, err = p.planSteps(ctx, g); errors.As(err, new(*backoff.PermanentError)) {
			return err
		}
	}
	restarts := restartsOf(steps, p.Machines)
	for _, m := range p.Machines {
		if slices.Contains(pending, m.Machine) {
			restarts = append(restarts, m.Plan)
		}
	}
	last, err := g.FinalSteps(ctx, restarts)
	for i, m := range p.Machines {
		p.Machines[i].Steps = withGuardSteps(m.Steps, last[m.Machine])
	}
	if cluster := last[""]; len(cluster) > 0 {
		p.Machines = append(p.Machines, MachinePlan{Plan: machine.Plan{Steps: cluster}})
	}
	return err
}

// withGuardSteps appends a guard's steps to a machine's, except that those of the stage phase precede the switch.
func withGuardSteps(steps, more []machine.Step) []machine.Step {
	for _, s := range more {
		at := slices.IndexFunc(steps, func(other machine.Step) bool { return other.Phase != machine.Stage })
		if at < 0 || s.Phase != machine.Stage {
			at = len(steps)
		}
		steps = slices.Insert(slices.Clip(steps), at, s)
	}
	return steps
}

// restartsOf returns the restarts that steps perform by themselves. Each is followed by the changes that its machine still
// awaits by then.
func restartsOf(steps []Step, machines []MachinePlan) (restarts []machine.Plan) {
	changed := map[string]machine.State{}
	for _, s := range steps {
		for _, m := range machines {
			if !slices.Contains(s.On, m.Machine) {
				continue
			}
			restart := restartPlan(m.Machine, s.Restart)
			if _, done := changed[m.Machine]; !done {
				restart.Steps = append(restart.Steps, m.In(machine.Switch)...)
			}
			restarts = append(restarts, restart)
		}
		maps.Copy(changed, s.States)
	}
	return restarts
}

// planSteps records and returns the steps that the guard splits the change into.
func (p *Plan) planSteps(ctx context.Context, g Guard) ([]Step, error) {
	all, err := g.Steps(ctx)
	for _, s := range all {
		if len(all) > 1 || s.Do != nil { // the declared state follows an operation
			p.Order.Steps = append(p.Order.Steps, s.Text)
		}
		if s.Final && p.Order.Final == "" {
			p.Order.Final = s.Text
		}
	}
	return all, err
}

// Script adds the scripts that each machine would be sent. They include the size of each release to upload,
// which Script gets from packs.
func (p *Plan) Script(ctx context.Context, holder string, packs machine.Packs) error {
	for i, m := range p.Machines {
		if m.Unreachable != "" {
			continue
		}
		var err error
		if p.Machines[i].Scripts, err = machine.Scripts(ctx, m.Plan, holder, packs); err != nil {
			return err
		}
	}
	return nil
}
