package fleet

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"

	"weir/provision/fleet/lockset"
	"weir/provision/fleet/rollout"
	"weir/provision/machine"
	"weir/provision/machine/mount"
	"weir/provision/message/hint"
	"weir/provision/remote"
)

// Change holds the safety checks for the disruptive part of a change, and the callbacks that report its
// progress.
type Change struct {
	// Guard is nil if the servers are independent of each other.
	Guard Guard
	// Confirmed, if not nil, checks that the operator has confirmed any irreversible step, before any machine is locked.
	Confirmed func(context.Context) error
	// IfNew, if not nil, is the reason why a plan is refused if none of the machines exist yet.
	IfNew error
	// Packs returns the packed release when a machine needs one.
	Packs machine.Packs
	// Step is called for each step that a machine completes. Gate is called for ordering and health check
	// events. Either may be nil.
	Step func(machine.Event)
	Gate func(rollout.Event)
	// Canary, if not nil, is a canary client that uses the cluster during the change.
	Canary Canary
	// Pacing requires a Guard.
	Pacing Pacing
	// Leaving are the machines that the component is being removed from. Unreachable ones are skipped and
	// reported to Left, if it is not nil.
	Leaving      map[string]DepartingMachine
	OnLeftBehind func(*LeftBehindError)
	// Installed is the set of machines that already have the component. If Later is set, unreachable machines in Had
	// do not block the change. Later is called with the reason for each machine whose changes are deferred,
	// either because it is unreachable or because it must not restart while another machine is.
	Installed  map[string]bool
	OnDeferred func(machine string, why error)
	// OnStart, if not nil, is called before the first machine is changed. If Apply fails without calling it,
	// nothing was changed.
	OnStart func()
	// OnWarning, if not nil, is called with each warning of a machine's precheck, and for each server that crashes during a rolling restart.
	OnWarning func(machine, text string)
}

// Apply brings all targets to their declared states. It changes nothing unless every machine is reachable (or
// can be deferred), is not locked by another run, and meets the requirements of its state. The stage phase runs
// on all machines concurrently. Machines with running services are then switched one at a time, or in the batches
// of change.Guard, subject to its gates.
//
// Leaving machines take part in the same order and pass the same gates, except that machines being replaced go
// first. If the guard returns steps, the change is applied in those steps.
func (f *Fleet) Apply(ctx context.Context, targets map[string]Target, change Change) error {
	if change.Confirmed != nil {
		if err := change.Confirmed(ctx); err != nil {
			return fmt.Errorf("no changes were made: %w", err)
		}
	}
	reachable, unreachable := f.splitByReachability(ctx, change.Leaving)
	targets, later := f.deferUnreachable(ctx, targets, change)
	all := maps.Clone(targets)
	maps.Copy(all, reachable)
	ctx, unlock, err := f.lock(ctx, all)
	if err != nil {
		return err
	}
	defer unlock()
	plans, err := f.plans(ctx, targets, reachable, change.Leaving)
	if err != nil {
		return err
	}
	if len(later) > 0 {
		change.Guard = deferDependents(ctx, change.Guard, plans, later)
		for _, why := range later {
			if _, refused := errors.AsType[NotDeferrable](why); refused {
				return ExplainUnreachable(fmt.Errorf("no changes were made: %w", why))
			}
		}
		for _, name := range slices.Sorted(maps.Keys(later)) {
			delete(targets, name)
			delete(all, name)
			delete(plans, name)
			change.OnDeferred(name, later[name])
		}
		idle := !slices.ContainsFunc(slices.Collect(maps.Values(plans)), func(p machine.Plan) bool { return !p.Empty() })
		if idle && len(change.Leaving) == 0 { // nothing to do, and the cluster may never become healthy with a machine down
			return nil
		}
	}
	if len(change.Leaving) > 0 {
		if err := mayLeave(ctx, change.Guard, unreachable, plans); err != nil {
			return err
		}
	}
	first := len(later)+len(change.Leaving) == 0 && findsNothing(plans)
	tried, cancel := f.beginTrials(ctx, all, plans, change, !first)
	defer cancel()
	if _, err := mayStart(ctx, change.Guard, startsOf(plansOf(plans, slices.Sorted(maps.Keys(plans))))); err != nil {
		return fmt.Errorf("no changes were made: %w", err)
	}
	for _, name := range slices.Sorted(maps.Keys(unreachable)) {
		if change.OnLeftBehind != nil {
			change.OnLeftBehind(left(name, change.Leaving[name].State, unreachable[name]))
		}
	}
	if change.OnStart != nil {
		change.OnStart()
	}
	if err := f.phase(ctx, all, plans, machine.Stage, change); err != nil {
		return err
	}
	if err := tried(); err != nil {
		return err
	}
	if err := lockset.Renew(ctx); err != nil {
		return err
	}
	current, last, err := f.runIntermediateSteps(ctx, targets, reachable, plans, change)
	if err == nil {
		err = withEvents(change, last.Text, func() error { return f.switchOver(ctx, all, current, last.Gates, change) })
	}
	if err != nil && first {
		return f.explainFirstStart(ctx, all, plans, err)
	}
	return err
}

