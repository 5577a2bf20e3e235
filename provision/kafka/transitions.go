package kafka

import (
	"weir/provision/kafka/listener"
	"weir/provision/machine"
)

// StatesWithPlainInterBroker returns the machine states in which each broker has the given TLS listeners but
// still uses plaintext for inter-broker traffic. Dedicated controllers that do not use TLS get their declared state,
// because the gates wait for a new or rebuilt one.
func (s Spec) StatesWithPlainInterBroker(tls map[string]*TLS) map[string]machine.State {
	states := map[string]machine.State{}
	if s.Security == nil && len(s.Controllers) > 0 {
		states = s.WithDefaults().states()
		for _, b := range s.Brokers {
			delete(states, b.Machine)
		}
	}
	for name, t := range tls {
		if s.TLS = t; t != nil {
			now := *t
			now.PlainInterBroker = true
			s.TLS = &now
		}
		states[name] = s.WithDefaults().states()[name]
	}
	return states
}

// Login holds a broker's encryption and authentication configuration.
type Login struct {
	TLS      *TLS
	Security *Security
	// Ports lists the ports that a running broker listens on.
	Ports []int
}

// StatesWith returns the machine states in which each machine's broker and controller use the given encryption
// and authentication configuration.
func (s Spec) StatesWith(logins map[string]Login) map[string]machine.State {
	states := map[string]machine.State{}
	for name, l := range logins {
		s.TLS, s.Security, s.ControllerPort = l.TLS, l.Security, 0
		states[name] = s.WithDefaults().states()[name]
	}
	return states
}

// ReadLogin parses the encryption and authentication configuration from a broker's settings.
func ReadLogin(lines map[string]string) Login {
	login := Login{TLS: ReadTLS(lines), Security: readSecurity(lines)}
	for _, l := range listener.Read(lines) {
		login.Ports = append(login.Ports, l.Port)
	}
	return login
}

// LoginKeys returns the settings that [ReadLogin] needs.
func LoginKeys() []string {
	return []string{"listeners", listener.InterBrokerKey, TruststoreKey, listener.ControllerNamesKey}
}

// tlsTransitionStates returns the intermediate machine states that occur while TLS is being enabled or
// disabled.
func (s Spec) tlsTransitionStates() []map[string]machine.State {
	if s.TLS == nil {
		return nil
	}
	tls := map[string]*TLS{}
	for _, b := range s.Brokers {
		tls[b.Machine] = s.TLS
	}
	return []map[string]machine.State{s.StatesWithPlainInterBroker(tls)}
}

// IntermediateStates returns every set of machine states, keyed by machine name, that can occur partway through
// a migration or its rollback, or while TLS or authentication is being enabled or disabled.
func IntermediateStates(s Spec) []map[string]machine.State {
	s = s.WithDefaults()
	all := s.tlsTransitionStates()
	if s.Security != nil {
		disabling := s.AtStage(Opened)
		disabling.Security.Disabling = true
		all = []map[string]machine.State{s.AtStage(Opened).states(), s.AtStage(Moved).states(), disabling.states()}
	}
	if !s.CanMigrate() || s.HasDedicated() {
		return all
	}
	for p := Awaiting; p < InKRaft; p++ {
		all = append(all, s.statesIn(p))
	}
	return all
}

// StateIn returns the desired state of a broker's machine in phase p.
func (s Spec) StateIn(p Phase, b Broker) machine.State { return s.statesIn(p)[b.Machine] }

func (s Spec) statesIn(p Phase) map[string]machine.State {
	s = s.At(p)
	states := s.nodeStates()
	s.addPlugins(states)
	return states
}
