package kafka

import (
	"cmp"
	"fmt"
	"maps"
	"regexp"
	"slices"
	"strconv"
	"strings"

	"weir/provision/address"
	"weir/provision/machine"
	"weir/provision/problem"
	"weir/provision/properties"
)

// The further listeners of a closed cluster, and their ports. [BrokersListener] and
// [ClientsListener] ask for a certificate there. A port keeps its protocol when a cluster is
// opened or closed, so that nobody is refused meanwhile.
const (
	// PasswordsListener is for clients with a name and a password.
	PasswordsListener    = "PASSWORDS"
	DefaultPasswordsPort = 9096
	// ControllersListener takes the place of [ControllerListener].
	ControllersListener    = "CONTROLLERS"
	DefaultControllersPort = 9097
)

// passwordMechanisms are those by which clients log in with a password. A user can have a password
// for each, so that a new one works beside the old one.
var passwordMechanisms = []string{"SCRAM-SHA-512", "SCRAM-SHA-256"}

// The principals that may do everything: brokers and controllers, and weir.
const (
	BrokerPrincipal   = "User:CN=broker"
	OperatorPrincipal = "User:CN=weir"
	// anonymous is the principal of clients without a certificate or a password.
	anonymous = "User:ANONYMOUS"
)

// userRule is the rule by which the certificate of a user gives the user's name. All other
// certificates keep their whole subject, which is no user's name: so no user is ever a broker.
const userRule = `RULE:^CN=([A-Za-z0-9._-]+),OU=users$/$1/,DEFAULT`

// Security closes a cluster: each listener asks who connects, and who has no rights is refused.
type Security struct {
	// Port is that of clients with a password (DefaultPasswordsPort).
	Port int
	// Stage is that of a running cluster on the way from an open one, or back.
	Stage Stage
}

// Stage is how far a running cluster is closed. Each node must have the listeners of a stage before
// the first node uses them in the next.
type Stage int

const (
	// Closed is a cluster that refuses who has no key.
	Closed Stage = iota
	// Opened has all listeners, and everybody may do everything. Controllers are reached without TLS.
	Opened
	// Moved is like Opened, and controllers are reached with certificates.
	Moved
)

// AtStage returns the spec of another stage.
func (s Spec) AtStage(stage Stage) Spec {
	security := *s.Security
	security.Stage = stage
	s.Security, s.ControllerPort = &security, 0
	return s.WithDefaults()
}

// admitsAll reports whether everybody may do everything.
func (s Spec) admitsAll() bool { return s.Security == nil || s.Security.Stage != Closed }

func (s Security) withDefaults() *Security {
	s.Port = cmp.Or(s.Port, DefaultPasswordsPort)
	return &s
}

var passwordsPattern = regexp.MustCompile(`\b` + PasswordsListener + `://[^,]*:(\d+)`)

// readSecurity reads the settings of a broker in a closed cluster; nil if it is open.
func readSecurity(lines map[string]string) *Security {
	port := passwordsPattern.FindStringSubmatch(lines["listeners"])
	if port == nil {
		return nil
	}
	n, _ := strconv.Atoi(port[1]) // digits alone; what is no port is found as one
	security := Security{Port: n}
	switch names := lines[controllerListenersKey]; {
	case strings.HasPrefix(names, ControllerListener+","):
		security.Stage = Opened
	case strings.HasSuffix(names, ","+ControllerListener):
		security.Stage = Moved
	}
	return &security
}

func (s *Security) listeners() []Listener {
	if s == nil {
		return nil
	}
	return []Listener{{PasswordsListener, saslSSL, s.Port}}
}

// openListeners returns the listeners without TLS, which a closed cluster does not have.
func (s Spec) openListeners() []Listener {
	if !s.admitsAll() {
		return nil
	}
	return s.Listeners
}

// SecuredListeners returns the listeners with TLS that brokers have for each other and for clients,
// and those of controllers beside them.
func (s Spec) SecuredListeners() []Listener {
	all := slices.Concat(s.TLS.Listeners(), s.Security.listeners())
	if s.Security != nil && !s.HasDedicated() {
		all = append(all, Listener{ControllersListener, SSL, DefaultControllersPort})
	}
	return all
}

