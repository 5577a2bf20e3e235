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

// The additional listeners of a secured cluster and their default ports. In a secured cluster,
// [BrokersListener] and [ClientsListener] require a client certificate. No port changes its protocol while
// authentication is being enabled or disabled, so no client is rejected during the change.
const (
	// PasswordsListener is the listener for SASL/SCRAM clients.
	PasswordsListener    = "PASSWORDS"
	DefaultPasswordsPort = 9096
	// ControllersListener replaces [ControllerListener] in a secured cluster.
	ControllersListener    = "CONTROLLERS"
	DefaultControllersPort = 9097
)

// passwordMechanisms lists the supported SCRAM mechanisms. A user can have one password per mechanism, so the
// old and new passwords both work during a rotation.
var passwordMechanisms = []string{"SCRAM-SHA-512", "SCRAM-SHA-256"}

// The super users: one principal for brokers and controllers, and one for weir.
const (
	BrokerPrincipal   = "User:CN=broker"
	OperatorPrincipal = "User:CN=weir"
	// anonymous is the principal of unauthenticated clients.
	anonymous = "User:ANONYMOUS"
)

// userRule is the principal mapping rule that maps a user certificate to the username. Every other certificate
// keeps its full subject, which is never a valid username, so a user cannot impersonate a broker.
const userRule = `RULE:^CN=([A-Za-z0-9._-]+),OU=users$/$1/,DEFAULT`

// Security enables authentication on every listener and denies any request that no ACL allows.
type Security struct {
	// Port is the port for SASL/SCRAM clients. The default is DefaultPasswordsPort.
	Port int
	// Stage tracks the progress of enabling or disabling authentication on a running cluster.
	Stage Stage
}

// Stage is a step in enabling authentication on a running cluster. Every node must have the listeners of one
// stage before any node uses them in the next.
type Stage int

const (
	// Closed is the final stage, in which unauthenticated clients are rejected.
	Closed Stage = iota
	// Opened is the stage in which all listeners exist and every request is allowed. Nodes still connect to the
	// controllers over plaintext.
	Opened
	// Moved is like Opened, except that nodes connect to the controllers over mTLS.
	Moved
)

// AtStage returns a copy of the spec for the given stage.
func (s Spec) AtStage(stage Stage) Spec {
	security := *s.Security
	security.Stage = stage
	s.Security, s.ControllerPort = &security, 0
	return s.WithDefaults()
}

// admitsAll reports whether unauthenticated clients have full access.
func (s Spec) admitsAll() bool { return s.Security == nil || s.Security.Stage != Closed }

func (s Security) withDefaults() *Security {
	s.Port = cmp.Or(s.Port, DefaultPasswordsPort)
	return &s
}

var passwordsPattern = regexp.MustCompile(`\b` + PasswordsListener + `://[^,]*:(\d+)`)

