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

	"weir/provision/machine"
	"weir/provision/rollout"
	"weir/provision/timeout"
)

// Plan lists what Apply, or Remove, would do to the machines of a component. It is data: a
// preview shows it, and programs read it.
type Plan struct {
	// Machines are by name. Their steps of the phase "stage" go first, on all
	// machines at the same time; those of the phase "switch" follow in Order;
	// those of the phase "finish" come when all machines are done.
	Machines []MachinePlan `json:"machines"`
	Order    Order         `json:"order,omitzero"`
}

// MachinePlan lists what would be done to one machine. One without a name is for the
// cluster, which is asked to do something itself.
type MachinePlan struct {
	machine.Plan
	// Unreachable says why the machine could not be looked at: its steps are not known.
	Unreachable string `json:"unreachable,omitempty"`
	// Later says why the machine's part of the change waits: its steps are not among Steps.
	Later string `json:"later,omitempty"`
	// Refused says why a removal would not touch the machine.
	Refused string `json:"refused,omitempty"`
	// Assumed says why the steps are based on an assumption: the machine was not looked at.
	Assumed string `json:"assumed,omitempty"`
	// Scripts are the scripts that the machine would be sent, where they were asked for.
	Scripts []machine.ShownScript `json:"scripts,omitempty"`
}

// Order says which machines are switched when.
type Order struct {
	// AtOnce are switched first and together: nothing runs there that a change
	// would interrupt.
	AtOnce []string `json:"atOnce,omitempty"`
	// OneByOne are the machines with services to interrupt, in the present order; the order
	// is asked for again before each.
	OneByOne []rollout.Turn `json:"oneByOne,omitempty"`
	// Replaced are stopped before anything else: other machines take their places.
	Replaced []string `json:"replaced,omitempty"`
	// Steps are the parts in which the change is made, one after the other, as the
	// cluster is now: AtOnce and OneByOne hold within each. It is empty where one does.
	Steps []string `json:"steps,omitempty"`
	// Final is the first of Steps that cannot be undone; empty where there is none.
	Final string `json:"final,omitempty"`
	// Gates are waited for around each of OneByOne, and at the end.
	Gates rollout.Conditions `json:"gates,omitzero"`
	// Unknown says why the cluster did not tell the order, or the changes that it would
	// make itself at the end; OneByOne may be by name then.
	Unknown string `json:"unknown,omitempty"`
}

// Absent is a machine that is not asked, as it is known not to answer.
type Absent struct {
	Why string
	// Taken is the assumed state of the machine; nil where there is no assumption.
	Taken *machine.Observed
	// Starts says that the change starts the machine first: others need not wait for it.
	Starts bool
}

// Plan returns what Apply would do to the targets, without changing anything. The error
// says why Apply would refuse, or fail for want of a package; the plan then holds what is
// known all the same.
//
// Of change only the machines that leave count, and the guard that is asked about them.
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
		if a.Taken == nil && !a.Starts && change.Had[name] && len(change.Leaving) == 0 {
			later[name] = errors.New(a.Why)
		}
	}
	change.Guard = deferDependents(ctx, change.Guard, plans, later)
	var all []MachinePlan
	for name, t := range targets {
		m := MachinePlan{Plan: plans[name]}
		if why := later[name]; why != nil && len(m.Steps) > 0 {
			m.Plan, m.Later = machine.Plan{}, why.Error()
		}
		if a, gone := absent[name]; gone && a.Taken != nil {
			m.Plan, m.Assumed = machine.Explain(machine.Diff(name, t.State, *a.Taken), *a.Taken), a.Why
		} else if gone {
			m.Unreachable = a.Why
		} else if err := observations[name].Err; err != nil {
			m.Unreachable = err.Error()
		}
		m.Machine = name
		all = append(all, m)
	}
	if (Plan{Machines: all}).Seen() { // where all is yet to be made, there is nobody to ask
		_, refused := mayStart(ctx, change.Guard, startsOf(all))
		// The ensemble of a first installation is made before its brokers are.
		if _, unanswered := errors.AsType[*rollout.UnansweredError](refused); refused != nil && !unanswered {
			err = errors.Join(err, fmt.Errorf("nothing was changed: %w", refused))
		}
	} else if mayBeNew := change.Guard.MayBeNew; mayBeNew != nil && len(change.Leaving) == 0 && !slices.ContainsFunc(all, func(m MachinePlan) bool { return m.Assumed == "" }) {
		err = errors.Join(err, mayBeNew())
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
	p.Order.OneByOne = slices.DeleteFunc(p.Order.OneByOne, func(t rollout.Turn) bool {
		replaced := change.Leaving[t.Machine].Replaced
		if replaced {
			p.Order.Replaced = append(p.Order.Replaced, t.Machine)
		}
		return replaced
	})
	return p, errors.Join(err, mayLeave(ctx, change.Guard, unreachable, plans))
}

