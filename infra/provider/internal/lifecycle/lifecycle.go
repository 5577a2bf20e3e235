package lifecycle

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"reflect"
	"slices"
	"strings"

	"github.com/pulumi/pulumi-go-provider/infer"
	"github.com/pulumi/pulumi/sdk/v3/go/common/util/mapper"

	"weir/infra/provider/internal/adapter"
	"weir/infra/provider/internal/recorder"
	"weir/provision/fleet"
	"weir/provision/fleet/departure"
	"weir/provision/fleet/rollout"
	"weir/provision/message/hint"
	"weir/provision/workstation/runlog"
)

// Resource implements the operations of a resource. A is the component's argument type and S is its state type, which
// embeds A and [Seen]. Env, State and Args are required, and the other functions may be nil.
type Resource[A any, C interface {
	*A
	Component
}, S interface{ seen() Seen }] struct {
	Env func() *Env
	// State builds the stored state from the arguments and observations. Args extracts the arguments from a
	// stored state.
	State func(A, Seen) S
	Args  func(*S) *A
	// Certify sets the inputs named in Certified. It issues certificates and secrets that are missing or about to expire,
	// and carries over the rest from the previous arguments, which are zero for a new resource.
	Certify   func(ctx context.Context, now, was *A) error
	Certified []string
	// Guard returns the safety checks for a change. It receives the previous arguments, newest first, and the
	// machines that the change leaves. It is nil if the machines are independent of each other.
	Guard func(ctx context.Context, now *A, previous []*A, departures departure.List) (Guarded, error)
	// CheckDeclared replaces the guard in a preview whose inputs have unknown values.
	CheckDeclared func(now *A, previous []*A, departures departure.List) error
	// SingleInstance is true if the component has no guard, but must not run on two machines concurrently.
	SingleInstance bool
	// SpareGate returns the gate that passes once the cluster can lose a machine with its data. By default, that is
	// the guard's CanStop.
	SpareGate func(ctx context.Context, a *A, machine string) (func(context.Context) error, error)
	// CheckReturned and UnregisterReturned are the hooks of [departure.Uninstaller] for a machine that was removed while
	// it was unreachable, and has come back.
	CheckReturned, UnregisterReturned func(ctx context.Context, now *A, previous []*A, machine string) error
	// Hint returns a warning to show on every change, or "".
	Hint func(*A) string
	// Note returns a warning for the plan of an update, or "".
	Note func(now, was *A) string
	// Inspect inspects the cluster itself after the machines have been read.
	Inspect func(ctx context.Context, a *A, seen *Seen)
	// Done runs after a successful change.
	Done func(ctx context.Context, a *A)
}

// WireDependencies stops infer from making every output unknown when any input changes. The outputs follow from the inputs,
// so the provider compares them with the state instead.
func (Resource[A, C, S]) WireDependencies(f infer.FieldSelector, _ *A, state *S) {
	f.OutputField(state).AlwaysKnown()
}

// Create installs the component, or adopts the partial installation of a killed run. If it fails after changing
// a machine, the resource stays in the state, so that the next run resumes the change and a destroy cleans it
// up.
func (l Resource[A, C, S]) Create(ctx context.Context, req infer.CreateRequest[A]) (infer.CreateResponse[S], error) {
	res := infer.CreateResponse[S]{ID: req.Name, Output: l.State(req.Inputs, Seen{})}
	if req.DryRun {
		return res, l.preview(ctx, &req.Inputs, nil, previewContext{})
	}
	begun, _, err := l.apply(ctx, &req.Inputs, nil, nil)
	if begun && err != nil {
		res.Output, err = l.partialFailure(req.Inputs, nil, err)
	}
	return res, err
}

