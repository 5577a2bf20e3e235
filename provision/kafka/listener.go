package kafka

import (
	"cmp"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strconv"
	"strings"

	"weir/provision/configdef"
	"weir/provision/hint"
	"weir/provision/problem"
)

// Listener is a Kafka listener that every broker exposes.
type Listener struct {
	// Name is the unique, uppercase listener name.
	Name string
	// Protocol is the security protocol: [Plaintext], [SSL], SASL_PLAINTEXT or SASL_SSL.
	Protocol string
	Port     int
}

// Encrypted reports whether the listener uses TLS.
func (l Listener) Encrypted() bool { return l.Protocol == SSL || l.Protocol == saslSSL }

func (l Listener) sasl() bool { return strings.HasPrefix(l.Protocol, "SASL_") }

// Kafka's security protocols. Plaintext has neither encryption nor authentication, and defaultPort is its
// default client port. SSL is TLS without SASL.
const (
	Plaintext     = "PLAINTEXT"
	SSL           = "SSL"
	saslPlaintext = "SASL_PLAINTEXT"
	saslSSL       = "SASL_SSL"

	defaultPort = 9092
)

var protocols = []string{Plaintext, SSL, saslPlaintext, saslSSL}

// Listen sets the spec's listeners from all, which must start with the inter-broker listener. The controller
// listener is stored separately from the broker listeners.
func (s *Spec) Listen(all []Listener) {
	s.Listeners = slices.DeleteFunc(slices.Clone(all), func(l Listener) bool {
		if l.Name == ControllerListener {
			s.ControllerPort, s.ControllerProtocol = l.Port, l.Protocol
		}
		return l.Name == ControllerListener
	})
}

// Listened is the inverse of [Spec.Listen]. It returns nil if the spec has only the default listener.
func (s Spec) Listened() []Listener {
	if !s.OwnListeners() {
		return nil
	}
	return append(slices.Clone(s.Listeners), s.ControllerListener())
}

// OwnListeners reports whether the user declared listeners other than the default. Their TLS and SASL
// options are given as ordinary Kafka settings.
func (s Spec) OwnListeners() bool {
	if s.Security == nil && (cmp.Or(s.ControllerPort, DefaultControllerPort) != DefaultControllerPort || cmp.Or(s.ControllerProtocol, Plaintext) != Plaintext) {
		return true
	}
	// ControllerProtocol is set only by an explicit list of listeners, which may be the default apart from the external ones.
	if s.ControllerProtocol != "" && s.TLS == nil && slices.ContainsFunc(s.ExternalListeners, func(x ExternalListener) bool { return x.Protocol != Plaintext }) {
		return true
	}
	return len(s.Listeners) > 1 || len(s.Listeners) == 1 && (s.Listeners[0].Name != Plaintext || s.Listeners[0].Protocol != Plaintext)
}

// customListeners returns all listeners if the user configures their TLS and SASL settings, and otherwise nil.
func (s Spec) customListeners() []Listener {
	if !s.OwnListeners() {
		return nil
	}
	return s.Endpoints().Listeners()
}

// ListenerSettings returns the names of the per-listener TLS and SASL settings that a running broker may have
// for the custom listeners.
func (s Spec) ListenerSettings() (names []string) {
	for _, l := range s.customListeners() {
		for _, name := range configdef.Of(s.Version).Names(configdef.Broker) {
			if l.Protocol != Plaintext && IsSecuritySetting(name) {
				names = append(names, "listener.name."+strings.ToLower(l.Name)+"."+name)
			}
		}
		for _, mechanism := range enabledMechanisms(s.Declared(), l) {
			if l.sasl() {
				names = append(names, mechanismPrefix(l, mechanism)+jaasKey)
			}
		}
	}
	return names
}

// Settings that select the SASL mechanism for connections between nodes.
const (
	brokersMechanism     = "sasl.mechanism.inter.broker.protocol"
	controllersMechanism = "sasl.mechanism.controller.protocol"
)

// loginMechanisms lists the SASL mechanisms that weir can use to authenticate to brokers.
var loginMechanisms = append([]string{"PLAIN"}, passwordMechanisms...)

