package review

import (
	"cmp"
	"slices"

	"weir/infra/stack/catalog"
	"weir/infra/stack/config"
	"weir/provision/machine"
)

// machineChanges is the result of planning the new desired states against machines that have the old ones.
type machineChanges struct {
	services []Service
	// interrupted holds the components that exist in both revisions, and whether one of their services is interrupted.
	interrupted map[string]bool
	// refusedVersion is the advice for a Kafka version that cannot follow the old one, or "".
	refusedVersion string
}

// keepsRunning reports whether the change is known to interrupt no service of a component.
func (m machineChanges) keepsRunning(component string) bool {
	interrupted, known := m.interrupted[component]
	return known && !interrupted
}

func compareMachines(before, after config.Config) machineChanges {
	m := machineChanges{services: []Service{}, interrupted: map[string]bool{}}
	old, errBefore := states(before)
	current, errAfter := states(after)
	if errBefore != nil || errAfter != nil { // the table of changes still applies, and errs towards a restart
		return m
	}
	for _, key := range unionOfKeys(old, nil) {
		was := old[key]
		want, stays := current[key]
		if !stays {
			want = machine.State{Cluster: was.Cluster, Component: was.Component, Machine: was.Machine}
		}
		m.add(want, was.Applied())
	}
	slices.SortFunc(m.services, func(a, b Service) int { return cmp.Or(cmp.Compare(a.Unit, b.Unit), cmp.Compare(a.Action, b.Action)) })
	return m
}

func (m *machineChanges) add(want machine.State, is machine.Observed) {
	for _, move := range machine.Moves(want, is) {
		if move.Key == "kafka.version" { // other moves may be made by a procedure with intermediate states
			m.refusedVersion = move.Next
		}
	}
	plan := machine.Diff(want.Machine, want, is)
	m.interrupted[want.Component] = m.interrupted[want.Component] || plan.Interrupts()
	for _, step := range plan.Steps {
		if !(machine.Plan{Steps: []machine.Step{step}}).Interrupts() {
			continue
		}
		i := slices.IndexFunc(m.services, func(s Service) bool { return s.Unit == step.Target && s.Action == string(step.Action) })
		if i < 0 {
			i, m.services = len(m.services), append(m.services, Service{Unit: step.Target, Action: string(step.Action)})
		}
		m.services[i].Machines = append(m.services[i].Machines, want.Machine)
	}
}

// states returns the desired states, keyed by machine and component.
func states(c config.Config) (map[string]machine.State, error) {
	subjects, err := catalog.Subjects(c, c.Root)
	all := map[string]machine.State{}
	for _, subject := range subjects {
		for _, state := range subject.States {
			state.Machine, state.Releases = subject.Host.Name, slices.Clone(state.Releases)
			for i, r := range state.Releases { // an offline config has no digests, so releases differ only by version
				state.Releases[i].Digest = machine.Digest(r.Version)
			}
			all[state.Machine+" "+state.Component] = state
		}
	}
	return all, err
}
