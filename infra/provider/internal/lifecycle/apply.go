package lifecycle

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"
	"sync"

	"weir/infra/provider/internal/recorder"
	"weir/provision/fleet"
	"weir/provision/kafka/data/expiry"
	"weir/provision/kafka/procedure/receipt/probe"
	"weir/provision/machine"
	"weir/provision/message/hint"
	"weir/provision/remote/parallel"
	"weir/provision/workstation/consent"
)

// Guarded bundles the guard for a component's change with extra data needed for the plan and the receipt.
type Guarded struct {
	// Prerequisite, if not nil, has to run before the change can be checked or planned. The other fields are then empty.
	Prerequisite Prerequisite
	// Guard is nil if the machines are independent of each other.
	Guard fleet.Guard
	// Confirmed, if not nil, checks that the operator has confirmed any irreversible step. It must pass before the change is applied.
	Confirmed func(context.Context) error
	// IfNew, if not nil, is the reason why the declaration cannot be applied to new machines.
	IfNew error
	// Probe sends canary traffic to the cluster during the change. It is nil if the cluster cannot be probed.
	Probe *probe.Probe
	// Pacing applies to each restart.
	Pacing fleet.Pacing
	// Expiries lists the records that the change expires.
	Expiries []expiry.Expiry
	// Notes, if not nil, returns the harm that a plan can do, and its other remarks. Either can be empty.
	Notes func(context.Context, fleet.Order) (harm, remarks string)
}

// Prerequisite is an operation that precedes a change. A preview shows its description instead of a plan.
type Prerequisite interface {
	fmt.Stringer
	Run(context.Context) error
}

// readyGuard returns a guard, after it has run the guard's prerequisite. The preview of such a change could not check it, so
// check does that before any machine is modified.
func readyGuard(ctx context.Context, guard func() (Guarded, error), check func(fleet.Guard) error) (Guarded, error) {
	g, err := guard()
	if err != nil || g.Prerequisite == nil {
		return g, err
	}
	if err := g.Prerequisite.Run(ctx); err != nil {
		return g, err
	}
	if g, err = guard(); err == nil && g.Prerequisite != nil {
		err = hint.Wrap(errors.New("servers were stopped again while the update was starting them"), "run `ops up` again")
	}
	if err != nil {
		return g, err
	}
	return g, check(g.Guard)
}

// apply brings the machines to their desired state and reports each step.
func (e *Env) apply(ctx context.Context, ts Targets, change fleet.Change) error {
	a := recorder.From(ctx)
	a.Redact(ts)
	change.Step, change.Gate = recorder.StepReporter(ctx), recorder.GateReporter(ctx)
	change.OnWarning = func(name, text string) { recorder.Warn(ctx, name+": "+text) }
	left := change.OnLeftBehind
	change.OnLeftBehind = func(l *fleet.LeftBehindError) {
		if left == nil {
			recorder.Warn(ctx, l.Error())
			return
		}
		recorder.Warn(ctx, fmt.Sprintf("machine %s is being removed but is unreachable; once it is reachable, the next `ops up` will remove %s from it and keep its data", l.Machine, cmp.Or(strings.Join(l.Services, ", "), "weir's files")))
		left(l)
	}
	watched, stop := recorder.WatchSteps(ctx)
	defer stop()
	err := e.Fleet.Apply(watched, ts, change)
	a.Failed(err)
	return err
}

// applyWithProbe is like apply, but also produces a receipt if the change interrupts running brokers.
func (e *Env) applyWithProbe(ctx context.Context, ts Targets, change fleet.Change, w *probe.Probe) error {
	if w == nil {
		return e.apply(ctx, ts, change)
	}
	if len(change.Leaving) > 0 { // canary data from a killed run may still be on the departing machines
		_, _ = w.Clear(ctx) // best effort; the guard retries and reports unreachable brokers
	}
	change.Canary, w.Leaving = w, slices.Collect(maps.Keys(change.Leaving))
	err := e.apply(ctx, ts, change)
	r, lost := w.End(context.WithoutCancel(ctx))
	if r != nil {
		recorder.Receipt(ctx, r)
	}
	if err == nil && lost != nil {
		err = lost
		recorder.From(ctx).Failed(err)
	}
	return err
}

// remove uninstalls a component from every machine listed in its current or earlier arguments.
func (e *Env) remove(ctx context.Context, all ...Component) error {
	ts, err := allTargets(all)
	if err != nil {
		return err
	}
	a := recorder.From(ctx)
	a.Redact(ts)
	abandons, err := e.checkAbandoned(ctx, ts)
	if err != nil {
		return err
	}
	var left func(*fleet.LeftBehindError)
	if e.SkipUnreachable || abandons {
		left = func(l *fleet.LeftBehindError) { recorder.Warn(ctx, l.Error()) }
	}
	err = e.Fleet.Remove(ctx, ts, e.DeletesData(all...), recorder.StepReporter(ctx), left)
	a.Failed(err)
	return err
}

// checkAbandoned reports whether a removal under the Pulumi CLI skips unreachable machines. It fails unless the user has named
// all of them.
func (e *Env) checkAbandoned(ctx context.Context, ts Targets) (bool, error) {
	if !recorder.UnderCLI(ctx) {
		return false, nil
	}
	var mu sync.Mutex
	var unreachable []string
	err := parallel.Each(slices.Sorted(maps.Keys(ts)), func(name string) error {
		err := e.Fleet.Pool.Connect(ctx, ts[name].Host)
		mu.Lock()
		defer mu.Unlock()
		if err != nil {
			unreachable = append(unreachable, name)
		}
		if slices.Contains(e.Abandoned, name) {
			return nil
		}
		return err
	})
	if ctx.Err() != nil {
		return false, ctx.Err()
	}
	names := slices.Compact(slices.Sorted(slices.Values(slices.Concat(unreachable, e.Abandoned))))
	return len(unreachable) > 0, hint.Wrap(err, "restore the connection, or leave weir's services and files in place by repeating the command with %s=%s",
		consent.AbandonVariable, strings.Join(names, ","))
}

// Unconfirmed explains why data is kept even though deleteData was applied.
const Unconfirmed = "deletion was not confirmed with --yes-delete-data"

// dataNote returns a note explaining why a removal keeps the data, or "" if no data is kept.
func (e *Env) dataNote(ts Targets, all []Component) string {
	for _, t := range ts {
		if !slices.ContainsFunc(t.State.Directories, func(d machine.Directory) bool { return d.Data }) {
			continue
		}
		switch {
		case !allowDeletion(all):
			if strings.HasPrefix(t.State.Component, "job-") { // jobs have no deleteData key in the stack file
				return "data is kept on machine " + t.State.Machine
			}
			return "data is kept: deleteData was not set"
		case e.KeepData:
			return "data is kept: " + Unconfirmed
		}
	}
	return ""
}

// DeletesData reports whether removing the components deletes their data. This requires that deleteData was
// applied earlier and that the user confirmed the deletion.
func (e *Env) DeletesData(cs ...Component) bool {
	return !e.KeepData && allowDeletion(cs)
}

// allowDeletion reports whether all of the components set deleteData.
func allowDeletion(cs []Component) bool {
	return !slices.ContainsFunc(cs, func(c Component) bool { return !c.DeletesData() })
}
