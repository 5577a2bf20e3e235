package kafka

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"weir/provision/kafka/listener"
	"weir/provision/remote/address"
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
	// authentication, or is custom.
	Authentication []string
	// Custom is true if the user configures TLS and SASL through Kafka's own settings. It is the same for all
	// listeners of a cluster.
	Custom bool

	// portKey is the path of the spec's field that sets the port.
	portKey string
	// external is the zero value for a listener that is advertised at the node's address.
	external ExternalListener
}

// Endpoints is a list of listeners, in the order of the listeners setting.
type Endpoints []Endpoint

// Endpoints returns every listener that the cluster has in the spec's stage. Only this file derives listeners from
// Listeners, TLS, Security and ExternalListeners. The spec's defaults must have been applied.
func (s Spec) Endpoints() (all Endpoints) {
	const usual = 5
	if all = make(Endpoints, 0, usual); s.admitsAll() {
		all = append(all, s.declaredEndpoints()...)
	}
	var certificates []string
	if s.Security != nil {
		certificates = []string{ByMTLS}
	}
	if t := s.TLS; t != nil {
		all = append(all,
			Endpoint{Listener: t.brokersListener(), Purpose: ForBrokers, Authentication: certificates, portKey: "tls.brokersPort"},
			Endpoint{Listener: Listener{Name: ClientsListener, Protocol: SSL, Port: t.Port}, Purpose: ForClients, Authentication: certificates, portKey: "tls.port"})
	}
	if s.Security != nil {
		all = append(all, Endpoint{Listener: Listener{Name: PasswordsListener, Protocol: listener.SASLSSL, Port: s.Security.Port}, Purpose: ForClients, Authentication: s.Security.saslMethods(), portKey: "security.port"})
	}
	all = append(all, s.externalEndpoints()...)
	if s.Phase() > InZooKeeper {
		all = append(all, s.controllerEndpoints()...)
	}
	custom := s.OwnListeners()
	for i := range all {
		all[i].Custom = custom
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
	plain := Endpoint{Listener: Listener{Name: ControllerListener, Protocol: Plaintext, Port: DefaultControllerPort}, Purpose: ForControllers}
	secured := Endpoint{Listener: Listener{Name: ControllersListener, Protocol: SSL, Port: DefaultControllersPort}, Purpose: ForControllers, Authentication: []string{ByMTLS}}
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

// BaseListener returns the listener that kafka.port or the first entry of kafka.listeners declares. A fully secured
// cluster does not serve it.
func (s Spec) BaseListener() Listener {
	if len(s.Listeners) == 0 {
		return listener.Default()
	}
	return s.Listeners[0]
}

// InterBrokerListener returns the listener that brokers use to connect to each other.
func (s Spec) InterBrokerListener() Listener {
	if s.TLS == nil || s.TLS.PlainInterBroker {
		return s.BaseListener()
	}
	return s.TLS.brokersListener()
}

// AdminListener returns the listener that weir and Kafka's tools use to connect to the brokers.
func (s Spec) AdminListener() Listener {
	if s.TLS == nil || s.Security == nil {
		return s.BaseListener()
	}
	return s.TLS.brokersListener()
}

func (t TLS) brokersListener() Listener {
	return Listener{Name: BrokersListener, Protocol: SSL, Port: cmp.Or(t.BrokersPort, DefaultBrokersPort)}
}

// ControllerListener returns the listener that nodes use to connect to the controllers.
func (s Spec) ControllerListener() Listener { return s.controllerEndpoints()[0].Listener }

// ControllerListeners returns the names of the controllers' listeners, starting with the one in use.
func (s Spec) ControllerListeners() []string {
	return strings.Split(s.WithDefaults().controllerEndpoints().names(), ",")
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

// Custom returns the listeners whose TLS and SASL settings the user configures.
func (all Endpoints) Custom() Endpoints { return all.filter(func(e Endpoint) bool { return e.Custom }) }

// AreCustom reports whether the user configures the TLS and SASL settings of the listeners.
func (all Endpoints) AreCustom() bool { return len(all.Custom()) > 0 }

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
	host, port, _ = e.external.Resolve(n.Machine, n.ID) // Validate reports an invalid address
	return host, port
}

// Bootstrap returns the host:port address that leads to any broker, or "" if the listener declares no such address.
func (e Endpoint) Bootstrap() string {
	host, port, err := listener.SplitAddress(e.external.Bootstrap, e.Port)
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

// externalEndpoints returns the external listeners that can be served in the spec's stage. While TLS or
// authentication is being enabled or disabled, a listener stays closed rather than open with less protection than
// either end of the change gives it.
func (s Spec) externalEndpoints() (all Endpoints) {
	for i, x := range s.ExternalListeners {
		e := Endpoint{Listener: Listener{Name: x.Name, Protocol: x.Protocol, Port: x.Port}, Purpose: ForExternalClients, portKey: fmt.Sprintf("externalListeners[%d].port", i), external: x}
		if s.Security != nil {
			e.Authentication = s.Security.methodsOf(x)
			e.Protocol = protocolFor(e.Authentication)
		}
		conflicts := e.Protocol == "" || x.Protocol != "" && x.Protocol != e.Protocol || s.Security == nil && len(x.Authentication) > 0
		if unsupported := e.Encrypted() && s.TLS == nil || e.SASL() && s.Security == nil; conflicts || unsupported && !s.OwnListeners() {
			continue
		}
		all = append(all, e)
	}
	return all
}

// methodsOf returns the authentication methods of an external listener.
func (s *Security) methodsOf(x ExternalListener) []string {
	switch {
	case len(x.Authentication) > 0:
		return x.Authentication
	case x.Protocol == SSL:
		return []string{ByMTLS}
	}
	return s.saslMethods()
}

func protocolFor(methods []string) string {
	if slices.Contains(methods, ByMTLS) {
		return SSL
	}
	return listener.SASLSSL
}

// saslMethods returns the methods that a SASL listener accepts by default.
func (s *Security) saslMethods() []string {
	if s.OAuth == nil {
		return []string{BySCRAM}
	}
	return []string{BySCRAM, ByOAuth}
}