// Update brings the machines to their desired state. A preview shows the plan for all machines, even if one is
// unreachable. If it fails after changing a machine, the state keeps both the new and the previous arguments.
func (l Resource[A, C, S]) Update(ctx context.Context, req infer.UpdateRequest[A, S]) (infer.UpdateResponse[S], error) {
	previous, err := l.AppliedArgs(&req.State)
	if err == nil && !req.DryRun { // Check only sees the inputs, which predate a failed change unless there has been a refresh
		err = C(&req.Inputs).NodeIDs().retireSince(C(previous[0]).NodeIDs()).Err()
	}
	res := infer.UpdateResponse[S]{Output: l.State(req.Inputs, Seen{})}
	if err != nil {
		return res, err
	}
	if req.DryRun {
		return res, l.preview(ctx, &req.Inputs, previous, previewContext{anyMayBeMissing: true, known: *C(previous[0]).shown(), lost: req.State.seen().lost()})
	}
	begun, omitted, err := l.apply(ctx, &req.Inputs, previous, req.State.seen().lost())
	switch {
	case begun && err != nil:
		res.Output, err = l.partialFailure(req.Inputs, previous, err)
	case err == nil:
		res.Output, err = l.deferredState(req.Inputs, previous, req.State.seen(), omitted.deferred)
	}
	seen := res.Output.seen()
	seen.Lost = lostMachines(omitted.lost)
	res.Output = l.State(req.Inputs, seen)
	return res, err
}

// skipped lists the machines that a change did not apply to: those that were deferred, with the reason, and
// those that were removed while unreachable.
type skipped struct {
	deferred map[string]string
	lost     []departure.Lost
}

func (l Resource[A, C, S]) preview(ctx context.Context, a *A, previous []*A, x previewContext) error {
	unknown := hasUnknowns(C(a)) || len(adapter.UnknownInputs(ctx)) > 0
	declare := declarationOf
	if unknown {
		declare = partialDeclaration
	}
	now, err := declare(C(a))
	if err != nil {
		return err
	}
	departures, installed, err := l.Env().departures(ctx, now, components[A, C](previous))
	if err == nil && unknown && l.CheckDeclared != nil && !adapter.HasWhollyUnknownInput(ctx) {
		err = l.CheckDeclared(a, previous, departures)
	}
	if err == nil && l.stopsOldInstance() {
		err = l.Env().uninstaller(ctx).CheckInPlace(ctx, departures, l.spare(previous))
	}
	if err != nil {
		return err
	}
	if unknown {
		recorder.From(ctx).Plan(runlog.Plan{Unknown: UnknownPlan})
		return nil
	}
	x.leaving, x.uninstaller = departures.Leaving(), l.uninstaller(ctx, a, previous)
	x.had, x.deletable = installed, allowDeletion(components[A, C](previous))
	if l.Note != nil && len(previous) > 0 {
		x.note = l.Note(a, previous[len(previous)-1])
	}
	if l.Guard != nil {
		x.guard = func(ctx context.Context) (Guarded, error) { return l.Guard(ctx, a, previous, departures) }
	}
	return l.Env().preview(ctx, now.Targets, C(a).Software(), x)
}

// uninstaller returns the uninstaller for a change.
func (l Resource[A, C, S]) uninstaller(ctx context.Context, a *A, previous []*A) departure.Uninstaller {
	u := l.Env().uninstaller(ctx)
	if l.CheckReturned != nil {
		u.CheckReturned = func(ctx context.Context, machine string) error { return l.CheckReturned(ctx, a, previous, machine) }
	}
	if l.UnregisterReturned != nil {
		u.UnregisterReturned = func(ctx context.Context, machine string) error {
			return l.UnregisterReturned(ctx, a, previous, machine)
		}
	}
	return u
}

// apply applies the change. begun reports whether it started to modify machines, even if it then failed. lost
// lists the machines that were removed earlier while unreachable.
func (l Resource[A, C, S]) apply(ctx context.Context, a *A, previous []*A, lost []departure.Lost) (begun bool, omitted skipped, err error) {
	omitted = skipped{map[string]string{}, lost}
	now, err := declarationOf(C(a))
	if err != nil {
		return false, omitted, err
	}
	departures, installed, err := l.Env().departures(ctx, now, components[A, C](previous))
	if err != nil {
		return false, omitted, err
	}
	leaving, uninstaller := departures.Leaving(), l.uninstaller(ctx, a, previous)
	if omitted.lost, err = uninstaller.RemoveLost(ctx, now.Targets, lost); err != nil {
		return false, omitted, err
	}
	change := fleet.Change{
		Leaving: leaving, OnStart: func() { begun = true },
		Installed: installed, OnDeferred: func(machine string, reason error) { omitted.deferred[machine] = reason.Error() },
		OnLeftBehind: func(e *fleet.LeftBehindError) {
			omitted.lost = departure.WithLost(omitted.lost, e, leaving[e.Machine].Target)
		},
	}
	if l.Hint != nil && l.Hint(a) != "" {
		recorder.Warn(ctx, l.Hint(a))
	}
	var g Guarded
	if l.Guard != nil {
		check := func(guard fleet.Guard) error {
			_, err := l.Env().plan(ctx, now.Targets, previewContext{anyMayBeMissing: true, leaving: leaving, had: change.Installed}, guard)
			return err
		}
		if g, err = readyGuard(ctx, func() (Guarded, error) { return l.Guard(ctx, a, previous, departures) }, check); err != nil {
			return false, omitted, err
		}
	}
	if l.stopsOldInstance() {
		if begun, err = uninstaller.StopInPlace(ctx, departures, l.spare(previous), now.Targets); err != nil {
			return begun, omitted, err
		}
	}
	change.Guard, change.Confirmed, change.Pacing, change.Packs = g.Guard, g.Confirmed, g.Pacing, l.Env().packs(C(a).Software())
	err = l.Env().applyWithProbe(ctx, now.Targets, change, g.Probe)
	if err == nil && l.Done != nil && len(omitted.deferred) == 0 {
		l.Done(ctx, a)
	}
	return begun, omitted, err
}

