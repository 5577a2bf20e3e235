package kafka

import (
	"cmp"
	"errors"
	"fmt"
	"maps"
	"regexp"
	"slices"
	"strings"

	"weir/provision/kafka/listener"
	"weir/provision/problem"
	"weir/provision/remote/address"
)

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
	if !slices.Contains(listener.Protocols(), protocol) {
		p.Add(at+".protocol", "invalid protocol %q: must be one of %s", protocol, strings.Join(listener.Protocols(), ", "))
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

// validateExternalListeners checks everything but the ports. names maps the listener names in use to their owners.
func validateExternalListeners(s Spec, names map[string]string, p *problem.List) {
	reserved := []string{ControllerListener, ControllersListener, PasswordsListener}
	if !s.Endpoints().AreCustom() {
		reserved = append(reserved, Plaintext, BrokersListener, ClientsListener)
	}
	for _, name := range reserved {
		names[name] = "a built-in listener"
	}
	advertised := map[string]string{}
	for _, b := range s.Brokers {
		for _, e := range s.Endpoints().Of(ForBrokers | ForClients) {
			advertised[address.WithPort(strings.ToLower(b.Address), e.Port)] = fmt.Sprintf("listener %s of %s", e.Name, b.Machine)
		}
	}
	for i, x := range s.ExternalListeners {
		at := fmt.Sprintf("externalListeners[%d]", i)
		validateListenerName(at, x.Name, names, p)
		validateExternalAddresses(x, at, s.Brokers, advertised, p)
		if s.Security != nil {
			validateExternalAuthentication(x, at, s.Security, p)
		} else {
			validateExternalProtocol(x, at, s, p)
		}
	}
}

// validateExternalAddresses checks that each broker has a unique address. taken maps advertised addresses to their owners.
func validateExternalAddresses(x ExternalListener, at string, brokers []Broker, taken map[string]string, p *problem.List) {
	if x.Bind != "" && !address.Wildcard(x.Bind) {
		p.Add(at+".bind", "must be 0.0.0.0 or ::, got %q; omit it to bind like the other listeners", x.Bind)
	}
	if _, _, err := listener.SplitAddress(x.Bootstrap, x.Port); x.Bootstrap != "" && err != nil {
		p.Add(at+".bootstrap", "%v", err)
	}
	for _, name := range slices.Sorted(maps.Keys(x.Machines)) {
		if !slices.ContainsFunc(brokers, func(b Broker) bool { return b.Machine == name }) {
			p.Add(at+".machines", "machine %q does not run a broker; remove its entry", name)
		}
	}
	for _, b := range brokers {
		key := at + ".advertised"
		if x.Machines[b.Machine] != "" {
			key = at + ".machines." + b.Machine
		}
		if err := claimAddress(x, b, taken); err != nil {
			p.Add(key, "%v", err)
			return // the other brokers would repeat it
		}
	}
}

// claimAddress records a broker's advertised address in taken.
func claimAddress(x ExternalListener, b Broker, taken map[string]string) error {
	if x.Machines[b.Machine]+x.Advertised == "" {
		return errors.New("is required because machines has no entry for " + b.Machine + `; set it to a pattern such as "{machine}.example.com"`)
	}
	host, port, err := x.Resolve(b.Machine, b.ID)
	if err != nil {
		return err
	}
	at := address.WithPort(host, port)
	if owner, inUse := taken[at]; inUse {
		return fmt.Errorf("%s would advertise %s, which is the address of %s; give each broker its own host or port, with {machine} or {19000+id}", b.Machine, at, owner)
	}
	taken[at] = fmt.Sprintf("listener %s of %s", x.Name, b.Machine)
	return nil
}

// validateExternalAuthentication checks a listener of a secured cluster.
func validateExternalAuthentication(x ExternalListener, at string, s *Security, p *problem.List) {
	methods := s.methodsOf(x)
	for _, method := range methods {
		switch {
		case !slices.Contains([]string{BySCRAM, ByOAuth, ByMTLS}, method):
			p.Add(at+".authentication", "invalid method %q: must be %s, %s or %s", method, BySCRAM, ByOAuth, ByMTLS)
		case method == ByOAuth && s.OAuth == nil:
			p.Add(at+".authentication", "%s requires an identity provider; set security.oauth (docs/listeners.md#oauth)", method)
		case method == ByMTLS && len(methods) > 1:
			p.Add(at+".authentication", "%s cannot share a port with other methods; declare a second listener for it", method)
		}
	}
	if want := protocolFor(methods); x.Protocol != "" && x.Protocol != want {
		p.Add(at+".protocol", "must be %s, because the cluster is secured and the listener accepts %s; remove it", want, strings.Join(methods, " and "))
	}
}

// validateExternalProtocol checks a listener of a cluster without Security. The protocol has no default there, so that
// removing security or tls from the stack file cannot leave a public port unprotected by accident.
func validateExternalProtocol(x ExternalListener, at string, s Spec, p *problem.List) {
	switch l := (Listener{Protocol: x.Protocol}); {
	case len(x.Authentication) > 0:
		p.Add(at+".authentication", "requires kafka.security; add that section, or remove this key and set protocol")
	case x.Protocol == "":
		p.Add(at+".protocol", "is required without kafka.security; use %s or %s, with which anyone who can reach the listener has full access", SSL, Plaintext)
	case !slices.Contains(listener.Protocols(), x.Protocol) || s.Endpoints().AreCustom():
		validateProtocol(at, x.Protocol, p)
	case l.SASL():
		p.Add(at+".protocol", "%s requires authentication; add tls: {} and security: {} under kafka", x.Protocol)
	case l.Encrypted() && s.TLS == nil:
		p.Add(at+".protocol", "%s requires certificates; add tls: {} under kafka", x.Protocol)
	}
}
