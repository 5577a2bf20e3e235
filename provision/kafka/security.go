package kafka

import (
	"fmt"
	"maps"
	"slices"
	"strings"

	"weir/provision/kafka/listener"
	"weir/provision/machine"
	"weir/provision/machine/properties"
	"weir/provision/problem"
)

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

// readSecurity parses the security configuration from a broker's settings. It returns nil for an
// unauthenticated cluster.
func readSecurity(lines map[string]string) *Security {
	port, found := listener.PortOf(lines, PasswordsListener)
	if !found {
		return nil
	}
	security := Security{Port: port}
	switch names := lines[listener.ControllerNamesKey]; {
	case strings.HasPrefix(names, ControllerListener+","):
		security.Stage = Opened
	case strings.HasSuffix(names, ","+ControllerListener):
		security.Stage = Moved
	}
	return &security
}

// Authentication and authorization settings.
const (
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
	everyone := setting{key: everyoneKey, value: "false", note: "who has no rights may do nothing"}
	if s.Security.Disabling && s.Security.Stage == Opened {
		everyone.value, everyone.note = "true", "authenticated clients keep working when the ACLs are deleted"
	}
	return []setting{
		auth,
		{key: mappingKey, value: userRule, note: "the certificate CN=shop,OU=users is that of the user shop"},
		{key: authorizerKey, value: standardAuthorizer},
		{key: superUsersKey, value: super},
		everyone,
	}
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
	case s.Endpoints().AreCustom() && (s.AdminListener().Protocol != Plaintext || s.ControllerProtocol != Plaintext):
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
		return settingsOf(listener.ClientSettings(s.ownLines(), s.AdminListener()))
	}
	return nil
}

// ownLines returns the settings from which a broker's client files take their credentials. s must be the spec on
// that broker, whose key stores may be overridden.
func (s Spec) ownLines() map[string]string {
	s.Overrides, s.sharedService = nil, nil
	return s.lines(s.Brokers[0])
}

// loginFiles returns the client properties files for Kafka's tools on a broker's machine.
func (s Spec) loginFiles() []machine.File {
	if s.Security == nil && !s.Endpoints().AreCustom() {
		return nil
	}
	file := properties.File{s.section(fileHeader+"\nFor Kafka's tools on this machine: --command-config "+s.loginFile(), s.login())}
	all := []machine.File{s.Layout.ConfigFile(LoginFile, file.String())}
	if s.Endpoints().AreCustom() {
		all = append(all, s.controllerLoginFile(s.ownLines()))
	}
	return all
}

// controllerLoginFile returns the client properties file that lets weir and Kafka's tools authenticate to the
// controllers with the credentials in the given server settings.
func (s Spec) controllerLoginFile(lines map[string]string) machine.File {
	settings := settingsOf(listener.ClientSettings(lines, s.ControllerListener()))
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
	s.Security.OAuth.Validate(p)
	validateAuthentication(s, p)
	for _, key := range slices.Sorted(maps.Keys(s.Config)) {
		if slices.Contains(ownedBySecurity, key) {
			p.Add("config", "%s is managed by weir in a secured cluster; remove it", key)
		}
	}
}