func (f *Fleet) installable(ctx context.Context, t Target, p machine.Plan) error {
	refusal := &machine.Refusal{Machine: p.Machine}
	for pack, manager := range p.Packages() {
		if pack.Optional {
			continue
		}
		why, err := machine.Installable(ctx, f.Pool.On(t.Host), pack, manager)
		if err != nil {
			return err
		}
		if why != "" {
			refusal.Reasons = append(refusal.Reasons, machine.Missing(pack, why))
		}
	}
	if len(refusal.Reasons) == 0 {
		return nil
	}
	return refusal
}

// compare computes the plan for every observed target. It returns an error if any machine must not be changed.
// leaving are the machines that the component is removed from in the same change.
func (f *Fleet) compare(ctx context.Context, targets, leaving map[string]Target, observations map[string]Observation) (map[string]machine.Plan, error) {
	plans := make(map[string]machine.Plan, len(targets))
	var errs []error
	for _, name := range slices.Sorted(maps.Keys(targets)) {
		s := observations[name]
		if s.Err != nil {
			errs = append(errs, s.Err)
			continue
		}
		if err := machine.Refuse(name, targets[name].State, s.Observed); err != nil {
			errs = append(errs, err)
		}
		plans[name] = machine.Explain(machine.Diff(name, targets[name].State, s.Observed), s.Observed)
		errs = append(errs, checkIdentity(plans[name], targets, leaving))
	}
	errs = append(errs, checkFixed(targets, observations))
	if err := errors.Join(errs...); err != nil {
		return plans, err
	}
	return plans, f.checkConnectivity(ctx, targets, observations)
}

// checkConnectivity verifies that a machine can reach its peers before a component is first installed on it.
func (f *Fleet) checkConnectivity(ctx context.Context, targets map[string]Target, observations map[string]Observation) error {
	installed := func(name string) bool {
		_, found := observations[name].Observed.Manifests[targets[name].State.Component]
		return found
	}
	return f.each(targets, func(name string, t Target) error {
		if installed(name) {
			return nil
		}
		unreachable, err := machine.Unreachable(ctx, f.Pool.On(t.Host), t.State.Requires.Reach)
		if err != nil || len(unreachable) == 0 {
			return err
		}
		reason := machine.UnreachableReason(unreachable)
		if slices.ContainsFunc(slices.Collect(maps.Keys(targets)), installed) {
			reason.Next += "; if that machine is down, start it; " + ReplacementHint("OLD-NAME")
		}
		return &machine.Refusal{Machine: name, Reasons: []machine.Reason{reason}}
	})
}

func (f *Fleet) phase(ctx context.Context, targets map[string]Target, plans map[string]machine.Plan, phase machine.Phase, change Change) error {
	if err := lockset.Renew(ctx); err != nil {
		return err
	}
	return f.each(targets, func(name string, _ Target) error {
		return f.run(ctx, targets[name], plans[name], phase, change)
	})
}

func (f *Fleet) run(ctx context.Context, t Target, p machine.Plan, phase machine.Phase, change Change) error {
	if len(p.In(phase)) == 0 {
		return nil
	}
	// A rolling restart can reach a machine hours after it was observed.
	if dirs := t.State.DataDirs(); phase == machine.Switch && len(dirs) > 0 && p.Starts() {
		if err := mount.Check(ctx, f.Pool.On(t.Host), dirs...); err != nil {
			return err
		}
	}
	if err := lockset.CheckMachine(ctx, p.Machine); err != nil {
		return err
	}
	err := machine.Apply(ctx, f.Pool.On(t.Host), p, phase, change.Packs, change.Step)
	if errors.As(err, new(*remote.LostError)) {
		return hint.Wrap(err, "this run has lost the lock with the connection; rerun the command to resume")
	}
	return err
}