// Has reports whether a broker listens with TLS at a port.
func (l Login) Has(port int) bool {
	s := Spec{TLS: l.TLS, Security: l.Security}
	return slices.ContainsFunc(s.SecuredListeners(), func(l Listener) bool { return l.Port == port })
}

// controllerListeners returns the listeners of controllers. Nodes reach them by the first.
func (s Spec) controllerListeners() []Listener {
	plain, secured := Listener{ControllerListener, Plaintext, DefaultControllerPort}, Listener{ControllersListener, SSL, DefaultControllersPort}
	switch {
	case s.Security == nil:
		plain.Port, plain.Protocol = cmp.Or(s.ControllerPort, plain.Port), cmp.Or(s.ControllerProtocol, plain.Protocol)
		return []Listener{plain}
	case s.Security.Stage == Opened:
		return []Listener{plain, secured}
	case s.Security.Stage == Moved:
		return []Listener{secured, plain}
	}
	return []Listener{secured}
}

// ControllerListener returns the listener by which nodes reach the controllers.
func (s Spec) ControllerListener() Listener { return s.controllerListeners()[0] }

// ControllerListeners returns the names of the listeners of controllers, the one in use first.
func (s Spec) ControllerListeners() []string {
	return strings.Split(namesOf(s.WithDefaults().controllerListeners()), ",")
}

// namesOf returns the listeners' names, as a setting has them.
func namesOf(all []Listener) string {
	var names []string
	for _, l := range all {
		names = append(names, l.Name)
	}
	return strings.Join(names, ",")
}

// The settings that decide who may connect, and do what.
const (
	controllerListenersKey = "controller.listener.names"

	clientAuthKey = "ssl.client.auth"
	mappingKey    = "ssl.principal.mapping.rules"
	superUsersKey = "super.users"
	everyoneKey   = "allow.everyone.if.no.acl.found"
)

// authorization returns the settings by which brokers and controllers know who connects, and
// what they may do.
func (s Spec) authorization() []setting {
	if s.Security == nil {
		return nil
	}
	auth := setting{key: clientAuthKey, value: "required", note: "who has no certificate of this cluster's authority is refused"}
	super := BrokerPrincipal + ";" + OperatorPrincipal
	if s.admitsAll() {
		auth.value, auth.note = "requested", "until the cluster is closed, clients without a certificate are served too"
		super += ";" + anonymous
	}
	return []setting{
		auth,
		{key: mappingKey, value: userRule, note: "the certificate CN=shop,OU=users is that of the user shop"},
		{key: authorizerKey, value: standardAuthorizer},
		{key: superUsersKey, value: super},
		{key: everyoneKey, value: "false", note: "who has no rights may do nothing"},
	}
}

// reauthentication is the time in milliseconds after which a client with a password logs in
// again: so a changed password ends its connections.
const reauthentication = "3600000"

// passwords returns the settings of the listener for clients with a password.
func (s *Security) passwords() []setting {
	if s == nil {
		return nil
	}
	prefix := "listener.name." + strings.ToLower(PasswordsListener) + "."
	all := []setting{
		{key: prefix + clientAuthKey, value: "none", note: "the password tells who connects"},
		{key: prefix + "sasl.enabled.mechanisms", value: strings.Join(passwordMechanisms, ",")},
	}
	for _, m := range passwordMechanisms {
		m = prefix + strings.ToLower(m) + "."
		all = append(all,
			setting{key: m + "sasl.jaas.config", value: "org.apache.kafka.common.security.scram.ScramLoginModule required;"},
			setting{key: m + "connections.max.reauth.ms", value: reauthentication, note: "a changed password counts within this time"})
	}
	return all
}

// LoginFile is the name of the file, beside server.properties, by which Kafka's tools on a broker's
// machine log in to a closed cluster. Only root and the brokers' user can read the key that it names.
const LoginFile = "login.properties"

