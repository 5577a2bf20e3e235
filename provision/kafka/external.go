package kafka

import (
	"cmp"
	"errors"
	"fmt"
	"maps"
	"net"
	"regexp"
	"slices"
	"strconv"
	"strings"

	"weir/provision/address"
	"weir/provision/problem"
)

// ExternalListener is a listener that the brokers advertise at other addresses than their own, for clients that
// connect through NAT, a load balancer or other DNS names.
type ExternalListener struct {
	Name string `json:"name"`
	// Port is the port that each broker binds to.
	Port int `json:"port"`
	// Advertised is each broker's HOST or HOST:PORT, with the placeholders {machine}, {id} and {N+id}. Machines
	// overrides it by machine name.
	Advertised string            `json:"advertised,omitempty"`
	Machines   map[string]string `json:"machines,omitempty"`
	// Bootstrap is an optional HOST or HOST:PORT that leads to any broker.
	Bootstrap string `json:"bootstrap,omitempty"`
	// Authentication lists the accepted methods in a secured cluster: ByMTLS, or BySCRAM and ByOAuth.
	Authentication []string `json:"authentication,omitempty"`
	// Protocol is the security protocol. In a secured cluster it follows from Authentication.
	Protocol string `json:"protocol,omitempty"`
	// Bind is a wildcard address, if this listener needs one and the others do not.
	Bind string `json:"bind,omitempty"`
}

// externalEndpoints returns the external listeners that can be served in the spec's stage. While TLS or
// authentication is being enabled or disabled, a listener stays closed rather than open with less protection than
// either end of the change gives it.
func (s Spec) externalEndpoints() (all Endpoints) {
	for i, x := range s.ExternalListeners {
		e := Endpoint{Listener: Listener{x.Name, x.Protocol, x.Port}, Purpose: ForExternalClients, portKey: fmt.Sprintf("externalListeners[%d].port", i), external: x}
		if s.Security != nil {
			e.Authentication = x.methods(s.Security)
			e.Protocol = protocolFor(e.Authentication)
		}
		conflicts := e.Protocol == "" || x.Protocol != "" && x.Protocol != e.Protocol || s.Security == nil && len(x.Authentication) > 0
		if unsupported := e.Encrypted() && s.TLS == nil || e.sasl() && s.Security == nil; conflicts || unsupported && !s.OwnListeners() {
			continue
		}
		all = append(all, e)
	}
	return all
}

// methods returns the authentication methods of the listener in a secured cluster.
func (x ExternalListener) methods(s *Security) []string {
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
	return saslSSL
}

// bootstrapSettings records the bootstrap hosts in server.properties. Kafka ignores the line, but a change restarts
// the broker, which refuses to reload a certificate that has lost a name (SslFactory.CertificateEntries).
func (all Endpoints) bootstrapSettings() []setting {
	shared := all.Encrypted().filter(func(e Endpoint) bool { return e.Bootstrap() != "" })
	if len(shared) == 0 {
		return nil
	}
	hosts := shared.join(func(e Endpoint) string { return hostOf(e.Bootstrap()) })
	return []setting{{key: "weir.bootstrap.hosts", value: hosts, note: "also in the certificate; not read by Kafka"}}
}

// idPlaceholder matches {id} and {N+id}.
var idPlaceholder = regexp.MustCompile(`\{(?:(\d{1,5}) ?\+ ?)?id\}`)

// resolve returns the advertised host and port of one broker.
func (x ExternalListener) resolve(machine string, id int32) (host string, port int, err error) {
	text := strings.ReplaceAll(cmp.Or(x.Machines[machine], x.Advertised), "{machine}", machine)
	text = idPlaceholder.ReplaceAllStringFunc(text, func(placeholder string) string {
		base, _ := strconv.Atoi(idPlaceholder.FindStringSubmatch(placeholder)[1]) // 0 for {id}
		return strconv.Itoa(base + int(id))
	})
	if strings.ContainsAny(text, "{}") {
		return "", 0, fmt.Errorf("unknown placeholder in %q: use {machine}, {id}, or a sum such as {19000+id}", text)
	}
	return splitAddress(text, x.Port)
}

// splitAddress parses HOST or HOST:PORT. The host is returned in lowercase.
func splitAddress(text string, fallback int) (host string, port int, err error) {
	host, number, err := net.SplitHostPort(text)
	if err != nil {
		host, number = strings.TrimSuffix(strings.TrimPrefix(text, "["), "]"), strconv.Itoa(fallback)
	} else if !address.ValidWithPort(text) {
		host = ""
	}
	if !address.Valid(host) || unspecified(host) {
		return "", 0, fmt.Errorf("invalid address %q: expected HOST or HOST:PORT, with a DNS name or an IP address that clients can reach", text)
	}
	port, err = strconv.Atoi(number)
	return strings.ToLower(host), port, err
}

// validateExternalListeners checks everything but the ports. names maps the listener names in use to their owners.
func validateExternalListeners(s Spec, names map[string]string, p *problem.List) {
	reserved := []string{ControllerListener, ControllersListener, PasswordsListener}
	if !s.OwnListeners() {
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
		x.validateAddresses(at, s.Brokers, advertised, p)
		if s.Security != nil {
			x.validateAuthentication(at, s.Security, p)
		} else {
			x.validateProtocol(at, s, p)
		}
	}
}

// validateAddresses checks that each broker has an address of its own. taken maps advertised addresses to their owners.
func (x ExternalListener) validateAddresses(at string, brokers []Broker, taken map[string]string, p *problem.List) {
	if x.Bind != "" && !unspecified(x.Bind) {
		p.Add(at+".bind", "must be 0.0.0.0 or ::, got %q; omit it to bind like the other listeners", x.Bind)
	}
	if _, _, err := splitAddress(x.Bootstrap, x.Port); x.Bootstrap != "" && err != nil {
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
		if err := x.claim(b, taken); err != nil {
			p.Add(key, "%v", err)
			return // the other brokers would repeat it
		}
	}
}

// claim records a broker's advertised address in taken.
func (x ExternalListener) claim(b Broker, taken map[string]string) error {
	if x.Machines[b.Machine]+x.Advertised == "" {
		return errors.New("is required because machines has no entry for " + b.Machine + `; set it to a pattern such as "{machine}.example.com"`)
	}
	host, port, err := x.resolve(b.Machine, b.ID)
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

// validateAuthentication checks a listener of a secured cluster.
func (x ExternalListener) validateAuthentication(at string, s *Security, p *problem.List) {
	methods := x.methods(s)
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

// validateProtocol checks a listener of a cluster without Security. The protocol has no default there, so that
// removing security or tls from the stack file cannot leave a public port unprotected by accident.
func (x ExternalListener) validateProtocol(at string, s Spec, p *problem.List) {
	switch l := (Listener{Protocol: x.Protocol}); {
	case len(x.Authentication) > 0:
		p.Add(at+".authentication", "requires kafka.security; add that section, or remove this key and set protocol")
	case x.Protocol == "":
		p.Add(at+".protocol", "is required without kafka.security; use %s or %s, with which anyone who can reach the listener has full access", SSL, Plaintext)
	case !slices.Contains(protocols, x.Protocol) || s.OwnListeners():
		validateProtocol(at, x.Protocol, p)
	case l.sasl():
		p.Add(at+".protocol", "%s requires authentication; add tls: {} and security: {} under kafka", x.Protocol)
	case l.Encrypted() && s.TLS == nil:
		p.Add(at+".protocol", "%s requires certificates; add tls: {} under kafka", x.Protocol)
	}
}
