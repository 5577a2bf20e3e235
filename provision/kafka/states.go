package kafka

import (
	"weir/provision/machine"
)

// States returns the desired state of each machine, by machine name. If the spec fails [Validate], it returns a
// *problem.Error.
func States(s Spec) (map[string]machine.State, error) {
	if err := Validate(s).Err(); err != nil {
		return nil, err
	}
	return s.WithDefaults().states(), nil
}

// states returns the machine states of a valid spec whose defaults have been applied.
func (s Spec) states() map[string]machine.State {
	states := s.nodeStates()
	s.addRenewalServices(states)
	s.trackRaftCertificates(states)
	s.addPlugins(states)
	return states
}

// nodeStates returns the machine states without the auxiliary services.
func (s Spec) nodeStates() map[string]machine.State {
	states := map[string]machine.State{}
	for _, n := range s.Nodes() {
		state := states[n.Machine]
		if n.IsBroker() {
			state = s.On(n).brokerState(n)
			state.AuxiliaryUnits = s.stoppedUnits()
		} else {
			s.addController(&state, n)
		}
		s.addReserve(&state, n)
		states[n.Machine] = state
	}
	return states
}
