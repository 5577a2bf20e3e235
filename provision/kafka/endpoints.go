package kafka

import (
	"cmp"
	"fmt"
	"regexp"
	"slices"
	"strings"

	"weir/provision/address"
	"weir/provision/problem"
)

// Purpose is the set of peers that a listener serves.
type Purpose uint8

// The purposes of a listener.
const (
	// ForBrokers marks a listener that carries inter-broker traffic, or does so while TLS is being enabled or disabled.
	ForBrokers Purpose = 1 << iota
	// ForClients marks a listener for clients that reach the machines at their own addresses.
	ForClients
	// ForExternalClients marks a listener with its own advertised addresses.
	ForExternalClients
	// ForControllers marks a listener that only nodes with the controller role serve.
	ForControllers

	// OnBrokers matches every listener of the broker role.
	OnBrokers = ForBrokers | ForClients | ForExternalClients
)

// The ways in which a client of a secured cluster can authenticate.
const (
	BySCRAM = "scram"
	ByMTLS  = "mtls"
	ByOAuth = "oauth"
)

// Endpoint is a listener together with its purpose, authentication and addresses.
type Endpoint struct {
	Listener
	Purpose Purpose
	// Authentication lists the methods that weir enables on the listener. It is empty if the listener requires no
	// authentication, or if the user configures it through Kafka's own settings.
	Authentication []string

	// portKey is the path of the spec's field that sets the port.
	portKey string
	// external is the zero value for a listener that is advertised at the node's address.
	external ExternalListener
}

// Endpoints is a list of listeners, in the order of the listeners setting.
type Endpoints []Endpoint

// Endpoints returns every listener that the cluster has in the spec's stage. It is the only place that interprets
// Listeners, TLS, Security and ExternalListeners. The spec's defaults must have been applied.
func (s Spec) Endpoints() (all Endpoints) {
	if s.admitsAll() {
		all = s.declaredEndpoints()
	}
	var certificates []string
	if s.Security != nil {
		certificates = []string{ByMTLS}
	}
	if t := s.TLS; t != nil {
		all = append(all,
			Endpoint{Listener: Listener{BrokersListener, SSL, t.BrokersPort}, Purpose: ForBrokers, Authentication: certificates, portKey: "tls.brokersPort"},
			Endpoint{Listener: Listener{ClientsListener, SSL, t.Port}, Purpose: ForClients, Authentication: certificates, portKey: "tls.port"})
	}
	if s.Security != nil {
		all = append(all, Endpoint{Listener: Listener{PasswordsListener, saslSSL, s.Security.Port}, Purpose: ForClients, Authentication: s.Security.saslMethods(), portKey: "security.port"})
	}
	all = append(all, s.externalEndpoints()...)
	if s.Phase() > InZooKeeper {
		all = append(all, s.controllerEndpoints()...)
	}
	return all
}

// declaredEndpoints returns the plaintext listener or the custom listeners. A fully secured cluster serves neither.
func (s Spec) declaredEndpoints() (all Endpoints) {
	for i, l := range s.Listeners {
		e := Endpoint{Listener: l, Purpose: ForClients, portKey: fmt.Sprintf("listeners[%d].port", i)}
		if i == 0 {
			e.Purpose |= ForBrokers
		}
		all = append(all, e)
	}
	return all
}

// controllerEndpoints returns the controllers' listeners. Nodes connect to the first one.
func (s Spec) controllerEndpoints() Endpoints {
	plain := Endpoint{Listener: Listener{ControllerListener, Plaintext, DefaultControllerPort}, Purpose: ForControllers}
	secured := Endpoint{Listener: Listener{ControllersListener, SSL, DefaultControllersPort}, Purpose: ForControllers, Authentication: []string{ByMTLS}}
	switch {
	case s.Security == nil:
		plain.Port, plain.Protocol = cmp.Or(s.ControllerPort, plain.Port), cmp.Or(s.ControllerProtocol, plain.Protocol)
		return Endpoints{plain}
	case s.Security.Stage == Opened:
		return Endpoints{plain, secured}
	case s.Security.Stage == Moved:
		return Endpoints{secured, plain}
	}
	return Endpoints{secured}
}

