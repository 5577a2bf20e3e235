package kafka

import (
	"cmp"
	"crypto/tls"
	"io/fs"
	"maps"
	"regexp"
	"slices"
	"strconv"
	"strings"

	"weir/provision/address"
	"weir/provision/certificate"
	"weir/provision/machine"
	"weir/provision/problem"
)

// The listeners with TLS, and their ports: brokers reach each other by the first, and ops
// reaches them; the second is for clients.
const (
	BrokersListener    = "BROKERS"
	ClientsListener    = "CLIENTS"
	DefaultBrokersPort = 9091
	DefaultTLSPort     = 9094
)

// TLS has the ports and certificates of the listeners with encryption.
type TLS struct {
	// Port is the clients', BrokersPort the brokers' own; each has a default.
	Port, BrokersPort int
	// Authority is the certificate by which clients know the brokers, and Certificates are
	// these' keys and certificates, by machine, all in PEM. Machines keep those that they
	// have where they are left out.
	Authority    string
	Certificates map[string]string
	// AuthorityKey is the authority's key. Each machine has a copy, for root alone, so that the stack's
	// state may be lost: who is root there can read and change everything anyway.
	AuthorityKey string

	// AuthorityMark is the authority's where its certificate is not known.
	AuthorityMark string
	// PlainInterBroker has the brokers reach each other without TLS, while some have no such listener.
	PlainInterBroker bool
}

func (t TLS) withDefaults() *TLS {
	t.Port, t.BrokersPort = cmp.Or(t.Port, DefaultTLSPort), cmp.Or(t.BrokersPort, DefaultBrokersPort)
	if t.Authority != "" {
		t.AuthorityMark = certificate.Mark(t.Authority)
	}
	return &t
}

func (t *TLS) Listeners() []Listener {
	if t == nil {
		return nil
	}
	return []Listener{{BrokersListener, SSL, t.BrokersPort}, {ClientsListener, SSL, t.Port}}
}

// amongBrokers is the listener by which brokers reach each other.
func (s Spec) interBrokerListener() string {
	if s.TLS == nil || s.TLS.PlainInterBroker {
		return s.Listeners[0].Name
	}
	return BrokersListener
}

// InterBrokerAddresses are the addresses by which brokers with TLS reach each other, host:port.
func (s Spec) InterBrokerAddresses() []string {
	var all []string
	for _, b := range s.Brokers {
		all = append(all, address.WithPort(b.Address, s.TLS.BrokersPort))
	}
	return all
}

// The settings by which brokers find their certificates.
const (
	keystoreKey            = "ssl.keystore.location"
	TruststoreKey          = "ssl.truststore.location"
	InterBrokerListenerKey = "inter.broker.listener.name"
)

// Another authority has files of its own: brokers tell by their names which one they go by.
func (s Spec) keyFile() string { return s.Layout.ConfigDir + "/broker-" + s.TLS.AuthorityMark + ".pem" }

func (s Spec) trustFile() string {
	return s.Layout.ConfigDir + "/authority-" + s.TLS.AuthorityMark + ".pem"
}

// authorityKeyFile is beside the file with the authority's certificate: package login finds it there.
func (s Spec) caKeyFile() string {
	return s.Layout.ConfigDir + "/authority-" + s.TLS.AuthorityMark + ".key"
}

// CanFollow reports whether nodes with these settings and running nodes whose trust store has the given mark accept
// each other's certificates. earlier lists previously declared bundles.
func (t TLS) CanFollow(mark string, earlier ...certificate.Bundle) bool {
	bundle := certificate.Bundle(t.Authority)
	return mark == t.AuthorityMark || slices.ContainsFunc(slices.Concat(earlier, bundle.Neighbors()), func(b certificate.Bundle) bool {
		return certificate.Mark(string(b)) == mark && bundle.CanFollow(b)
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

// certificates returns the files with the certificates of a machine's broker with TLS, and of its
// controller in a closed cluster; only their user reads the key.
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

// ownedByTLS matches the settings that users must not set: with them, brokers would not
// trust each other any more.
var ownedByTLS = regexp.MustCompile(`^ssl\.(keystore\.|truststore\.|key\.|client\.auth$)`)

func validateTLS(s Spec, p *problem.List) {
	if s.TLS == nil {
		return
	}
	if s.Mode != KRaft || s.Phase() == Migrated {
		p.Add("tls", "is for clusters without ZooKeeper, and this one has it; leave tls out until the cluster has gone to KRaft")
	}
	taken := map[int]string{s.ControllerPort: "the controllers"}
	for _, l := range s.Listeners {
		taken[l.Port] = "clients without TLS"
	}
	for _, f := range []struct {
		key  string
		port int
	}{{"tls.brokersPort", s.TLS.BrokersPort}, {"tls.port", s.TLS.Port}} {
		switch owner, inUse := taken[f.port]; {
		case f.port < address.FirstFreePort || f.port > 65535:
			p.Add(f.key, "%d is not a port that brokers can listen on; write a number from %d to 65535", f.port, address.FirstFreePort)
		case inUse:
			p.Add(f.key, "%d is the port of %s already; write another", f.port, owner)
		}
		taken[f.port] = "the brokers"
	}
	for _, key := range slices.Sorted(maps.Keys(s.Config)) {
		if ownedByTLS.MatchString(key) {
			p.Add("config", "%s would hold for the brokers' listener, too; write listener.name.clients.%[1]s, which is for clients alone", key)
		}
	}
}

var (
	brokersPattern = regexp.MustCompile(`\b` + BrokersListener + `://[^,]*:(\d+)`)
	clientsPattern = regexp.MustCompile(`\b` + ClientsListener + `://[^,]*:(\d+)`)
	markPattern    = regexp.MustCompile(`/authority-([0-9a-f]+)\.pem$`)
)

// ReadTLS reads the listeners with TLS from the settings of a broker; nil where it has none.
func ReadTLS(lines map[string]string) *TLS {
	brokers, clients := brokersPattern.FindStringSubmatch(lines["listeners"]), clientsPattern.FindStringSubmatch(lines["listeners"])
	mark := markPattern.FindStringSubmatch(lines[TruststoreKey])
	if brokers == nil || clients == nil || mark == nil {
		return nil
	}
	t := TLS{AuthorityMark: mark[1], PlainInterBroker: lines[InterBrokerListenerKey] != BrokersListener}
	t.BrokersPort, _ = strconv.Atoi(brokers[1]) // digits alone; what is no port is found as one
	t.Port, _ = strconv.Atoi(clients[1])
	return &t
}

// Renewal holds a broker's declared certificate, and the settings by which a running broker reads it again.
type Renewal struct {
	// Certificate is the declared one, in DER. File has it with its key.
	Certificate []byte
	File        string
	// Authority has the certificates that the cluster trusts, in PEM.
	Authority string
	// Settings name the file, one for each listener, by the address of that listener, host:port.
	Settings map[string]string
}

// Renewals returns them by broker id; brokers without a declared certificate have none.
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
			continue // the machine keeps the one that it has
		}
		r := Renewal{Certificate: pair.Certificate[0], File: s.keyFile(), Authority: s.TLS.Authority, Settings: map[string]string{}}
		for _, l := range s.SecuredListeners() {
			r.Settings[address.WithPort(b.Address, l.Port)] = keySetting(l)
		}
		all[b.ID] = r
	}
	return all
}

// keySetting returns the setting that names the file with the key of one listener.
func keySetting(l Listener) string {
	return "listener.name." + strings.ToLower(l.Name) + "." + keystoreKey
}
