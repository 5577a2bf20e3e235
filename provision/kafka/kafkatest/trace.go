package kafkatest

import (
	"context"
	"fmt"
	"slices"
	"strings"
	"sync"

	"weir/provision/fleet"
	"weir/provision/fleet/rollout"
)

// Trace lists the calls to a guard, each with the requests and scripts that it caused and with its result.
type Trace struct {
	mu     sync.Mutex
	events []event
	text   strings.Builder
	// removed lists the voters that the current call has removed.
	removed []int32
	// mayChange is true while an action runs that a plan describes. unplanned lists the changes at other times, and pending those
	// of the current call.
	mayChange          bool
	pending, unplanned []string
	// inCanStop is true during that check, and overlapping holds its events of the kind overlappingScript.
	inCanStop   bool
	overlapping []event
}

// reads lists the prefixes of the requests and scripts that change nothing. Any other counts as a change. For ZooKeeper, only
// the connection is recorded.
var reads = []string{"view", "Describe", "List", "Metadata", "ApiVersions", "ZooKeeper", "inspect", "read", "observe", "reach", "listing"}

// Unplanned returns the changes that a check has made, or an action without a description.
func (t *Trace) Unplanned() []string {
	t.mu.Lock()
	defer t.mu.Unlock()
	return t.unplanned
}

// during calls do with the given value of mayChange.
func (t *Trace) during(mayChange bool, do func() error) error {
	swap := func() {
		t.mu.Lock()
		defer t.mu.Unlock()
		t.mayChange, mayChange = mayChange, t.mayChange
	}
	swap()
	defer swap()
	return do()
}

// poll is like [fleet.Around.Run], but allows changes only to the actions with a description, and to one that the check needs.
func (t *Trace) poll(ctx context.Context, a fleet.Around, check func() error, machines ...string) error {
	watch := func(actions []fleet.Action) (all []fleet.Action) {
		for _, action := range actions {
			all = append(all, fleet.Action{Do: func(ctx context.Context, machines []string) error {
				return t.during(action.Text != "", func() error { return action.Do(ctx, machines) })
			}})
		}
		return all
	}
	a = fleet.Around{Before: watch(a.Before), After: watch(a.After)}
	return t.during(true, func() error {
		return a.Run(ctx, func(context.Context) error { return t.during(false, check) }, machines...)
	})
}

// overlappingScript runs concurrently with the requests of CanStop.
const overlappingScript = "inspect the broker's data directories"

// canStop calls that check, and lists overlappingScript after its other events, so that the trace is deterministic.
func (t *Trace) canStop(ctx context.Context, g fleet.Restarter, machine string) error {
	t.mu.Lock()
	t.inCanStop = true
	t.mu.Unlock()
	err := g.CanStop(ctx, machine)
	t.mu.Lock()
	defer t.mu.Unlock()
	t.events = append(t.events, t.overlapping...)
	t.inCanStop, t.overlapping = false, nil
	return err
}

// event is a request or script. Consecutive events of one kind on different machines are merged, because they
// may be concurrent.
type event struct {
	what     string
	machines []string
}

func (t *Trace) add(what, machine string) {
	t.mu.Lock()
	defer t.mu.Unlock()
	isRead := func(prefix string) bool { return strings.HasPrefix(strings.TrimPrefix(what, "controller "), prefix) }
	if !t.mayChange && !slices.ContainsFunc(reads, isRead) {
		t.pending = append(t.pending, what)
	}
	if t.inCanStop && what == overlappingScript {
		t.overlapping = append(t.overlapping, event{what, []string{machine}})
		return
	}
	if machine == "" {
		t.events = append(t.events, event{what: what})
		return
	}
	if len(t.events) == 0 || t.events[len(t.events)-1].what != what {
		t.events = append(t.events, event{what: what})
	}
	last := &t.events[len(t.events)-1]
	last.machines = append(last.machines, machine)
}