// PlanRemoval says what Remove would do, from what was seen of the targets.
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
	p.Order.AtOnce, p.Order.OneByOne = switched(p.Machines), nil // a removal keeps nothing running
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

// switched are the machines that have something to switch.
func switched(machines []MachinePlan) []string {
	var names []string
	for _, m := range machines {
		if len(m.In(machine.Switch)) > 0 {
			names = append(names, m.Machine)
		}
	}
	return names
}

// Later returns the machines whose part of the change waits, or would, as they do not answer.
func (p Plan) Later() []string {
	var names []string
	for _, m := range p.Machines {
		if m.Later+m.Unreachable != "" {
			names = append(names, m.Machine)
		}
	}
	return names
}

// Empty says that nothing would be done anywhere.
func (p Plan) Empty() bool {
	return !slices.ContainsFunc(p.Machines, func(m MachinePlan) bool { return !m.Plan.Empty() })
}

// Seen says that a machine was looked at.
func (p Plan) Seen() bool {
	return slices.ContainsFunc(p.Machines, func(m MachinePlan) bool { return m.Unreachable+m.Assumed == "" })
}

// arrangeTimeout bounds the wait for a cluster to say who leads: one that runs
// does so in milliseconds, and a plan is of use without.
const arrangeTimeout = 5 * time.Second

// Arrange asks the guard in which order the machines would be taken that have
// services to interrupt, and what the cluster itself would change at the end. A plan is of use
// without these answers. The error is that of a guard which refuses the change for good: a
// *backoff.PermanentError.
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
	for _, t := range p.Order.OneByOne {
		pending = append(pending, t.Machine)
	}
	if len(pending) > 0 {
		p.Order.Gates = g.Conditions
		turns, err := g.Order(ctx, pending)
		if err != nil {
			return err
		}
		p.Order.OneByOne = turns
		if err := p.planSteps(ctx, g); err != nil {
			return err
		}
	}
	if g.Foretell == nil {
		return nil
	}
	last, err := g.Foretell(ctx, pending)
	for i, m := range p.Machines {
		p.Machines[i].Steps = append(m.Steps, last[m.Machine]...)
	}
	if cluster := last[""]; len(cluster) > 0 {
		p.Machines = append(p.Machines, MachinePlan{Plan: machine.Plan{Steps: cluster}})
	}
	return err
}

// pace asks in which steps the change is made.
func (p *Plan) planSteps(ctx context.Context, g Guard) error {
	if g.Steps == nil {
		return nil
	}
	all, err := g.Steps(ctx)
	for _, s := range all {
		if len(all) > 1 {
			p.Order.Steps = append(p.Order.Steps, s.Text)
		}
		if s.Final && p.Order.Final == "" {
			p.Order.Final = s.Text
		}
	}
	return err
}

// Script adds what each machine would be sent. The sizes of releases are part
// of that: packs is asked for those that would be sent.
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
