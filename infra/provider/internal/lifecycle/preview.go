package lifecycle

import (
	"cmp"
	"context"
	"errors"
	"maps"
	"slices"
	"strings"
	"sync"
	"time"

	p "github.com/pulumi/pulumi-go-provider"

	"weir/infra/provider/internal/recorder"
	"weir/provision/fleet"
	"weir/provision/fleet/departure"
	"weir/provision/fleet/rollout"
	"weir/provision/machine"
	"weir/provision/remote"
	"weir/provision/remote/timeout"
	"weir/provision/workstation/runlog"
)

// previewContext holds a preview's assumptions about a component's machines.
type previewContext struct {
	// anyMayBeMissing skips any unreachable machine, because the preceding refresh has already reported it. If
	// false, only containers may be unreachable.
	anyMayBeMissing bool
	// known holds the last known state of each machine. A container does not exist yet if it is not listed here
	// or if this preview plans to create it.
	known map[string]Shown
	// guard determines the restart order. It is nil if the machines are independent of each other.
	guard func(context.Context) (Guarded, error)
	// note is the result of [Resource.Note]. A guard's notes replace it.
	note string
	// pacing is a copy of [Guarded.Pacing].
	pacing fleet.Pacing
	// ifNew is [Guarded.IfNew].
	ifNew error
	// leaving holds the machines that the component is being removed from, and had the machines it was
	// installed on.
	leaving map[string]fleet.DepartingMachine
	had     map[string]bool
	// deletable is true if deleteData was applied, so that a confirmed update deletes the data of the leaving machines.
	deletable bool
	// lost lists the machines that were removed earlier while unreachable, and uninstaller plans their cleanup.
	lost        []departure.Lost
	uninstaller departure.Uninstaller
}

// preview reports what apply would do, or why it would refuse, without changing anything.
func (e *Env) preview(ctx context.Context, ts Targets, software *Software, x previewContext) error {
	a := recorder.From(ctx)
	a.Redact(ts)
	cleanup, err := x.uninstaller.PlanLost(ctx, ts, x.lost)
	if err != nil {
		return err
	}
	var g Guarded
	if x.guard != nil {
		var err error
		if g, err = x.guard(ctx); err != nil {
			return err
		}
	}
	if g.Prerequisite != nil {
		a.Plan(runlog.Plan{Unknown: g.Prerequisite.String()})
		recorder.WarnUnderCLI(ctx, g.Prerequisite.String())
		return nil
	}
	x.pacing, x.ifNew = g.Pacing, g.IfNew
	plan, err := e.plan(ctx, ts, x, g.Guard)
	err = errors.Join(err, e.sizeUploads(ctx, plan, ts, software))
	if a.WantsScripts() {
		err = errors.Join(err, plan.Script(ctx, e.Fleet.Holder, e.packs(software)))
	}
	plan.Machines = append(plan.Machines, cleanup...)
	harm, remarks := x.note, ""
	if g.Notes != nil {
		harm, remarks = g.Notes(ctx, plan.Order)
	}
	recorder.Preview(ctx, runlog.Plan{Plan: plan, Expiries: g.Expiries, Note: harm}, remarks, retainedDataNote(x.leaving, x.deletable))
	recorder.WarnUnderCLI(ctx, plan.SideEffects(len(x.had) > 0 && storesData(ts))...)
	return err
}

func storesData(ts Targets) bool {
	for _, t := range ts {
		if slices.ContainsFunc(t.State.Directories, func(d machine.Directory) bool { return d.Data }) {
			return true
		}
	}
	return false
}

// plan returns the steps of a change and their order, with an error if the change would be refused. g can be nil.
func (e *Env) plan(ctx context.Context, ts Targets, x previewContext, g fleet.Guard) (fleet.Plan, error) {
	plan, err := e.Fleet.Plan(ctx, ts, e.absent(ctx, ts, x), fleet.Change{Leaving: x.leaving, Installed: x.had, Guard: g, IfNew: x.ifNew})
	// A new or refused component has no restart order, and computing one would query a cluster that is not
	// there. A plan without steps may still involve dynamic updates to the cluster.
	_, refused := errors.AsType[*machine.Refusal](err)
	if g != nil && !refused && plan.AnyInspected() && (x.anyMayBeMissing || len(plan.Order.OneByOne) > 0) {
		// A guard can refuse both the starts and the order for the same reason.
		if unordered := x.arrange(ctx, &plan, g); unordered != nil && (err == nil || !strings.Contains(err.Error(), unordered.Error())) {
			err = errors.Join(err, unordered)
		}
	}
	return plan, err
}

