// Package plan presents the changes that ops up would make, both as a machine-readable document and as
// human-readable text.
//
// The engine determines which resources change, and the provider, which has inspected the machines, breaks each
// change into steps. ops up executes exactly these steps, provided that the machines have not changed since the
// plan.
package plan

import (
	"cmp"
	"maps"
	"slices"
	"strings"

	"weir/provision/component"
	"weir/provision/component/catalog"
	"weir/provision/fleet"
	"weir/provision/kafka/data/expiry"
	"weir/provision/kafka/procedure/reassign"
	"weir/provision/machine"
	"weir/provision/workstation/runlog"
)

// Document describes the changes that ops up would make. Later versions only add fields.
type Document struct {
	Stack string `json:"stack"`
	// Changes is true if there is anything to change.
	Changes bool `json:"changes"`
	// Resources lists the resources that would change. Resource types are changed one after another, in the
	// order of this list. Resources of the same type are changed concurrently.
	Resources []Resource `json:"resources"`
	// Drain is set if up first moves the replicas off brokers that leave.
	Drain *reassign.Proposal `json:"drain,omitempty"`
	// Rebalance is set if up offers to move replicas to new brokers.
	Rebalance *reassign.Proposal `json:"rebalance,omitempty"`
	// PhasesDue is true if the update has work besides the changes, such as the cleanup after an interrupted reassignment.
	PhasesDue bool `json:"-"`
	// Expiries lists the topics with records whose retention the changes shorten.
	Expiries []expiry.Expiry `json:"expiries,omitempty"`
	// Away lists the cluster's unreachable machines. It is unknown whether they need changes.
	Away []string `json:"away,omitempty"`
	// Warnings lists non-fatal problems found during planning, such as an unreachable machine.
	Warnings []string `json:"warnings,omitempty"`
	// Error is the reason that ops up would stop before changing anything. The rest of the document still
	// contains as much of the plan as is known.
	Error string `json:"error,omitempty"`
}

// Final returns a description of the first irreversible step, or "".
func (d Document) Final() string {
	for _, r := range d.Resources {
		if r.Order.Final != "" {
			return r.Order.Final
		}
	}
	return ""
}

// Installs reports whether the plan installs a version of the named software on any machine.
func (d Document) Installs(software, version string) bool {
	for _, r := range d.Resources {
		for _, m := range r.Machines {
			for _, s := range m.Steps {
				if s.Kind == "release" && s.Action == machine.Create && s.Target == software+" "+version {
					return true
				}
			}
		}
	}
	return false
}

// Resource describes the planned change to one resource.
type Resource struct {
	// Type is the resource type without its package, such as "Host", "Kafka" or "Topic".
	Type   string `json:"type"`
	Name   string `json:"name"`
	Action Action `json:"action"` // Action is create, change, replace or remove.
	// Unknown is the reason that the resource cannot be planned yet.
	Unknown string `json:"unknown,omitempty"`
	// Note holds additional information for the user.
	Note string `json:"note,omitempty"`
	// Plan holds the steps for each machine and the order in which the machines change.
	fleet.Plan
}

// Action is the operation that the engine performs on a resource.
type Action string

// Values of Action.
const (
	Create  Action = "create"
	Change  Action = "change"
	Replace Action = "replace"
	Remove  Action = "remove"
)

// Operation is an action on a resource, as announced by the engine.
type Operation struct {
	Type, Name string
	Action     Action
}

func (o Operation) String() string { return o.Type + " " + o.Name }