// Read inspects the machines. If the last change failed partway, or a machine that missed a change is reachable
// again, it returns an initialization error, so that the next ops up updates the resource even without a diff.
func (l Resource[A, C, S]) Read(ctx context.Context, req infer.ReadRequest[A, S]) (infer.ReadResponse[A, S], error) {
	known, err := l.AppliedArgs(&req.State)
	if err != nil {
		return infer.ReadResponse[A, S]{}, err
	}
	a := req.Inputs
	// After a failed change, the inputs are still the old ones, while the state holds the arguments that were
	// applied. An import has no state.
	if *C(known[0]).shown() != nil {
		a = *known[0]
	}
	last := req.State.seen()
	back := make(chan []departure.Lost, 1)
	go func() { back <- l.Env().uninstaller(ctx).ReachableAgain(ctx, last.lost()) }()
	seen, err := l.Env().read(ctx, C(&a), components[A, C](known[1:])...)
	if err == nil && l.Inspect != nil && len(known) == 1 { // during an unfinished change, differences are not drift
		l.Inspect(ctx, &a, &seen)
	}
	seen.Unfinished, seen.Before, seen.Waiting, seen.Lost = last.Unfinished, last.Before, last.Waiting, last.Lost
	switch now, back := reachableDeferred(last, *C(&a).shown()), <-back; {
	case err != nil:
	case len(back) > 0:
		err = UnfinishedError(fmt.Sprintf("machine %s was removed while unreachable and is now reachable again, with cluster services still installed", back[0].Machine))
	case last.Unfinished != nil:
		err = UnfinishedError(*last.Unfinished)
	case len(now) > 0:
		err = UnfinishedError("an earlier change is still pending on " + strings.Join(now, ", "))
	}
	return infer.ReadResponse[A, S]{ID: req.ID, Inputs: a, State: l.State(a, seen)}, err
}

// Delete stops the services and removes their files. Data is kept unless deleteData was set.
func (l Resource[A, C, S]) Delete(ctx context.Context, req infer.DeleteRequest[S]) (infer.DeleteResponse, error) {
	known, err := l.AppliedArgs(&req.State)
	if err != nil {
		return infer.DeleteResponse{}, err
	}
	declared, err := C(known[0]).DesiredState()
	if err == nil {
		err = l.Env().uninstaller(ctx).Abandon(ctx, declared, req.State.seen().lost())
	}
	if err != nil {
		return infer.DeleteResponse{}, err
	}
	return infer.DeleteResponse{}, l.Env().remove(ctx, components[A, C](known)...)
}

// partialFailure returns the state to store after a change failed partway, and the error that makes the engine
// store it. The state holds both the new and the previous arguments. The engine keeps the previous inputs (see
// OnResourceStepPost in pulumi/pkg/v3/engine/update.go).
func (l Resource[A, C, S]) partialFailure(now A, previous []*A, cause error) (S, error) {
	reason := unfinishedReason(cause)
	seen := Seen{Unfinished: &reason}
	all, err := encodeArgs[A, C](append([]*A{&now}, previous...))
	if err != nil {
		return l.State(now, seen), errors.Join(cause, err)
	}
	seen.Before = all[1:]
	return l.State(now, seen), UnfinishedError(reason)
}