// retainedDataNote returns a note listing the data directories that are kept on departing machines, or "".
func retainedDataNote(leaving map[string]fleet.DepartingMachine, deletable bool) string {
	var kept []string
	unless := ""
	for _, name := range slices.Sorted(maps.Keys(leaving)) {
		for _, d := range leaving[name].State.Directories {
			if d.Data && !leaving[name].DeleteData {
				kept = append(kept, d.Path+" on "+name)
				if leaving[name].Host.Container {
					unless = ", except in containers that are removed"
				}
			}
		}
	}
	if kept == nil {
		return ""
	}
	if deletable {
		unless += "; `ops up --yes-delete-data` deletes it, because deleteData was applied"
	}
	return "data is kept in " + strings.Join(kept, ", ") + unless
}

// arrange computes and logs the order of a rolling restart. It returns an error if no safe order exists.
func (x previewContext) arrange(ctx context.Context, plan *fleet.Plan, g fleet.Guard) error {
	if later := plan.Deferred(); len(later) > 0 && len(x.leaving) == 0 { // deferred machines are skipped
		if g, _ = g.Without(ctx, later, nil); g == nil {
			return nil
		}
	}
	refused := plan.Arrange(ctx, g)
	if len(plan.Order.OneByOne) > 0 {
		plan.Order.Gates = x.pacing.Describe(plan.Order.Gates)
		p.GetLogger(ctx).Info(recorder.Render(ctx, orderText(plan.Order)))
	}
	return refused
}

// orderText formats the restart order as one line, for output that omits the rest of the plan.
func orderText(o fleet.Order) string {
	var turns []string
	for _, batch := range rollout.Batches(o.OneByOne) {
		text := strings.Join(batch.Machines(), " + ")
		if why := batch[0].Why; why != "" {
			text += " (" + why + ")"
		}
		turns = append(turns, text)
	}
	text := "rolling restart order: " + strings.Join(turns, ", ")
	if o.Unknown != "" {
		text += "; the final order is not known yet: " + o.Unknown
	}
	text += "; check before each restart: " + o.Gates.Before + "; check after each restart: " + o.Gates.After
	pacing := rollout.Conditions{MinHealthySeconds: o.Gates.MinHealthySeconds, BeforeHook: o.Gates.BeforeHook, AfterHook: o.Gates.AfterHook}
	for _, line := range pacing.Lines(strings.TrimSpace) {
		text += "; " + strings.Join(strings.Fields(line), " ")
	}
	return text
}

// missingTimeout limits the wait for a machine that may be missing. It can be short, because local containers
// respond within milliseconds and other machines have just been refreshed.
const missingTimeout = 2 * time.Second

// absent returns the machines that are unreachable and allowed to be missing, each with the reason.
func (e *Env) absent(ctx context.Context, ts Targets, x previewContext) map[string]fleet.Absent {
	absent := map[string]fleet.Absent{}
	var mu sync.Mutex
	var wg sync.WaitGroup
	for name, t := range ts {
		if !t.Host.Container && !x.anyMayBeMissing {
			continue
		}
		wg.Go(func() {
			err := e.checkReachable(ctx, t.Host)
			if err == nil {
				return
			}
			mu.Lock()
			defer mu.Unlock()
			last, seen := x.known[name]
			absent[name] = fleet.Absent{Reason: cmp.Or(value(last.Unreachable), err.Error())}
			switch plan := e.ContainerPlan(t.Host.Address); {
			case plan == PlanStart:
				absent[name] = fleet.Absent{Reason: "the container is stopped; `ops up` will start it and then check for other changes", Starts: true}
			case t.Host.Container && (!seen || plan == PlanCreate):
				absent[name] = fleet.Absent{
					Reason: "the container does not exist yet; the plan assumes a new container", Assumed: newContainer(t.State),
				}
			}
		})
	}
	wg.Wait()
	return absent
}

// newContainer returns the assumed state of a container that does not exist yet: empty, except for the packages
// that its image provides.
func newContainer(s machine.State) *machine.Observed {
	o := machine.Observed{Facts: machine.Facts{Systemd: true, Container: true}, Packages: map[string]string{}}
	for _, p := range s.Packages {
		o.Packages[p.Name] = "provided"
	}
	return &o
}

func (e *Env) checkReachable(ctx context.Context, h remote.Host) error {
	ctx, cancel := timeout.Limit(ctx, missingTimeout)
	defer cancel()
	return e.Fleet.Pool.Connect(ctx, h)
}
