package plan

import (
	"fmt"
	"io"
	"slices"
	"strings"

	"weir/ops/internal/ui/table"
	"weir/provision/component/catalog"
	"weir/provision/fleet"
	"weir/provision/machine"
	"weir/provision/message/phrase"
)

// WriteSummary writes a short form of the document: the change counts, the service interruptions in order, and
// one line per resource.
func WriteSummary(to io.Writer, d Document, style table.Style) error {
	w := writer{style: style, seen: map[string]string{}}
	w.summary(d)
	for _, r := range d.Resources {
		text := fmt.Sprintf("%s %s %s", w.action(string(r.Action)), r.Type, table.Clean(r.Name))
		adopted := r.Action == Create && len(r.Machines) > 0 && r.Plan.Empty() // for example, a topic that already exists
		if t := (Document{Resources: []Resource{r}}).Tally(); t.Steps > 0 && len(t.Machines) > 0 {
			text += fmt.Sprintf(" (%s on %s)", phrase.Count(t.Steps, "step"), phrase.Count(len(t.Machines), "machine"))
		} else if t.Steps == 0 && (r.Action == Change || adopted) && r.Unknown+r.Note == "" && !stepsUnknown(r.Machines) {
			text += " (state update only)"
		}
		w.line(1, text)
		for _, note := range []string{r.Unknown, r.Note} {
			if note != "" {
				w.line(2, "note: "+table.Clean(note))
			}
		}
		kind, _ := catalog.Resource(r.Type)
		for _, effect := range r.SideEffects(r.Action == Change && kind.Stateful) {
			w.line(2, table.Clean(effect))
		}
		for _, m := range r.Machines {
			if m.Later != "" {
				w.line(2, table.Clean(m.Machine)+" is deferred: "+table.Clean(m.Later))
			}
			if m.Machine == "" && m.Unreachable != "" && w.seen[m.Unreachable] == "" {
				w.seen[m.Unreachable] = r.Name
				w.line(2, w.style.Bad("not inspected: ")+table.Clean(m.Unreachable))
			}
		}
		w.sensitiveChanges(2, r)
	}
	_, err := io.WriteString(to, w.out.String())
	return err
}

// summary writes the document's header: the number of changes and the services that they interrupt.
func (w *writer) summary(d Document) {
	if !d.Changes {
		w.line(0, "stack "+d.Stack+": no changes")
		return
	}
	counts := map[Action]int{}
	unknown := false // true if the cluster-level changes could not be determined
	for _, r := range d.Resources {
		if r.Action == Change && r.clusterUnreachable() {
			unknown = true
			continue
		}
		counts[r.Action]++
	}
	var parts []string
	for _, a := range []Action{Create, Change, Replace, Remove} {
		if n := counts[a]; n > 0 {
			parts = append(parts, fmt.Sprintf("%d to %s", n, a))
		}
	}
	t, on := d.Tally(), "the cluster"
	if len(t.Machines) > 0 {
		on = phrase.Count(len(t.Machines), "machine") + " (" + table.Clean(strings.Join(t.Machines, ", ")) + ")"
	}
	text := ""
	if len(parts) > 0 {
		text = fmt.Sprintf("%s; %s on %s", strings.Join(parts, ", "), phrase.Count(t.Steps, "step"), on)
	}
	if unknown {
		text = strings.TrimPrefix(text+"; cluster-level changes are unknown because the cluster did not respond", "; ")
	}
	w.line(0, "stack "+d.Stack+": "+text)
	w.expiries(1, d.Expiries)
	w.uploads(1, d)
	for _, r := range d.Resources {
		w.steps(1, r)
	}
	for _, i := range t.Interrupted {
		mark := w.style.Bad
		if i.Action == machine.Start {
			mark = w.style.Good
		}
		w.line(1, mark(string(i.Action)+"s")+" "+table.Clean(i.Service+" on "+strings.Join(i.Machines, ", ")))
	}
}

// uploads writes the size of each release that is sent to the machines.
func (w *writer) uploads(depth int, d Document) {
	var plans []fleet.Plan
	for _, r := range d.Resources {
		plans = append(plans, r.Plan)
	}
	for _, text := range fleet.DescribeUploads(plans...) {
		w.line(depth, table.Clean(text))
	}
}

// clusterUnreachable reports whether r is a cluster-level resource, such as a topic, and the cluster did not
// respond.
func (r Resource) clusterUnreachable() bool {
	return len(r.Machines) == 1 && r.Machines[0].Machine == "" && r.Machines[0].Unreachable != "" && len(r.Machines[0].Steps) == 0
}

