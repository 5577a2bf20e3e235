package fleet

import (
	"fmt"
	"slices"

	"weir/provision/machine"
	"weir/provision/message/phrase"
)

// SideEffects describes the consequences of a plan that no edit has asked for. hadData is true for the update of a component that stores data.
func (p Plan) SideEffects(hadData bool) (all []string) {
	if hadData && len(p.Machines) > 0 && !slices.ContainsFunc(p.Machines, func(m MachinePlan) bool { return !m.IsNew() }) {
		all = append(all, "note: this component is missing from all its machines and will be reinstalled; it starts empty unless its data still exists")
	}
	var settings []string // someone may have set them manually
	for _, m := range p.Machines {
		for _, s := range m.Steps {
			if s.Scheduled {
				all = append(all, fmt.Sprintf("%s on %s restarts because %s", s.Target, m.Machine, s.Detail))
			}
			if m.Machine != "" && s.Kind == "setting" && s.Action == machine.Remove {
				settings = append(settings, s.Target)
			}
		}
	}
	if slices.Sort(settings); len(settings) > 0 {
		all = append(all, "removes the dynamic value of "+phrase.List(slices.Compact(settings))+" from the running brokers")
	}
	return all
}

// IsNew reports whether the component is new on the machine, as indicated by a step that creates its manifest.
func (m MachinePlan) IsNew() bool {
	return slices.ContainsFunc(m.Steps, func(s machine.Step) bool { return s.Kind == "manifest" && s.Action == machine.Create })
}
