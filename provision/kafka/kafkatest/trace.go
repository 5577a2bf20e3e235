package kafkatest

import (
	"context"
	"fmt"
	"slices"
	"strings"
	"sync"

	"weir/provision/fleet"
	"weir/provision/rollout"
)

// Trace lists the calls to a guard, each with the requests and scripts that it caused and with its result.
type Trace struct {
	mu     sync.Mutex
	events []event
	text   strings.Builder
	// removed lists the voters that the current call has removed.
	removed []int32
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
	t.events, t.removed = nil, nil
	for _, result := range results {
		if text := fmt.Sprint(result); text != "[]" && text != "map[]" {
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
	c := g.Conditions()
	t.Returned("Conditions", nil, c.Before, c.After, c.Healthy)
	turns, err := g.Order(ctx, slices.Clone(machines))
	var batches []string
	for _, b := range rollout.Batches(turns) {
		batches = append(batches, fmt.Sprintf("{%s %s %t}", strings.Join(b.Machines(), "+"), b[0].Why, b[0].First))
	}
	t.Returned("Order", err, batches)
	for _, m := range machines {
		t.Returned("MayStop "+m, fleet.MayStop(ctx, g, m))
		t.Returned("IsBack "+m, fleet.IsBack(ctx, g, m))
	}
	if c.Leaders != "" {
		t.Returned("RestoreLeaders", g.RestoreLeaders(ctx, nil))
	}
	t.Returned("Healthy", g.Healthy(ctx))
}

// Step calls everything that one step of a change calls if it starts and restarts the machines, even after an
// error.
func (t *Trace) Step(ctx context.Context, g fleet.Gates, start, restart []string) {
	t.Returned("BeforeFirst", g.BeforeFirst(ctx))
	var starts []rollout.Start
	for _, m := range start {
		starts = append(starts, rollout.Start{Machine: m})
	}
	later, err := g.MayStart(ctx, starts)
	t.Returned(fmt.Sprint("MayStart ", start), err, later)
	t.Returned(fmt.Sprint("Prepare ", start), g.Prepare(ctx, start))
	t.Returned("Joined", g.Joined(ctx))
	t.Restart(ctx, g, restart...)
}