// readSecurity parses the security configuration from a broker's settings. It returns nil for an
// unauthenticated cluster.
func readSecurity(lines map[string]string) *Security {
	port := passwordsPattern.FindStringSubmatch(lines["listeners"])
	if port == nil {
		return nil
	}
	n, _ := strconv.Atoi(port[1]) // the pattern matches only digits; an invalid port fails validation later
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

// openListeners returns the plaintext listeners. A fully secured cluster has none.
func (s Spec) openListeners() []Listener {
	if !s.admitsAll() {
		return nil
	}
	return s.Listeners
}

// SecuredListeners returns a broker's TLS listeners: those for inter-broker and client traffic and, in combined
// mode, the controller listener.
func (s Spec) SecuredListeners() []Listener {
	all := slices.Concat(s.TLS.Listeners(), s.Security.listeners())
	if s.Security != nil && !s.HasDedicated() {
		all = append(all, Listener{ControllersListener, SSL, DefaultControllersPort})
	}
	return all
}

// Has reports whether the broker has a TLS listener on the given port.
func (l Login) Has(port int) bool {
	s := Spec{TLS: l.TLS, Security: l.Security}
	return slices.ContainsFunc(s.SecuredListeners(), func(l Listener) bool { return l.Port == port })
}

// controllerListeners returns the controllers' listeners. Nodes connect to the first one.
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

// ControllerListener returns the listener that nodes use to connect to the controllers.
func (s Spec) ControllerListener() Listener { return s.controllerListeners()[0] }

// ControllerListeners returns the names of the controllers' listeners, starting with the one in use.
func (s Spec) ControllerListeners() []string {
	return strings.Split(namesOf(s.WithDefaults().controllerListeners()), ",")
}

// namesOf returns the listeners' names as a comma-separated list.
func namesOf(all []Listener) string {
	var names []string
	for _, l := range all {
		names = append(names, l.Name)
	}
	return strings.Join(names, ",")
}

// Authentication and authorization settings.
const (
	controllerListenersKey = "controller.listener.names"

	clientAuthKey = "ssl.client.auth"
	mappingKey    = "ssl.principal.mapping.rules"
	superUsersKey = "super.users"
	everyoneKey   = "allow.everyone.if.no.acl.found"
)

// authorization returns the authentication and authorization settings for brokers and controllers.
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

// reauthentication is the interval in milliseconds at which SCRAM clients must re-authenticate, so that
// changing a password eventually closes connections that used the old one.
const reauthentication = "3600000"

// passwords returns the settings of the SASL/SCRAM listener.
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

// LoginFile is the name of the client properties file that Kafka's command-line tools on a broker's machine use
// to authenticate to a secured cluster. It is next to server.properties. Only root and the service user can
// read the private key that it references.
const LoginFile = "login.properties"

// ControllerLoginFile is the equivalent of [LoginFile] for the controllers of a cluster with custom listeners.
const ControllerLoginFile = "controller-" + LoginFile

// LoginFrom returns the path of the properties file on a broker's machine from which weir reads its certificate
// or password. It returns "" if the brokers require no credentials.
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

// login returns the settings that a Java client on a broker's machine uses to authenticate.
func (s Spec) login() []setting {
	switch {
	case s.Security != nil:
		return append([]setting{{key: "security.protocol", value: SSL, note: "as root: the key is the broker's"}}, s.encryption()...)
	case s.LoginFrom() != "":
		return settingsOf(ClientSettings(s.lines(s.Brokers[0]), s.Listeners[0]))
	}
	return nil
}

// settingsOf converts a map to a list of settings sorted by key.
func settingsOf(all map[string]string) (rows []setting) {
	for _, key := range slices.Sorted(maps.Keys(all)) {
		rows = append(rows, setting{key: key, value: all[key]})
	}
	return rows
}

// loginFiles returns the client properties files for Kafka's tools on a broker's machine.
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

// controllerLoginFile returns the client properties file that lets weir and Kafka's tools authenticate to the
// controllers with the credentials in the given server settings.
func (s Spec) controllerLoginFile(lines map[string]string) machine.File {
	settings := settingsOf(ClientSettings(lines, s.ControllerListener()))
	return s.Layout.ConfigFile(ControllerLoginFile, properties.File{s.section(fileHeader, settings)}.String())
}

// ownedBySecurity lists the settings that users cannot override in a secured cluster, because doing so could
// disable access control or lock weir out.
var ownedBySecurity = []string{authorizerKey, everyoneKey, mappingKey, superUsersKey}

func validateSecurity(s Spec, p *problem.List) {
	switch {
	case s.Security == nil:
		return
	case s.Mode != KRaft || s.Phase() == Migrated:
		p.Add("security", "is not supported in a cluster that uses ZooKeeper; migrate to KRaft first (docs/upgrades.md)")
	case s.TLS == nil:
		p.Add("security", "requires TLS; also set tls: {}")
	case s.StaticQuorum():
		p.Add(fmt.Sprintf("config[%q]", VotersKey), "a static quorum cannot be used in a secured cluster, whose controllers listen on a "+
			"different port; convert it to a dynamic quorum first (docs/adopt.md#static-quorums)")
	}
	taken := map[int]string{DefaultControllerPort: "controllers", DefaultControllersPort: "controllers"}
	for _, l := range slices.Concat(s.Listeners, s.TLS.Listeners()) {
		taken[l.Port] = "listener " + l.Name
	}
	switch owner, inUse := taken[s.Security.Port]; {
	case s.Security.Port < address.FirstFreePort || s.Security.Port > 65535:
		p.Add("security.port", "invalid port %d: must be between %d and 65535", s.Security.Port, address.FirstFreePort)
	case inUse:
		p.Add("security.port", "port %d is already used by %s; choose a different port", s.Security.Port, owner)
	}
	for _, key := range slices.Sorted(maps.Keys(s.Config)) {
		if slices.Contains(ownedBySecurity, key) {
			p.Add("config", "%s is managed by weir in a secured cluster; remove it", key)
		}
	}
}