// unfinishedReason returns the failure reason that each later refresh displays. If the user interrupted the
// run, it reports the interruption instead of the gate that was pending at the time.
func unfinishedReason(cause error) string {
	if !errors.Is(cause, context.Canceled) {
		return hint.Message(cause)
	}
	reason := "the change was interrupted"
	if stopped, ok := errors.AsType[*rollout.Error](cause); ok && len(stopped.Pending) > 0 {
		reason += " before it finished on " + strings.Join(slices.Concat(stopped.Unchecked, stopped.Pending), ", ") // some may have restarted
	}
	return reason
}

// UnfinishedError returns the error that makes the engine store a partial state, and update the resource in the next run.
func UnfinishedError(reason string) error {
	return infer.ResourceInitFailedError{Reasons: []string{reason}}
}

// AppliedArgs returns all arguments that the component's machines may currently reflect: the last applied ones,
// followed by earlier ones if that change did not finish.
func (l Resource[A, C, S]) AppliedArgs(s *S) ([]*A, error) {
	all := []*A{l.Args(s)}
	for _, before := range (*s).seen().Before {
		var a A
		if err := mapper.New(&mapper.Opts{IgnoreMissing: true, IgnoreUnrecognized: true}).Decode(before, &a); err != nil {
			return all, err
		}
		all = append(all, &a)
	}
	return all, nil
}

// encodeArgs converts the arguments to their stored form, dropping duplicates and the computed input
// "machines". The last arguments stay last, because they belong to the last update that finished.
func encodeArgs[A any, C interface {
	*A
	Component
}](args []*A) ([]map[string]any, error) {
	var all []map[string]any
	for i, a := range args {
		text, err := mapper.New(&mapper.Opts{IgnoreMissing: true}).Encode(a)
		if err != nil {
			return nil, err
		}
		delete(text, MachinesKey)
		earlier := all
		if i == len(args)-1 {
			earlier = all[max(0, len(all)-1):]
		}
		if !slices.ContainsFunc(earlier, func(other map[string]any) bool { return reflect.DeepEqual(other, text) }) {
			all = append(all, text)
		}
	}
	return all, nil
}

func components[A any, C interface {
	*A
	Component
}](args []*A) []Component {
	all := make([]Component, len(args))
	for i, a := range args {
		all[i] = C(a)
	}
	return all
}

// installedOn reports, for each machine that already has the component, whether its address and instance are
// unchanged. A new address may be a mistake, and a new instance needs the component before the old one is deleted.
func installedOn(current Targets, previous []departure.Declaration) map[string]bool {
	all := map[string]bool{}
	for name, t := range departure.Union(previous) {
		all[name] = departure.Unchanged(t.Host, current[name].Host)
	}
	return all
}

// deferredState returns the state to store after a change that may have deferred some machines. The state
// includes the previous arguments, which those machines may still reflect. last is the observed state from
// before the change.
func (l Resource[A, C, S]) deferredState(now A, previous []*A, last Seen, later map[string]string) (S, error) {
	waited := func(name string) bool { _, waits := last.Waiting[name]; return waits }
	if len(previous) == 1 { // with several previous versions, a machine may reflect any of them
		maps.DeleteFunc(later, func(name, _ string) bool {
			return !waited(name) && (*C(previous[0]).shown())[name].equal((*C(&now).shown())[name])
		})
	}
	if len(later) == 0 {
		return l.State(now, Seen{}), nil
	}
	if last.Unfinished == nil && !slices.ContainsFunc(slices.Collect(maps.Keys(later)), func(name string) bool { return !waited(name) }) {
		previous = previous[1:] // the previous change never reached these machines either
	}
	all, err := encodeArgs[A, C](append([]*A{&now}, previous...))
	if err != nil {
		return l.State(now, Seen{Waiting: later}), errors.Join(errors.New("cannot save the previous configuration of the machines in the state"), err)
	}
	return l.State(now, Seen{Before: all[1:], Waiting: later}), nil
}

// reachableDeferred returns the machines that missed an earlier change and are reachable again.
func reachableDeferred(last Seen, machines map[string]Shown) []string {
	return slices.DeleteFunc(slices.Sorted(maps.Keys(last.Waiting)), func(name string) bool { return machines[name].Unreachable != nil })
}