// ControllerListener returns the listener that nodes use to connect to the controllers.
func (s Spec) ControllerListener() Listener { return s.controllerEndpoints()[0].Listener }

// ControllerListeners returns the names of the controllers' listeners, starting with the one in use.
func (s Spec) ControllerListeners() []string {
	return strings.Split(s.WithDefaults().controllerEndpoints().names(), ",")
}

// SecuredListeners returns the TLS listeners of the brokers, including the controller listener in combined mode.
// It is part of the released API through stack.Config.KafkaSpec; weir itself uses [Spec.Endpoints].
func (s Spec) SecuredListeners() []Listener {
	if s.TLS == nil {
		return nil
	}
	if s.HasDedicated() {
		return s.Endpoints().Of(OnBrokers).Encrypted().Listeners()
	}
	return s.Endpoints().Encrypted().Listeners()
}

func (all Endpoints) filter(keep func(Endpoint) bool) Endpoints {
	return slices.DeleteFunc(slices.Clone(all), func(e Endpoint) bool { return !keep(e) })
}

// Of returns the listeners that have any of the given purposes.
func (all Endpoints) Of(p Purpose) Endpoints {
	return all.filter(func(e Endpoint) bool { return e.Purpose&p != 0 })
}

// On returns the listeners that a node serves.
func (all Endpoints) On(n Node) Endpoints {
	return all.filter(func(e Endpoint) bool {
		return n.IsBroker() && e.Purpose&OnBrokers != 0 || n.IsController() && e.Purpose == ForControllers
	})
}

// Encrypted returns the listeners that use TLS.
func (all Endpoints) Encrypted() Endpoints { return all.filter(Endpoint.Encrypted) }

// Listeners returns the names, protocols and ports of the listeners.
func (all Endpoints) Listeners() (listeners []Listener) {
	for _, e := range all {
		listeners = append(listeners, e.Listener)
	}
	return listeners
}

// Ports returns the ports that the listeners bind to.
func (all Endpoints) Ports() (ports []int) {
	for _, e := range all {
		ports = append(ports, e.Port)
	}
	return ports
}

// join formats the listeners as the value of a setting.
func (all Endpoints) join(format func(Endpoint) string) string {
	entries := make([]string, len(all))
	for i, e := range all {
		entries[i] = format(e)
	}
	return strings.Join(entries, ",")
}

func (all Endpoints) names() string { return all.join(func(e Endpoint) string { return e.Name }) }

func (all Endpoints) protocolMap() string {
	return all.join(func(e Endpoint) string { return e.Name + ":" + e.Protocol })
}

// bound returns the value of a node's listeners setting.
func (all Endpoints) bound(n Node) string {
	return all.On(n).join(func(e Endpoint) string {
		return e.Name + "://" + address.WithPort(cmp.Or(e.external.Bind, n.bind()), e.Port)
	})
}

// advertised returns the value of a node's advertised.listeners setting.
func (all Endpoints) advertised(n Node) string {
	return all.On(n).join(func(e Endpoint) string { return e.Name + "://" + address.WithPort(e.Advertised(n)) })
}

// Advertised returns the host and port at which a node tells its peers to reach the listener.
func (e Endpoint) Advertised(n Node) (host string, port int) {
	if e.Purpose != ForExternalClients {
		return n.Address, e.Port
	}
	host, port, _ = e.external.resolve(n.Machine, n.ID) // Validate reports an invalid address
	return host, port
}

// Bootstrap returns the host:port address that leads to any broker, or "" if the listener has none.
func (e Endpoint) Bootstrap() string {
	host, port, err := splitAddress(e.external.Bootstrap, e.Port)
	if err != nil {
		return ""
	}
	return address.WithPort(host, port)
}