// Compose builds a document from the engine's operations and the provider's plans.
func Compose(stack string, operations []Operation, entries []runlog.Entry) Document {
	announced := len(operations)
	operations = slices.DeleteFunc(slices.Clone(operations), func(o Operation) bool { return catalog.IsPhase(o.Type) })
	d := Document{Stack: stack, Resources: []Resource{}, Changes: len(operations) > 0, PhasesDue: announced > len(operations)}
	plans := map[string]runlog.Plan{} // keyed by planKey
	for _, e := range entries {
		switch {
		case e.Plan == nil:
		case e.Plan.Drain != nil:
			d.Drain = e.Plan.Drain
		case e.Plan.Rebalance != nil:
			d.Rebalance = e.Plan.Rebalance
		default:
			plans[planKey(e.Resource, e.Plan.Removal)] = *e.Plan
		}
	}
	for _, o := range operations {
		plan, ok := plans[planKey(o.String(), o.Action == Remove)]
		if !ok {
			plan.Unknown = "the preview stopped before this resource's machines were inspected"
		}
		if plan.Machines == nil {
			plan.Machines = []fleet.MachinePlan{}
		}
		for _, m := range plan.Machines { // key stores, for example, are staged although they follow other files
			slices.SortStableFunc(m.Steps, func(a, b machine.Step) int { return cmp.Compare(a.Phase, b.Phase) })
		}
		d.Expiries = append(d.Expiries, plan.Expiries...)
		d.Resources = append(d.Resources, Resource{o.Type, o.Name, o.Action, plan.Unknown, plan.Note, plan.Plan})
	}
	slices.SortFunc(d.Expiries, func(a, b expiry.Expiry) int {
		return cmp.Or(cmp.Compare(b.Records, a.Records), strings.Compare(a.Topic, b.Topic), strings.Compare(a.String(), b.String()))
	})
	d.Away = unreachableHosts(operations, entries)
	d.dropUnchanged()
	d.dropGone()
	d.dropRenamed()
	kinds := catalog.Resources()
	slices.SortFunc(d.Resources, func(a, b Resource) int {
		return cmp.Or(cmp.Compare(rank(a, kinds), rank(b, kinds)), strings.Compare(a.Type, b.Type), strings.Compare(a.Name, b.Name))
	})
	return d
}

// unreachableHosts returns the unreachable machines, excluding machines that are being removed and containers
// that are being started. The last entry for a machine wins, because it may be reachable with a new address or
// password.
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

// DropReached removes the machines from Away that a later refresh has inspected.
func (d *Document) DropReached(refresh []runlog.Entry) {
	unreachable := unreachableHosts(nil, refresh)
	d.Away = slices.DeleteFunc(d.Away, func(name string) bool {
		return !slices.Contains(unreachable, name) && slices.ContainsFunc(refresh, func(e runlog.Entry) bool { return e.Resource == "Host "+name && e.Plan != nil })
	})
}

func planKey(resource string, removal bool) string {
	if removal {
		return "-" + resource
	}
	return resource
}

// dropUnchanged removes users whose ACLs and passwords do not change. The engine announces an update of every
// user when the brokers change, but then does not perform it.
func (d *Document) dropUnchanged() {
	stays := func(r Resource) bool {
		return r.Type == "User" && r.Action == Change && r.Unknown+r.Note == "" && r.Plan.Empty() && !stepsUnknown(r.Machines)
	}
	if slices.ContainsFunc(d.Resources, func(r Resource) bool { return !stays(r) }) {
		d.Resources = slices.DeleteFunc(d.Resources, stays)
	}
}

// dropGone removes the steps that are skipped because their machine is a container that is being destroyed.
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
			d.Resources[i].Note, d.Resources[i].Machines = "removed together with its container", []fleet.MachinePlan{}
			d.Resources[i].Order = fleet.Order{}
		}
	}
}

// dropRenamed removes the steps that are skipped because their machine was only renamed, and its contents now
// belong to the new name. This only affects Host resources, because no other resource is named after its
// machine.
func (d *Document) dropRenamed() {
	renamed := map[string]string{} // maps old names to new names
	for _, r := range d.Resources {
		for _, m := range r.Machines {
			if r.Type == "Host" && m.Was != "" {
				renamed[m.Was] = m.Machine
			}
		}
	}
	for i, r := range d.Resources {
		if now, ok := renamed[r.Name]; ok && r.Type == "Host" && r.Action == Remove && r.Note == "" { // a note means that dropGone has already handled it
			d.Resources[i].Note, d.Resources[i].Machines = "nothing is removed, because the machine was renamed to "+now, []fleet.MachinePlan{}
			d.Resources[i].Order = fleet.Order{}
		}
	}
}

// rank returns a resource's position in the order in which ops up changes the given types. Removals come last,
// in reverse order.
func rank(r Resource, kinds []component.Resource) int {
	at := slices.IndexFunc(kinds, func(k component.Resource) bool { return k.Kind == r.Type })
	if at < 0 {
		at = len(kinds)
	}
	if r.Action == Remove {
		return 2*len(kinds) + 1 - at
	}
	return at
}