// Section starts a section of the trace.
func (t *Trace) Section(title string) {
	t.mu.Lock()
	defer t.mu.Unlock()
	t.events, t.removed = nil, nil
	fmt.Fprintf(&t.text, "\n# %s\n", title)
}

// Returned records a call that has just returned, with the events since the previous one.
func (t *Trace) Returned(call string, err error, results ...any) {
	t.mu.Lock()
	defer t.mu.Unlock()
	fmt.Fprintf(&t.text, "%s\n", call)
	for _, e := range t.events {
		fmt.Fprintf(&t.text, "    %s\n", strings.TrimSpace(e.what+" "+strings.Join(slices.Sorted(slices.Values(e.machines)), " ")))
	}
	for _, what := range t.pending {
		t.unplanned = append(t.unplanned, call+": "+what)
	}
	t.events, t.removed, t.pending = nil, nil, nil
	for _, result := range results {
		if text := fmt.Sprint(result); text != "[]" && text != "map[]" && !strings.HasSuffix(text, ": ") {
			fmt.Fprintf(&t.text, "    = %s\n", text)
		}
	}
	if err != nil {
		fmt.Fprintf(&t.text, "    ! %s\n", strings.ReplaceAll(err.Error(), "\n", "; "))
	}
}

// String returns the trace.
func (t *Trace) String() string {
	t.mu.Lock()
	defer t.mu.Unlock()
	return strings.TrimPrefix(t.text.String(), "\n")
}

// Restart calls everything that a rolling restart of the machines calls, even after an error.
func (t *Trace) Restart(ctx context.Context, g fleet.Restarter, machines ...string) {
	c, a := fleet.Describe(g, false), g.Actions()
	t.Returned("Conditions", nil, c.Before, c.After, c.Healthy)
	t.Returned("Actions", nil, "first: "+c.FirstActions, "before: "+c.BeforeActions, "after: "+c.AfterActions, "final: "+c.FinalActions)
	turns, err := g.Order(ctx, slices.Clone(machines))
	var batches []string
	for _, b := range rollout.Batches(turns) {
		batches = append(batches, fmt.Sprintf("{%s %s %t}", strings.Join(b.Machines(), "+"), b[0].Why, b[0].First))
	}
	t.Returned("Order", err, batches)
	for _, m := range machines {
		t.Returned("CheckData "+m, g.CheckData(ctx, []string{m}))
		t.Returned("MayStop "+m, t.poll(ctx, a.CanStop, func() error { return t.canStop(ctx, g, m) }, m))
		t.Returned("IsBack "+m, t.poll(ctx, a.Rejoined, func() error { return g.CheckRejoined(ctx, m) }, m))
	}
	if a.RestoreLeaders != nil {
		t.Returned("RestoreLeaders", t.during(c.Leaders != "", func() error { return a.RestoreLeaders(ctx, nil) }))
	}
	t.Returned("Healthy", t.poll(ctx, a.Healthy, func() error { return g.Healthy(ctx) }))
}

// Step calls everything that one step of a change calls if it starts and restarts the machines, even after an
// error.
func (t *Trace) Step(ctx context.Context, g fleet.Gates, start, restart []string) {
	a, pass := g.Actions(), func() error { return nil }
	t.Returned("BeforeFirst", t.poll(ctx, fleet.Around{Before: a.BeforeFirst}, pass))
	var starts []rollout.Start
	for _, m := range start {
		starts = append(starts, rollout.Start{Machine: m})
	}
	later, err := g.MayStart(ctx, starts)
	t.Returned(fmt.Sprint("MayStart ", start), err, later)
	t.Returned(fmt.Sprint("Prepare ", start), t.poll(ctx, fleet.Around{Before: a.BeforeStart}, pass, start...))
	t.Returned("Joined", t.poll(ctx, a.Joined, func() error { return g.Joined(ctx) }))
	t.Restart(ctx, g, restart...)
}
