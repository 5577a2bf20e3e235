package provider

import (
	"cmp"
	"context"
	"errors"
	"maps"
	"slices"
	"strings"
	"sync"
	"time"

	"weir/provision/fleet"
	"weir/provision/machine"
	"weir/provision/remote"
	"weir/provision/runlog"
	"weir/provision/timeout"

	p "github.com/pulumi/pulumi-go-provider"
)

// expected says what a preview may find of a component's machines.
type previewContext struct {
	// anyMayBeMissing says that those which do not answer are passed over, as
	// the refresh before has told of them; else only containers are.
	anyMayBeMissing bool
	// known holds what was last known of machines. A container that is not in it does not exist
	// yet; nor does one that this preview would make.
	known map[string]Shown
	// guard knows the order; nil where machines do not need each other.
	guard func(context.Context) (guarded, error)
	// leaving are the machines that the component is taken off, had those that it was on.
	leaving map[string]fleet.Leaver
	had     map[string]bool
	// lost are the machines that left before, and could not be reached then.
	lost []LostMachine
}

// preview says, without changing anything, what apply would do, and why it
// would refuse.
func (e *Env) preview(ctx context.Context, c component, x previewContext) error {
	a := recorderFrom(ctx)
	ts, err := c.targets()
	if err != nil {
		return err
	}
	a.redact(ts)
	change := fleet.Change{Leaving: x.leaving, Had: x.had}
	var g guarded
	if x.guard != nil {
		var err error
		if g, err = x.guard(ctx); err != nil {
			return err
		}
	}
	change.Guard = g.Guard
	plan, err := e.Fleet.Plan(ctx, ts, e.absent(ctx, ts, x), change)
	// What is new has no order, and neither has what is refused: the cluster would be
	// asked where it is not. Where nothing is to be done, it may be told something all the
	// same.
	_, refused := errors.AsType[*machine.Refusal](err)
	if x.guard != nil && !refused && plan.Seen() && (x.anyMayBeMissing || len(plan.Order.OneByOne) > 0) {
		err = errors.Join(err, x.arrange(ctx, &plan, g.Guard))
	}
	if a.scripts && a.plans != nil {
		err = errors.Join(err, plan.Script(ctx, e.Fleet.Holder, e.packs(c.software())))
	}
	plan.Machines = append(plan.Machines, e.planLost(ctx, ts, x.lost)...)
	a.plan(runlog.Plan{Plan: plan, Note: strings.Join(slices.DeleteFunc([]string{g.notes(plan.Order, g.view(ctx, plan.Order)), retainedDataNote(x.leaving)}, func(note string) bool { return note == "" }), "; ")})
	return err
}

// staysOn says which data machines that leave keep.
func retainedDataNote(leaving map[string]fleet.Leaver) string {
	var kept []string
	for _, name := range slices.Sorted(maps.Keys(leaving)) {
		for _, d := range leaving[name].State.Directories {
			if d.Data && !leaving[name].DeleteData {
				kept = append(kept, d.Path+" on "+name)
			}
		}
	}
	if kept == nil {
		return ""
	}
	return "this data stays: " + strings.Join(kept, ", ")
}

// arrange finds the order of a roll and shows it. Its error is the reason why there is none.
func (x previewContext) arrange(ctx context.Context, plan *fleet.Plan, g fleet.Guard) error {
	if later := plan.Later(); len(later) > 0 && len(x.leaving) == 0 { // these are left alone
		if g.Without == nil {
			return nil
		}
		g, _ = g.Without(ctx, later, nil)
	}
	refused := plan.Arrange(ctx, g)
	if len(plan.Order.OneByOne) > 0 {
		p.GetLogger(ctx).Info(orderText(plan.Order))
	}
	return refused
}

// orderText returns the order in one line, for output without the rest of the plan.
func orderText(o fleet.Order) string {
	var turns []string
	for _, t := range o.OneByOne {
		text := t.Machine
		if t.Why != "" {
			text += " (" + t.Why + ")"
		}
		turns = append(turns, text)
	}
	text := "interrupted one by one: " + strings.Join(turns, ", ")
	if o.Unknown != "" {
		text += "; the order is not known yet: " + o.Unknown
	}
	return text + "; before each: " + o.Gates.Before + "; after it: " + o.Gates.After
}

// missingTimeout bounds the wait for a machine that may be missing: a container
// is on this computer and answers within milliseconds, and what is known of
// other machines has been refreshed just before.
const missingTimeout = 2 * time.Second

// absent returns the machines that may be missing and do not answer, with the reason.
func (e *Env) absent(ctx context.Context, ts targets, x previewContext) map[string]fleet.Absent {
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
			absent[name] = fleet.Absent{Why: cmp.Or(value(last.Unreachable), err.Error())}
			switch plan := e.containers.plan(t.Host.Address); {
			case plan == planStart:
				absent[name] = fleet.Absent{Why: "its container is stopped: up starts it first, and looks then at what else to change there", Starts: true}
			case t.Host.Container && (!seen || plan == planCreate):
				absent[name] = fleet.Absent{
					Why: "the container is yet to be made: these are the steps for a new one", Taken: newContainer(t.State),
				}
			}
		})
	}
	wg.Wait()
	return absent
}

// newContainer returns the assumed state of a container that does not exist yet: empty, except
// for the packages, which its image has.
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
	_, err := e.Fleet.Pool.Get(ctx, h)
	return err
}
