package kafka

import (
	"maps"
	"path"
	"slices"
	"sync"

	"weir/provision/kafka/internal/storecheck"
	"weir/provision/kafka/internal/storecopy"
	"weir/provision/kafka/security/raftcert"
	"weir/provision/kafka/security/servedcert"
	"weir/provision/machine"
	"weir/provision/machine/systemd"
)

// afterCertificates orders a server's unit after the unit that copies its keystores.
func (s Spec) afterCertificates(unit *systemd.Service) {
	if slices.ContainsFunc(slices.Collect(maps.Values(s.withControllerConfig().config())), storecopy.IsCopy) {
		unit.After, unit.Wants = append(slices.Clone(unit.After), storecopy.Unit), append(slices.Clone(unit.Wants), storecopy.Unit)
	}
}

// addRenewalServices adds the validation of key stores to every machine, and the renewal service to those whose
// nodes use the user's own stores.
func (s Spec) addRenewalServices(states map[string]machine.State) {
	nodes := map[string][]storecopy.Node{}
	for _, n := range s.Nodes() {
		if !n.Temporary {
			nodes[n.Machine] = append(nodes[n.Machine], s.storeNode(n))
			s.trackServedCertificates(n, states[n.Machine].Services)
		}
	}
	for name, state := range states {
		storecopy.Service{
			Layout: s.Layout, Checker: StoreChecker(s.Release.Link()), Nodes: nodes[name], ConfigCommand: s.configCommand(), SettingFiles: s.storeSettings(state),
		}.AddTo(&state)
		state.Precheck, state.AuxiliaryUnits = s.storePrecheck(nodes[name]), append(state.AuxiliaryUnits, storecopy.Unit, raftcert.Unit)
		states[name] = state
	}
}

// OwnKeyStores returns the brokers' listeners for which the user has set a separate key store, on any broker.
func (s Spec) OwnKeyStores() Endpoints {
	return s.Endpoints().Of(OnBrokers).Encrypted().filter(func(e Endpoint) bool {
		return slices.ContainsFunc(s.Nodes(), func(n Node) bool { return s.On(n).Config[keySetting(e.Listener)] != "" })
	})
}

// trackServedCertificates marks a node with the user's own key stores for a restart if it cannot reload a renewed one.
func (s Spec) trackServedCertificates(n Node, services []machine.Service) {
	own := func(e Endpoint) bool { return e.Custom || s.On(n).Config[keySetting(e.Listener)] != "" }
	at := slices.IndexFunc(services, func(v machine.Service) bool { return v.Unit == n.Unit() })
	if at >= 0 && slices.ContainsFunc(s.Endpoints().On(n).Encrypted(), own) {
		check := servedcert.Check{Node: raftcert.Node{Unit: n.Unit(), Config: s.configFiles()[n.Unit()]}, Address: n.Address}
		services[at].RestartChecks = append(services[at].RestartChecks, check)
	}
}

// configFiles returns the properties file of each node's unit.
func (s Spec) configFiles() map[string]string {
	return map[string]string{Unit: s.ConfigFile(), ControllerUnit: s.ControllerFile()}
}

// inPlaceStores returns the user's key stores that a broker with TLS reads directly. Pointing it at copies would restart
// the brokers that already run with them.
func (s Spec) inPlaceStores(n storecopy.Node) (files []string) {
	for _, l := range n.Listeners {
		if file := n.Settings[keySetting(l)]; s.TLS != nil && l.Encrypted() && path.IsAbs(file) && !storecopy.IsCopy(file) && file != s.keyFile() {
			files = append(files, file)
		}
	}
	return files
}

// storeNode describes a node for the renewal service.
func (s Spec) storeNode(n Node) storecopy.Node {
	out := storecopy.Node{Unit: n.Unit(), ID: n.ID, Address: s.adminAddress(n), Listeners: s.Endpoints().On(n).Listeners()}
	if n.IsBroker() {
		out.Role, out.Login, out.Settings = BrokerRole.String(), s.loginFile(), linesOf(s.serverProperties(n))
		out.InPlace = s.inPlaceStores(out)
		if s.TLS != nil && s.Security == nil {
			out.Login = "/dev/null" // the admin listener is in plaintext
		}
	} else {
		out.Role, out.Login, out.Settings = ControllerRole.String(), s.controllerLogin(), linesOf(s.controllerProperties(n))
	}
	return out
}

// storeSettings returns the paths of the machine's files that determine how its nodes load their stores.
func (s Spec) storeSettings(state machine.State) (paths []string) {
	all := append(StoreChecker("").Units, s.ConfigFile(), s.ControllerFile(), s.secretsFile())
	for _, f := range state.Files {
		if slices.Contains(all, f.Path) {
			paths = append(paths, f.Path)
		}
	}
	return paths
}

// StoreChecker returns the checker for the key stores of a machine's nodes. home is the directory of their Kafka release.
func StoreChecker(home string) storecheck.Checker {
	return storecheck.Checker{Home: home, CopyDir: storecopy.Dir, Units: []string{machine.UnitDir + "/" + Unit, machine.UnitDir + "/" + ControllerUnit}}
}

var storePrecheckScript = sync.OnceValue(StoreChecker("").Precheck)

// storePrecheck returns the validation of a machine's stores, or nil if none of the nodes uses TLS.
func (s Spec) storePrecheck(nodes []storecopy.Node) *machine.Precheck {
	usesTLS := func(n storecopy.Node) bool {
		return s.TLS != nil && n.Settings[keystoreKey] != "" || slices.ContainsFunc(n.Listeners, Listener.Encrypted)
	}
	if !slices.ContainsFunc(nodes, usesTLS) {
		return nil
	}
	check := machine.Precheck{Script: storePrecheckScript()}
	if s.TLS != nil {
		check.Guards = []string{s.keyFile(), s.trustFile()}
	}
	if s.oauth() != nil && nodes[0].Unit == Unit {
		check.Script = s.tokenValidator().Precheck() + check.Script
	}
	return &check
}
