// Package plan shows what an up would do, before it does it: as a document for
// programs, and as text for people.
//
// The engine says which resources change; the provider, which has looked at the
// machines, says what that is step by step. The steps are those that the up
// carries out: where it finds machines as the plan did, it does the same.
package plan

import (
	"cmp"
	"maps"
	"slices"
	"strings"

	"weir/provision/fleet"
	"weir/provision/machine"
	"weir/provision/runlog"
)

// Document describes what an up would do. Fields are only ever added.
type Document struct {
	Stack string `json:"stack"`
	// Changes says whether anything would be done.
	Changes bool `json:"changes"`
	// Resources lists those that would change. Kinds change one after the other, in the order
	// of this list; resources of one kind change at the same time.
	Resources []Resource `json:"resources"`
	// Drain is set if up first moves the replicas off brokers that leave.
	Drain *Drain `json:"drain,omitempty"`
	// Away names the machines of the cluster that did not answer: whether something is to change there is not
	// known.
	Away []string `json:"away,omitempty"`
	// Warnings are of what was met on the way: a machine that does not answer.
	Warnings []string `json:"warnings,omitempty"`
	// Error says why the up would stop before it changes anything. The document then still
	// holds what is known.
	Error string `json:"error,omitempty"`
}

// Final returns the first step that cannot be undone, or "".
func (d Document) Final() string {
	for _, r := range d.Resources {
		if r.Order.Final != "" {
			return r.Order.Final
		}
	}
	return ""
}

// Installs says that a machine gets a release of some software.
func (d Document) Installs(software string) bool {
	for _, r := range d.Resources {
		for _, m := range r.Machines {
			for _, s := range m.Steps {
				if s.Kind == "release" && s.Action == machine.Create && strings.HasPrefix(s.Target, software+" ") {
					return true
				}
			}
		}
	}
	return false
}

// Resource describes what would be done to one resource.
type Resource struct {
	// Type is "Machine", "Host", "ZooKeeper", "Kafka", "Hdfs", "Topic" or "Job".
	Type   string `json:"type"`
	Name   string `json:"name"`
	Action Action `json:"action"` // create, change, replace or remove
	// Unknown says why there is no plan yet.
	Unknown string `json:"unknown,omitempty"`
	// Note holds other things that a person should know.
	Note string `json:"note,omitempty"`
	// Plan has the machines with their steps, and their order.
	fleet.Plan
}

// Action names what the engine does to a resource.
type Action string

// The actions.
const (
	Create  Action = "create"
	Change  Action = "change"
	Replace Action = "replace"
	Remove  Action = "remove"
)

// Operation is an action on a resource, as the engine announced it.
type Operation struct {
	Type, Name string
	Action     Action
}

func (o Operation) String() string { return o.Type + " " + o.Name }

// Compose makes the document of what the engine announced and of the plans that
// the provider wrote.
func Compose(stack string, operations []Operation, entries []runlog.Entry) Document {
	plans := map[string]runlog.Plan{} // by resource, and whether it is a removal
	for _, e := range entries {
		if e.Plan != nil {
			plans[planKey(e.Resource, e.Plan.Removal)] = *e.Plan
		}
	}
	d := Document{Stack: stack, Resources: []Resource{}, Changes: len(operations) > 0}
	for _, o := range operations {
		plan, ok := plans[planKey(o.String(), o.Action == Remove)]
		if !ok {
			plan.Unknown = "the preview ended before its machines were looked at"
		}
		if plan.Machines == nil {
			plan.Machines = []fleet.MachinePlan{}
		}
		d.Resources = append(d.Resources, Resource{o.Type, o.Name, o.Action, plan.Unknown, plan.Note, plan.Plan})
	}
	d.Away = unreachableHosts(operations, entries)
	d.dropUnchanged()
	d.dropGone()
	d.dropRenamed()
	slices.SortFunc(d.Resources, func(a, b Resource) int {
		return cmp.Or(cmp.Compare(rank(a), rank(b)), strings.Compare(a.Type, b.Type), strings.Compare(a.Name, b.Name))
	})
	return d
}

// away returns the machines whose host did not answer, without those that leave and containers that are started.
// The last entry counts: a machine may answer by a new address, or with a new password.
func unreachableHosts(operations []Operation, entries []runlog.Entry) (names []string) {
	unreachable := map[string]bool{}
	for _, e := range entries {
		name, host := strings.CutPrefix(e.Resource, "Host ")
		leaves := func(o Operation) bool {
			return o.Name == name && (o.Type == "Machine" || o.Type == "Host" && o.Action == Remove)
		}
		if !host || e.Plan == nil || slices.ContainsFunc(operations, leaves) {
			continue
		}
		unreachable[name] = slices.ContainsFunc(e.Plan.Machines, func(m fleet.MachinePlan) bool { return m.Unreachable != "" })
	}
	for _, name := range slices.Sorted(maps.Keys(unreachable)) {
		if unreachable[name] {
			names = append(names, name)
		}
	}
	return names
}

func planKey(resource string, removal bool) string {
	if removal {
		return "-" + resource
	}
	return resource
}

// dropUnchanged removes users whose rights and passwords stay: the engine announces a change of each
// because the brokers change, which it does not make.
func (d *Document) dropUnchanged() {
	stays := func(r Resource) bool {
		return r.Type == "User" && r.Action == Change && r.Unknown+r.Note == "" && r.Plan.Empty() && !stepsUnknown(r.Machines)
	}
	if slices.ContainsFunc(d.Resources, func(r Resource) bool { return !stays(r) }) {
		d.Resources = slices.DeleteFunc(d.Resources, stays)
	}
}

// dropGone removes steps that are not carried out because their machine is a container that is
// removed as a whole.
func (d *Document) dropGone() {
	gone := map[string]bool{}
	for _, r := range d.Resources {
		if r.Type == "Machine" && r.Action == Remove {
			gone[r.Name] = true
		}
	}
	for i, r := range d.Resources {
		if r.Type == "Machine" || r.Action != Remove {
			continue
		}
		if len(r.Machines) > 0 && !slices.ContainsFunc(r.Machines, func(m fleet.MachinePlan) bool { return !gone[m.Machine] }) {
			d.Resources[i].Note, d.Resources[i].Machines = "it goes with its container", []fleet.MachinePlan{}
			d.Resources[i].Order = fleet.Order{}
		}
	}
}

// dropRenamed removes steps that are not carried out because their machine only got a new name:
// its contents belong to the new name by then. Only hosts are named after their machine; other
// resources keep their names.
func (d *Document) dropRenamed() {
	renamed := map[string]string{} // the new name by the old one
	for _, r := range d.Resources {
		for _, m := range r.Machines {
			if r.Type == "Host" && m.Was != "" {
				renamed[m.Was] = m.Machine
			}
		}
	}
	for i, r := range d.Resources {
		if now, ok := renamed[r.Name]; ok && r.Type == "Host" && r.Action == Remove && r.Note == "" { // it does not go with its container
			d.Resources[i].Note, d.Resources[i].Machines = "nothing is removed: the machine is "+now+" now", []fleet.MachinePlan{}
			d.Resources[i].Order = fleet.Order{}
		}
	}
}

// kinds are in the order in which an up takes them; removals come last, and the
// other way round.
var kinds = []string{"Machine", "Host", "ZooKeeper", "Kafka", "Hdfs", "Topic", "Job"}

func rank(r Resource) int {
	at := slices.Index(kinds, r.Type)
	if at < 0 {
		at = len(kinds)
	}
	if r.Action == Remove {
		return 2*len(kinds) + 1 - at
	}
	return at
}
