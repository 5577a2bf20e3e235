package inventory

import (
	"fmt"
	"slices"
	"strings"

	"weir/provision/message/hint"
)

// ExternalListener describes a listener that the brokers advertise at other addresses than their own.
type ExternalListener struct {
	Name     string `json:"name"`
	Protocol string `json:"protocol"`
	// Port is the port that each broker binds to.
	Port int `json:"port"`
	// Authentication lists the accepted methods in a secured cluster: scram, oauth or mtls.
	Authentication []string `json:"authentication,omitempty"`
	// Advertised maps machine names to the host:port address that their broker advertises.
	Advertised map[string]string `json:"advertised"`
	// Bootstrap is a host:port address that leads to any broker. It is omitted unless declared.
	Bootstrap string `json:"bootstrap,omitempty"`
}

// OAuth describes the identity provider whose tokens the brokers accept.
type OAuth struct {
	Issuer   string `json:"issuer"`
	Audience string `json:"audience"`
	JWKSURL  string `json:"jwksUrl"`
	// Clients use TokenURL and Scope to request a token. They are omitted if they are not declared.
	TokenURL string `json:"tokenUrl,omitempty"`
	Scope    string `json:"scope,omitempty"`
	// RequestAudience is true if clients must send Audience as a parameter of the request.
	RequestAudience bool `json:"requestAudience,omitempty"`
	// CACertificate holds the CAs of the provider's HTTPS server in PEM format, unless a public CA signs for it.
	CACertificate string `json:"caCertificate,omitempty"`
	// KeysFile is the file in which each broker saves the provider's signing keys.
	KeysFile string `json:"keysFile"`
}

// BootstrapExternal returns the bootstrap addresses of an external listener: its shared address, or otherwise those
// of all brokers, in the order of Machines.
func (c Cluster) BootstrapExternal(l ExternalListener) (addrs []string) {
	if l.Bootstrap != "" {
		return []string{l.Bootstrap}
	}
	for _, m := range c.Machines {
		if address, ok := l.Advertised[m.Name]; ok {
			addrs = append(addrs, address)
		}
	}
	return addrs
}

// ClientBootstrap returns the bootstrap addresses for a client of a secured cluster that authenticates with the given
// method: scram, oauth or mtls. listener is the name of an external listener, in any case, or "" for the published or built-in one.
func (c Cluster) ClientBootstrap(listener, method string) ([]string, error) {
	switch published := c.PublishedListener(); {
	case listener == "" && published != nil && slices.Contains(published.Authentication, method):
		return c.BootstrapExternal(*published), nil
	case listener == "" && method == "mtls":
		return c.BootstrapTLS(), nil
	case listener == "":
		return c.BootstrapPasswords(), nil
	}
	cause := fmt.Errorf("cluster %s has no external listener %q", c.Name, listener)
	var suitable []string
	for _, l := range c.Kafka.ExternalListeners {
		switch named, accepts := strings.EqualFold(l.Name, listener), slices.Contains(l.Authentication, method); {
		case named && accepts:
			return c.BootstrapExternal(l), nil
		case named:
			cause = fmt.Errorf("listener %s does not accept %s authentication", l.Name, method)
		case accepts:
			suitable = append(suitable, l.Name)
		}
	}
	if len(suitable) == 0 {
		return nil, hint.Wrap(cause, "omit --listener, or declare a listener that accepts %s and run `ops up` (docs/listeners.md)", method)
	}
	return nil, hint.Wrap(cause, "use --listener %s, or omit the flag for clients in the cluster's network", strings.Join(suitable, " or "))
}

// Published reports whether this host reaches the cluster's containers only through published ports.
func (c Cluster) Published() bool {
	return slices.ContainsFunc(c.Machines, func(m Machine) bool { return m.Host.PublishedPort != 0 })
}

// PublishedListener returns the external listener that the containers publish on this host, or nil.
func (c Cluster) PublishedListener() *ExternalListener {
	if c.Kafka == nil {
		return nil
	}
	for _, l := range c.Kafka.ExternalListeners {
		if slices.ContainsFunc(c.Machines, func(m Machine) bool {
			return m.Host.PublishedPort != 0 && l.Advertised[m.Name] == fmt.Sprintf("127.0.0.1:%d", m.Host.PublishedPort+1)
		}) {
			return &l
		}
	}
	return nil
}
