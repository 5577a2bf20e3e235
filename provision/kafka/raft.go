package kafka

import (
	"path"
	"slices"
	"strings"

	"weir/provision/kafka/internal/storecopy"
	"weir/provision/kafka/security/raftcert"
	"weir/provision/machine"
)

// trackRaftCertificates marks every node for a restart before the certificate of its Raft client expires, and adds the
// service that records those certificates. No node watches these files, so adding them restarts nothing.
func (s Spec) trackRaftCertificates(states map[string]machine.State) {
	if s.Mode != KRaft || !s.ControllerListener().Encrypted() {
		return
	}
	configs := s.configFiles()
	for name, state := range states {
		var nodes []raftcert.Node
		for i, v := range state.Services {
			if n := (raftcert.Node{Unit: v.Unit, Config: configs[v.Unit]}); n.Config != "" {
				nodes, state.Services[i].RestartChecks = append(nodes, n), append([]machine.RestartCheck{n}, v.RestartChecks...)
			}
		}
		recorder := machine.File{Path: s.Layout.ConfigDir + "/raft-certificates.sh", Owner: "root", Group: "root", Mode: 0o755, Content: raftcert.Recorder(nodes)}
		unit := machine.File{Path: machine.UnitDir + "/" + raftcert.Unit, Owner: "root", Group: "root", Mode: 0o644, Content: raftcert.UnitFile(recorder.Path)}
		state.Files = append(state.Files, recorder, unit)
		if s.controllersOverrideClientAuth() {
			state.Files = append(state.Files, machine.File{
				Path: path.Dir(s.ConfigFile()) + "/" + raftcert.ClientAuthFile, Owner: "root", Group: "root", Mode: 0o644,
				Content: "# Managed by weir. The controllers ask for client certificates.\n",
			})
		}
		// It starts before storecopy.Unit, whose restart can replace a store.
		at := slices.IndexFunc(state.Services, func(v machine.Service) bool { return v.Unit == storecopy.Unit })
		if at < 0 {
			at = len(state.Services)
		}
		state.Services = slices.Insert(state.Services, at, machine.Service{Unit: raftcert.Unit, Watches: []string{unit.Path}, Auxiliary: true})
		states[name] = state
	}
}

// controllersOverrideClientAuth reports whether ControllerConfig enables client authentication, which a broker cannot
// tell from its own properties.
func (s Spec) controllersOverrideClientAuth() bool {
	for key, value := range s.ControllerConfig {
		if strings.HasSuffix(key, clientAuthKey) && !strings.EqualFold(value, "none") {
			return true
		}
	}
	return false
}