// switchOver runs the switch phase. It first stops the machines that are being replaced. It then starts all
// services that are stopped or crash-looping concurrently, and finally restarts the remaining machines in
// order. g holds the gates of the current step, and is nil if the servers are independent.
func (f *Fleet) switchOver(ctx context.Context, targets map[string]Target, plans map[string]machine.Plan, g Gates, change Change) error {
	r := rollout.Rollout{
		Switch: func(ctx context.Context, name string) error {
			return f.run(ctx, targets[name], plans[name], machine.Switch, change)
		},
		Observe: change.Gate, Probe: f.reachability(hostsOf(targets)), Leaving: slices.Sorted(maps.Keys(change.Leaving)),
	}
	stay := maps.Clone(targets)
	maps.DeleteFunc(stay, func(name string, _ Target) bool { _, leaves := change.Leaving[name]; return leaves })
	if g != nil {
		bypass := f.crashBypass(stay)
		attachGates(&r, g)
		r.Order = bypass.order(orderFor(g, plansOf(plans, slices.Sorted(maps.Keys(plans)))))
		r.Check, r.Before = bypass.before(f.watchBefore(stay, r.Check)), bypass.before(f.watchBefore(stay, r.Before))
		r.CheckData = func(ctx context.Context, batch []string) error { // a crash-looping machine is a batch of its own
			return bypass.before(func(ctx context.Context, _ string) error { return g.CheckData(ctx, batch) })(ctx, batch[0])
		}
		r.After = f.watchAfter(stay, plans, r.After)
	}
	first, names := r, slices.Sorted(maps.Keys(targets))
	for _, name := range names {
		if change.Leaving[name].goesFirst(plans[name]) {
			first.Running = append(first.Running, name)
		}
	}
	if err := beforeFirst(ctx, g, len(first.Running) > 0); err != nil {
		return err
	}
	first.Healthy = nil // the replacements have not started yet
	attachWitness(ctx, &first, change.Canary)
	if err := rollout.Run(ctx, first); err != nil {
		return f.rollBackTakeover(ctx, targets, plans, err)
	}
	// A crashed service may recover during any wait, so it is inspected after them.
	mayInterrupt := func(name string) bool { return plans[name].Recovered().Interrupts() }
	if err := beforeFirst(ctx, g, len(first.Running) == 0 && slices.ContainsFunc(names, mayInterrupt)); err != nil {
		return err
	}
	plans = f.markCrashLoops(ctx, stay, plans)
	for _, name := range names {
		switch p := plans[name]; {
		case len(p.In(machine.Switch)) == 0, slices.Contains(first.Running, name):
		case p.Interrupts():
			r.Running = append(r.Running, name)
		default:
			r.Fresh = append(r.Fresh, name)
		}
	}
	if err := startFirstWave(ctx, &r, g, plans); err != nil {
		return err
	}
	// Check Healthy even if there was nothing to do, because services on machines that have just booted may not
	// be ready yet.
	if g != nil {
		r.Healthy = f.watchCluster(stay, r.Healthy)
		r.Joined = f.watchCluster(stay, func(ctx context.Context) error { return g.Actions().Joined.Run(ctx, g.Joined) })
	}
	if len(startsOf(plansOf(plans, r.Fresh))) == 0 { // no service is joining, and a missing server may be the next one to be changed
		r.Joined = func(context.Context) error { return nil }
	}
	if err := f.attachPacing(ctx, &r, change.Pacing); err != nil {
		return err
	}
	attachWitness(ctx, &r, change.Canary)
	crashes := crashReporter{machines: f.runners(hostsOf(stay)), units: func(name string) []string { return serverUnits(stay[name]) }, warn: change.OnWarning}
	return f.rollBackTakeover(ctx, targets, plans, crashes.run(ctx, r))
}

// beforeFirst performs [Actions.BeforeFirst] if the first interruption is next. g may be nil.
func beforeFirst(ctx context.Context, g Gates, next bool) error {
	if g == nil || !next {
		return nil
	}
	return perform(ctx, g.Actions().BeforeFirst)
}