// ExternalNames returns the sorted hosts that a machine's certificate must be valid for, besides the machine's address.
func (s Spec) ExternalNames(machine string) (names []string) {
	s = s.WithDefaults()
	at := slices.IndexFunc(s.Brokers, func(b Broker) bool { return b.Machine == machine })
	if at < 0 {
		return nil
	}
	n := s.BrokerNode(s.Brokers[at])
	for _, e := range s.Endpoints().Of(ForExternalClients).Encrypted() {
		host, _ := e.Advertised(n)
		names = append(names, host, hostOf(e.Bootstrap()))
	}
	slices.Sort(names)
	return slices.DeleteFunc(slices.Compact(names), func(name string) bool { return name == "" || name == n.Address })
}

var listenerPattern = regexp.MustCompile(`^[A-Z][A-Z0-9_]*$`)

// validateListeners checks the names and protocols of the declared listeners, and the ports of all listeners.
func validateListeners(s Spec, p *problem.List) {
	if s.Mode == KRaft && (s.ControllerPort < 1 || s.ControllerPort > maxPort) {
		p.Add("controllerPort", "invalid port %d: must be between 1 and %d", s.ControllerPort, maxPort)
	}
	names := map[string]string{}
	for i, l := range s.Listeners {
		at := fmt.Sprintf("listeners[%d]", i)
		validateListenerName(at, l.Name, names, p)
		validateProtocol(at, l.Protocol, p)
	}
	validateExternalListeners(s, names, p)
	validatePorts(s, p)
	if v, ok := LookUp(s.Version); ok && !v.Features.Has(Listeners) && len(s.Listeners)+len(s.ExternalListeners) > 1 {
		p.Add(map[bool]string{true: "listeners", false: "externalListeners"}[len(s.Listeners) > 1], "Kafka %s supports only one listener", s.Version)
	}
}

// validateListenerName checks a name, and records it in taken, which maps names to their owners.
func validateListenerName(at, name string, taken map[string]string, p *problem.List) {
	if owner, inUse := taken[name]; inUse {
		p.Add(at+".name", "name %s is already used by %s; listener names must be unique", name, owner)
	} else if !listenerPattern.MatchString(name) {
		p.Add(at+".name", "invalid listener name %q: must start with an uppercase letter and contain only uppercase letters, digits and '_'", name)
	}
	taken[name] = at
}

func validateProtocol(at, protocol string, p *problem.List) {
	if !slices.Contains(protocols, protocol) {
		p.Add(at+".protocol", "invalid protocol %q: must be one of %s", protocol, strings.Join(protocols, ", "))
	}
}

const maxPort = 65535

func validatePorts(s Spec, p *problem.List) {
	const controllers = "the controllers"
	taken := map[int]string{s.ControllerPort: controllers}
	all := s.Endpoints().Of(OnBrokers)
	if !s.admitsAll() { // the plaintext port reopens if authentication is disabled
		all = append(s.declaredEndpoints(), all...)
	}
	for i, e := range all {
		lowest := address.FirstFreePort
		if i < len(s.Listeners) { // the first release accepted any port here
			lowest = 1
		}
		if s.Security != nil && e.Name == PasswordsListener { // and so does the plaintext controller port
			taken[DefaultControllerPort] = cmp.Or(taken[DefaultControllerPort], controllers)
		}
		switch owner, inUse := taken[e.Port]; {
		case e.Port < lowest || e.Port > maxPort:
			p.Add(e.portKey, "invalid port %d: must be between %d and %d", e.Port, lowest, maxPort)
		case inUse:
			p.Add(e.portKey, "port %d is already used by %s; choose a different port", e.Port, owner)
		case e.Port == MigrationPort && s.Phase() == Migrated:
			p.Add(e.portKey, "port %d is reserved for the controllers during the migration; choose a different port", e.Port)
		default:
			taken[e.Port] = "listener " + e.Name
		}
	}
}