func validateCustomListeners(s Spec, p *problem.List) {
	if !s.OwnListeners() {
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
			if value := settings.all[key]; NamesStore(key) && value != "" && !strings.HasPrefix(value, "/") {
				p.Add(fmt.Sprintf("%s[%q]", settings.at, key), "must be an absolute path on the machines, got %s", value)
			}
		}
	}
	all := s.Declared()
	maps.Copy(all, s.ControllerConfig)
	for _, l := range s.customListeners() {
		for _, mechanism := range enabledMechanisms(all, l) {
			at := "listener.name." + strings.ToLower(l.Name) + "." + strings.ToLower(mechanism) + "." + jaasKey
			if _, set := all[at]; l.sasl() && !set {
				p.Add("listeners", "listener %s enables %s, so the nodes cannot start without %s; set it under config, or list its name under secrets", l.Name, mechanism, at)
			}
		}
	}
	if mechanism := cmp.Or(s.Config[brokersMechanism], "GSSAPI"); s.Listeners[0].sasl() && !slices.Contains(loginMechanisms, mechanism) {
		p.Add(fmt.Sprintf("config[%q]", brokersMechanism), "weir cannot authenticate with %s; the inter-broker mechanism must be one of %s (clients can use any mechanism)", mechanism, strings.Join(loginMechanisms, ", "))
	}
}