// ControllerLoginFile is the same for the controllers of a cluster with listeners of somebody's own.
const ControllerLoginFile = "controller-" + LoginFile

// LoginFrom returns the properties file on a broker's machine that names the certificate or the password by which weir
// logs in; "" where the brokers ask for none.
func (s Spec) LoginFrom() string {
	switch {
	case s.Security != nil:
		return s.ConfigFile()
	case s.OwnListeners() && (s.Listeners[0].Protocol != Plaintext || s.ControllerProtocol != Plaintext):
		return s.loginFile()
	}
	return ""
}

func (s Spec) loginFile() string { return s.Layout.ConfigDir + "/" + LoginFile }

func (s Spec) controllerLogin() string { return s.Layout.ConfigDir + "/" + ControllerLoginFile }

// login returns the settings with which a Java client on a broker's machine logs in.
func (s Spec) login() []setting {
	switch {
	case s.Security != nil:
		return append([]setting{{key: "security.protocol", value: SSL, note: "as root: the key is the broker's"}}, s.encryption()...)
	case s.LoginFrom() != "":
		return settingsOf(ClientSettings(s.lines(s.Brokers[0]), s.Listeners[0]))
	}
	return nil
}

// settingsOf returns settings sorted by key.
func settingsOf(all map[string]string) (rows []setting) {
	for _, key := range slices.Sorted(maps.Keys(all)) {
		rows = append(rows, setting{key: key, value: all[key]})
	}
	return rows
}

// loginFiles returns the files for Kafka's tools on a broker's machine.
func (s Spec) loginFiles() []machine.File {
	if s.Security == nil && !s.OwnListeners() {
		return nil
	}
	file := properties.File{s.section(fileHeader+"\nFor Kafka's tools on this machine: --command-config "+s.loginFile(), s.login())}
	all := []machine.File{s.Layout.ConfigFile(LoginFile, file.String())}
	if s.OwnListeners() {
		all = append(all, s.controllerLoginFile(s.lines(s.Brokers[0])))
	}
	return all
}

// controllerLoginFile returns the file by which weir and Kafka's tools log in to controllers, as a server with these settings does.
func (s Spec) controllerLoginFile(lines map[string]string) machine.File {
	settings := settingsOf(ClientSettings(lines, s.ControllerListener()))
	return s.Layout.ConfigFile(ControllerLoginFile, properties.File{s.section(fileHeader, settings)}.String())
}

// ownedBySecurity are the settings with which a person would open a closed cluster, or lock
// weir out.
var ownedBySecurity = []string{authorizerKey, everyoneKey, mappingKey, superUsersKey}

func validateSecurity(s Spec, p *problem.List) {
	switch {
	case s.Security == nil:
		return
	case s.Mode != KRaft || s.Phase() == Migrated:
		p.Add("security", "is for clusters without ZooKeeper, and this one has it; leave security out until the cluster has gone to KRaft: docs/upgrades.md")
	case s.TLS == nil:
		p.Add("security", "needs the listeners with TLS; write tls: {} beside it")
	case s.StaticQuorum():
		p.Add(fmt.Sprintf("config[%q]", VotersKey), "names the controllers at a port that a closed cluster does not have; take it out first, as docs/adopt.md says")
	}
	taken := map[int]string{DefaultControllerPort: "controllers", DefaultControllersPort: "controllers"}
	for _, l := range slices.Concat(s.Listeners, s.TLS.Listeners()) {
		taken[l.Port] = "the listener " + l.Name
	}
	switch owner, inUse := taken[s.Security.Port]; {
	case s.Security.Port < address.FirstFreePort || s.Security.Port > 65535:
		p.Add("security.port", "%d is not a port that brokers can listen on; write a number from %d to 65535", s.Security.Port, address.FirstFreePort)
	case inUse:
		p.Add("security.port", "%d is the port of %s already; write another", s.Security.Port, owner)
	}
	for _, key := range slices.Sorted(maps.Keys(s.Config)) {
		if slices.Contains(ownedBySecurity, key) {
			p.Add("config", "%s is set by security; leave it out", key)
		}
	}
}
