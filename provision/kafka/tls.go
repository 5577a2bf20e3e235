package kafka

import (
	"crypto/tls"
	"io/fs"
	"maps"
	"regexp"
	"slices"

	"weir/provision/kafka/listener"
	"weir/provision/kafka/security/certificate"
	"weir/provision/machine"
	"weir/provision/problem"
	"weir/provision/remote/address"
)

// InterBrokerAddresses returns the host:port addresses of the brokers' inter-broker TLS listeners.
func (s Spec) InterBrokerAddresses() []string {
	var all []string
	for _, b := range s.Brokers {
		all = append(all, address.WithPort(b.Address, s.TLS.brokersListener().Port))
	}
	return all
}

// Settings for the keystore and the truststore.
const (
	keystoreKey   = "ssl.keystore.location"
	TruststoreKey = "ssl.truststore.location"
)

// keyFile returns the keystore path. Each CA uses different file names, so a broker's settings show which CA it
// is using.
func (s Spec) keyFile() string { return s.Layout.ConfigDir + "/broker-" + s.TLS.AuthorityMark + ".pem" }

func (s Spec) trustFile() string {
	return s.Layout.ConfigDir + "/authority-" + s.TLS.AuthorityMark + ".pem"
}

// caKeyFile returns the path of the CA's private key. Package login expects it next to the CA certificate.
func (s Spec) caKeyFile() string {
	return s.Layout.ConfigDir + "/authority-" + s.TLS.AuthorityMark + ".key"
}

// CanFollow reports whether nodes with these settings and running nodes whose trust store has the given mark accept
// each other's certificates. earlier lists previously declared bundles.
func (t TLS) CanFollow(mark string, earlier ...certificate.Bundle) bool {
	bundle := certificate.Bundle(t.Authority)
	return mark == t.AuthorityMark || slices.ContainsFunc(slices.Concat(earlier, bundle.Neighbors()), func(b certificate.Bundle) bool {
		return certificate.ShortFingerprint(string(b)) == mark && bundle.CanFollow(b)
	})
}

func (s Spec) encryption() []setting {
	if s.TLS == nil {
		return nil
	}
	return []setting{
		{key: "ssl.keystore.type", value: "PEM"}, {key: keystoreKey, value: s.keyFile()},
		{key: "ssl.truststore.type", value: "PEM"}, {key: TruststoreKey, value: s.trustFile()},
	}
}

// certificates returns the TLS files for a machine's broker and, in a secured cluster, its controller. Only the
// service user can read the private key.
func (s Spec) certificates(name string) []machine.File {
	if s.TLS == nil {
		return nil
	}
	const ownerOnly fs.FileMode = 0o400
	text := s.TLS.Certificates[name]
	all := []machine.File{
		{Path: s.keyFile(), Owner: s.Layout.User, Group: s.Layout.User, Mode: ownerOnly, Content: text, Secret: true, Once: text == "", Early: true},
		{Path: s.trustFile(), Owner: "root", Group: "root", Mode: 0o644, Content: s.TLS.Authority, Once: s.TLS.Authority == "", Early: true},
	}
	if s.TLS.AuthorityKey != "" {
		all = append(all, machine.File{Path: s.caKeyFile(), Owner: "root", Group: "root", Mode: ownerOnly, Content: s.TLS.AuthorityKey, Secret: true})
	}
	return all
}

// ownedByTLS matches the settings that users must not set, because overriding them would break trust between
// brokers.
var ownedByTLS = regexp.MustCompile(`^ssl\.(keystore\.|truststore\.|key\.|client\.auth$)`)

func validateTLS(s Spec, p *problem.List) {
	if s.TLS == nil {
		return
	}
	if s.Mode != KRaft || s.Phase() == Migrated {
		p.Add("tls", "is not supported in a cluster that uses ZooKeeper; migrate to KRaft first")
	}
	for _, key := range slices.Sorted(maps.Keys(s.Config)) {
		if key == clientAuthKey { // on the client listener only, it would leave the other ports open
			p.Add("config", "%s is managed by weir; to authenticate clients, remove it and set security: {}", key)
		} else if ownedByTLS.MatchString(key) {
			p.Add("config", "%s would also apply to the inter-broker listener; use listener.name.clients.%[1]s, which applies only to the client listener", key)
		}
	}
}

var markPattern = regexp.MustCompile(`/authority-([0-9a-f]+)\.pem$`)

// ReadTLS parses the TLS listeners from a broker's settings. It returns nil if there are none.
func ReadTLS(lines map[string]string) *TLS {
	brokers, hasBrokers := listener.PortOf(lines, BrokersListener)
	clients, hasClients := listener.PortOf(lines, ClientsListener)
	mark := markPattern.FindStringSubmatch(lines[TruststoreKey])
	if !hasBrokers || !hasClients || mark == nil {
		return nil
	}
	return &TLS{Port: clients, BrokersPort: brokers, AuthorityMark: mark[1], PlainInterBroker: lines[listener.InterBrokerKey] != BrokersListener}
}

// Renewal holds a broker's desired certificate and the settings that make a running broker reload it.
type Renewal struct {
	// Certificate is the desired certificate in DER form. File is the path of the keystore that holds it and
	// its key.
	Certificate []byte
	File        string
	// TrustedCAs holds the PEM-encoded CA certificates that the cluster trusts.
	TrustedCAs string
	// Settings maps each listener's host:port address to the name of its keystore location setting.
	Settings map[string]string
}

// Renewals returns a Renewal for each broker that has a declared certificate, by broker ID.
func Renewals(s Spec) map[int32]Renewal {
	s = s.WithDefaults()
	all := map[int32]Renewal{}
	if s.TLS == nil {
		return all
	}
	for _, b := range s.Brokers {
		text := []byte(s.TLS.Certificates[b.Machine])
		pair, err := tls.X509KeyPair(text, text)
		if err != nil {
			continue // the machine keeps its existing certificate
		}
		r := Renewal{Certificate: pair.Certificate[0], File: s.keyFile(), TrustedCAs: s.TLS.Authority, Settings: map[string]string{}}
		for _, e := range s.Endpoints().On(s.BrokerNode(b)).Encrypted() {
			// The user's key store can have a certificate from the cluster's CA too.
			key := keySetting(e.Listener)
			if file := s.lines(b)[key]; file == "" || file == r.File {
				r.Settings[address.WithPort(b.Address, e.Port)] = key
			}
		}
		all[b.ID] = r
	}
	return all
}

// keySetting returns the name of a listener's keystore location setting.
func keySetting(l Listener) string { return l.Prefix() + keystoreKey }