// steps writes the numbered stages of a multi-step change.
func (w *writer) steps(depth int, r Resource) {
	if len(r.Order.Steps) == 0 {
		return
	}
	w.line(depth, fmt.Sprintf("%s %s changes in %s:", r.Type, table.Clean(r.Name), phrase.Count(len(r.Order.Steps), "step")))
	for i, text := range r.Order.Steps {
		w.line(depth+1, fmt.Sprintf("%d. %s", i+1, table.Clean(text)))
	}
}

// Tally holds the totals of a document.
type Tally struct {
	Steps int
	// Machines lists the machines that change, sorted by name.
	Machines []string
	// Interrupted lists the services that are restarted or stopped, in resource order, excluding multi-step
	// changes. If a service moves, its start on the new machine follows its stop on the old one.
	Interrupted []Interruption
}

// Interruption is a service that is restarted, stopped, or started to replace a stopped one.
type Interruption struct {
	Action  machine.Action
	Service string
	// Machines lists the affected machines in order. In a rolling restart, the entries read like "m2, then m1
	// (its broker is the controller)". Only the first machine of a batch has "then".
	Machines []string
}

// Tally computes the document's totals.
func (d Document) Tally() Tally {
	var t Tally
	for _, r := range d.Resources {
		for _, m := range r.Machines {
			t.Steps += len(m.Steps)
			if len(m.Steps) > 0 && m.Machine != "" {
				t.Machines = append(t.Machines, m.Machine)
			}
		}
		if len(r.Order.Steps) == 0 { // a multi-step change describes its restarts in its steps
			t.Interrupted = append(t.Interrupted, interruptions(r)...)
		}
	}
	slices.Sort(t.Machines)
	t.Machines = slices.Compact(t.Machines)
	return t
}

// interruptions returns the distinct services that a resource's plan restarts or stops, and those that it
// starts after stopping them elsewhere.
func interruptions(r Resource) (all []Interruption) {
	for _, i := range touched(r, machine.Restart, machine.Stop) {
		all = append(all, i)
		if i.Action != machine.Stop {
			continue
		}
		for _, start := range touched(r, machine.Start) {
			if start.Service == i.Service {
				all = append(all, start)
			}
		}
	}
	return all
}

// touched returns the distinct services to which a resource's plan applies one of the given actions.
func touched(r Resource, actions ...machine.Action) (all []Interruption) {
	for _, m := range ordered(r.Plan) {
		unmanaged := false
		for _, s := range m.Steps {
			if !slices.Contains(actions, s.Action) || s.Kind == "process" && unmanaged {
				continue
			}
			what := s.Target
			if s.Kind == "process" { // a PID means nothing to the user, and a machine may have two such processes
				what, unmanaged = "manually started processes", true
			}
			i := slices.IndexFunc(all, func(i Interruption) bool { return i.Action == s.Action && i.Service == what })
			if i < 0 {
				all, i = append(all, Interruption{Action: s.Action, Service: what}), len(all)
			}
			all[i].Machines = append(all[i].Machines, turn(r.Order, m.Machine, len(all[i].Machines) > 0))
		}
	}
	return all
}

// ordered returns the machines in the order in which they change, starting with the ones that change
// concurrently.
func ordered(p fleet.Plan) []fleet.MachinePlan {
	at := func(m fleet.MachinePlan) int { return rollIndex(p.Order, m.Machine) }
	all := slices.Clone(p.Machines)
	slices.SortStableFunc(all, func(a, b fleet.MachinePlan) int { return at(a) - at(b) })
	return all
}

// rollIndex returns a machine's position in a rolling restart, or -1 if it is not part of it.
func rollIndex(o fleet.Order, name string) int {
	for i, t := range o.OneByOne {
		if t.Machine == name {
			return i
		}
	}
	return -1
}

// turn formats a machine's name as an entry in the restart order.
func turn(o fleet.Order, name string, notFirst bool) string {
	i := rollIndex(o, name)
	if i < 0 {
		return name
	}
	if why := o.OneByOne[i].Why; why != "" {
		name += " (" + why + ")"
	}
	if batch := o.OneByOne[i].Batch; notFirst && (i == 0 || batch == 0 || batch != o.OneByOne[i-1].Batch) {
		name = "then " + name
	}
	return name
}