// Moved returns an error if a cluster running with spec was cannot switch to the listeners of s
// in a rolling restart. Throughout the restart, old and new nodes must share the listeners used between nodes
// and accept each other's credentials.
func (s Spec) Moved(was Spec) error {
	if !s.OwnListeners() && !was.OwnListeners() {
		return nil
	}
	now, before := s.Listened(), was.Listened()
	if !s.OwnListeners() || !was.OwnListeners() {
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
	for _, used := range []Listener{s.Listeners[0], was.Listeners[0], s.ControllerListener()} {
		if !slices.Contains(now, used) || !slices.Contains(before, used) {
			return hint.Wrap(fmt.Errorf("kafka.listeners: listener %s (port %d, %s) is used between nodes, so it must exist both before and after the change", used.Name, used.Port, used.Protocol),
				"add the new listener after the old one, run `ops up`, then move it to the top of the list")
		}
	}
	if c := s.ControllerListener(); !was.admits(s, s.Listeners[0]) || !s.admits(was, was.Listeners[0]) || !was.admits(s, c) || !s.admits(was, c) {
		return hint.Wrap(errors.New("cannot change the user, password or SASL mechanism used between nodes in one step: nodes that have not restarted yet would reject the others"),
			"first accept both the old and new credentials (sasl.enabled.mechanisms; a user_NAME "+
				"option for PLAIN; a second user for SCRAM), run `ops up`, then switch to the new ones")
	}
	return nil
}

// ReadListeners parses the listeners in a server's properties. The inter-broker listener comes first and the
// controller listener last.
func ReadListeners(lines map[string]string) (all []Listener) {
	known := readProtocols(lines)
	for entry := range strings.SplitSeq(cmp.Or(lines["listeners"], Plaintext+"://:"+strconv.Itoa(defaultPort)), ",") {
		name, address, _ := strings.Cut(strings.TrimSpace(entry), "://")
		port, _ := strconv.Atoi(address[strings.LastIndexByte(address, ':')+1:]) // an invalid port becomes 0 and fails validation later
		name = strings.ToUpper(name)
		protocol := cmp.Or(known[name], name)
		if !slices.Contains(protocols, protocol) { // the controller listener defaults to PLAINTEXT
			protocol = Plaintext
		}
		all = append(all, Listener{Name: name, Protocol: protocol, Port: port})
	}
	interBroker, controllers := strings.ToUpper(lines[InterBrokerListenerKey]), strings.ToUpper(lines[controllerListenersKey])
	protocol := strings.ToUpper(cmp.Or(lines["security.inter.broker.protocol"], Plaintext))
	rank := func(l Listener) int {
		switch {
		case l.Name == controllers:
			return 2
		case l.Name == interBroker || interBroker == "" && l.Protocol == protocol:
			return 0
		}
		return 1
	}
	slices.SortStableFunc(all, func(a, b Listener) int { return rank(a) - rank(b) })
	return all
}

// portOf returns the port of the named listener in a server's properties.
func portOf(lines map[string]string, name string) (port int, found bool) {
	for _, l := range ReadListeners(lines) {
		if l.Name == name {
			return l.Port, true
		}
	}
	return 0, false
}

// readProtocols returns the security protocol of each listener, by name.
func readProtocols(lines map[string]string) map[string]string {
	known := map[string]string{}
	for entry := range strings.SplitSeq(lines["listener.security.protocol.map"], ",") {
		name, protocol, _ := strings.Cut(strings.TrimSpace(entry), ":")
		known[strings.ToUpper(name)] = strings.ToUpper(protocol)
	}
	return known
}

// readCustomListeners returns a broker's custom listeners followed by the controller listener, or nil if the
// broker has only the default listener. Dedicated controllers define their listener in a separate file.
func readCustomListeners(lines map[string]string, external []ExternalListener) []Listener {
	s := Spec{ExternalListeners: external, ControllerProtocol: Plaintext}
	s.Listen(slices.DeleteFunc(ReadListeners(lines), func(l Listener) bool {
		return slices.ContainsFunc(external, func(x ExternalListener) bool { return x.Name == l.Name })
	}))
	if !s.OwnListeners() {
		return nil
	}
	return append(s.Listeners, ReadControllerListener(lines))
}

// ReadControllerListener derives the controller listener from a broker's properties, even if the broker does
// not listen on it.
func ReadControllerListener(lines map[string]string) Listener {
	all := ReadListeners(lines)
	if i := slices.IndexFunc(all, func(l Listener) bool { return l.Name == ControllerListener }); i >= 0 {
		return all[i]
	}
	first, _, _ := strings.Cut(cmp.Or(lines[BootstrapControllersKey], lines[VotersKey]), ",")
	port, _ := strconv.Atoi(first[strings.LastIndexByte(first, ':')+1:]) // an invalid port becomes 0 and fails validation later
	return Listener{ControllerListener, cmp.Or(readProtocols(lines)[ControllerListener], Plaintext), port}
}

// serverOnlySettings lists prefixes of the TLS and SASL settings that do not apply to clients.
var serverOnlySettings = []string{
	"ssl.client.auth", "ssl.principal.mapping.rules", "ssl.allow.", "sasl.enabled.mechanisms", "sasl.server.", brokersMechanism, controllersMechanism,
}

// ClientSettings returns the Java client settings for connecting to listener l with the same credentials that a
// server with these properties uses for other nodes.
func ClientSettings(lines map[string]string, l Listener) map[string]string {
	settings := map[string]string{"security.protocol": l.Protocol}
	if l.Protocol == Plaintext {
		return settings
	}
	mechanism, listenerPrefix := cmp.Or(lines[brokersMechanism], "GSSAPI"), "listener.name."+strings.ToLower(l.Name)+"."
	if l.Name == ControllerListener {
		mechanism = cmp.Or(lines[controllersMechanism], "GSSAPI")
	}
	for _, prefix := range []string{"", listenerPrefix, listenerPrefix + strings.ToLower(mechanism) + "."} { // as in Kafka, the most specific prefix wins
		for key, value := range lines {
			name, is := strings.CutPrefix(key, prefix)
			if is && IsSecuritySetting(name) && !slices.ContainsFunc(serverOnlySettings, func(begins string) bool { return strings.HasPrefix(name, begins) }) {
				settings[name] = value
			}
		}
	}
	if l.sasl() {
		settings[mechanismKey] = mechanism
	}
	for key, value := range lines {
		if strings.HasPrefix(key, providersKey) {
			settings[key] = value
		}
	}
	return settings
}

// IsSecuritySetting reports whether name is a TLS or SASL setting.
func IsSecuritySetting(name string) bool {
	return strings.HasPrefix(name, "ssl.") || strings.HasPrefix(name, "sasl.")
}
