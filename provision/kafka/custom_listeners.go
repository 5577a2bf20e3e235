package kafka

import (
	"cmp"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"

	"weir/provision/kafka/configdef"
	"weir/provision/kafka/listener"
	"weir/provision/message/hint"
	"weir/provision/problem"
)

// ListenerSettings returns the names of the per-listener TLS and SASL settings that a running broker may have
// for the custom listeners.
func (s Spec) ListenerSettings() (names []string) {
	for _, l := range s.Endpoints().Custom() {
		for _, name := range configdef.Of(s.Version).Names(configdef.Broker) {
			if l.Protocol != Plaintext && listener.IsSecuritySetting(name) {
				names = append(names, l.Prefix()+name)
			}
		}
		for _, mechanism := range l.Mechanisms(s.Declared()) {
			names = append(names, l.MechanismPrefix(mechanism)+listener.JAASKey)
		}
	}
	return names
}

// loginMechanisms lists the SASL mechanisms that weir can use to authenticate to brokers.
var loginMechanisms = append([]string{"PLAIN"}, passwordMechanisms...)

func validateCustomListeners(s Spec, p *problem.List) {
	if !s.Endpoints().AreCustom() {
		return
	}
	if s.TLS != nil || s.Security != nil {
		p.Add("listeners", "cannot be combined with tls or security; to add a listener to those, use externalListeners")
	}
	for _, e := range s.Endpoints().Of(OnBrokers) {
		if e.Protocol != Plaintext && (s.Mode != KRaft || s.Phase() == Migrated) {
			p.Add(strings.TrimSuffix(e.portKey, "port")+"protocol", "%s is not supported in a cluster that uses ZooKeeper; use %s", e.Protocol, Plaintext)
			return
		}
	}
	for _, settings := range []struct {
		at  string
		all map[string]string
	}{{"config", s.Config}, {"controllerConfig", s.ControllerConfig}} {
		for _, key := range slices.Sorted(maps.Keys(settings.all)) {
			if value := settings.all[key]; listener.NamesStore(key) && value != "" && !strings.HasPrefix(value, "/") {
				p.Add(fmt.Sprintf("%s[%q]", settings.at, key), "must be an absolute path on the machines, got %s", value)
			}
		}
	}
	all := s.Declared()
	maps.Copy(all, s.ControllerConfig)
	for _, l := range s.Endpoints().Custom() {
		for _, mechanism := range l.Mechanisms(all) {
			at := l.MechanismPrefix(mechanism) + listener.JAASKey
			if _, set := all[at]; !set {
				p.Add("listeners", "listener %s enables %s, so the nodes cannot start without %s; set it under config, or list its name under secrets", l.Name, mechanism, at)
			}
		}
	}
	if mechanism := cmp.Or(s.Config[listener.InterBrokerMechanismKey], "GSSAPI"); s.InterBrokerListener().SASL() && !slices.Contains(loginMechanisms, mechanism) {
		p.Add(fmt.Sprintf("config[%q]", listener.InterBrokerMechanismKey), "weir cannot authenticate with %s; the inter-broker mechanism must be one of %s (clients can use any mechanism)", mechanism, strings.Join(loginMechanisms, ", "))
	}
}

// Moved returns an error if a cluster running with spec was cannot switch to the listeners of s
// in a rolling restart. Throughout the restart, old and new nodes must share the listeners used between nodes
// and accept each other's credentials.
func (s Spec) Moved(was Spec) error {
	now, before := s.Listened(), was.Listened()
	if now == nil && before == nil {
		return nil
	}
	if now == nil || before == nil {
		if s.TLS == nil && was.TLS == nil && slices.Equal(s.WithDefaults().Listeners, was.WithDefaults().Listeners) && s.ControllerListener() == was.ControllerListener() {
			return nil // only the external listeners differ
		}
		return hint.Wrap(errors.New("cannot add or remove kafka.listeners on a running cluster"),
			"revert the change in the stack file")
	}
	for _, l := range now {
		i := slices.IndexFunc(before, func(old Listener) bool { return old.Name == l.Name })
		if i >= 0 && before[i] != l {
			return hint.Wrap(fmt.Errorf("kafka.listeners: cannot change listener %s (port %d, %s) because clients may be using it", l.Name, before[i].Port, before[i].Protocol),
				"add a listener with a different name, and remove this one after the clients have moved")
		}
	}
	for _, used := range []Listener{s.InterBrokerListener(), was.InterBrokerListener(), s.ControllerListener()} {
		if !slices.Contains(now, used) || !slices.Contains(before, used) {
			return hint.Wrap(fmt.Errorf("kafka.listeners: listener %s (port %d, %s) is used between nodes, so it must exist both before and after the change", used.Name, used.Port, used.Protocol),
				"add the new listener after the old one, run `ops up`, then move it to the top of the list")
		}
	}
	old, declared, c := was.Declared(), s.Declared(), s.ControllerListener()
	if !s.InterBrokerListener().Admits(old, declared) || !was.InterBrokerListener().Admits(declared, old) || !c.Admits(old, declared) || !c.Admits(declared, old) {
		return hint.Wrap(errors.New("cannot change the user, password or SASL mechanism used between nodes in one step: nodes that have not restarted yet would reject the others"),
			"first accept both the old and new credentials (sasl.enabled.mechanisms; a user_NAME "+
				"option for PLAIN; a second user for SCRAM), run `ops up`, then switch to the new ones")
	}
	return nil
}

// FirstUser returns the inter-broker SCRAM credential in the format of kafka-storage.sh, so that a new cluster
// is formatted with it. It returns "" if the brokers do not use SCRAM.
func (s Spec) FirstUser() string { return s.InterBrokerListener().SCRAMCredential(s.Declared()) }
