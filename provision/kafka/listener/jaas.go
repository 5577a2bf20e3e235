package listener

import (
	"cmp"
	"errors"
	"fmt"
	"maps"
	"slices"

	"weir/provision/kafka/internal/jaas"
)

// LoginSetting returns the sasl.jaas.config value for a client with the given credentials.
func LoginSetting(mechanism, user, password string) string {
	return jaas.Module{Class: jaas.Class(mechanism), Flag: "required", Options: map[string]string{"username": user, "password": password}}.String()
}

// ErrInvalidJAAS is returned for a syntax error in sasl.jaas.config.
var ErrInvalidJAAS = errors.New("invalid sasl.jaas.config")

// loginOptions returns the options of a sasl.jaas.config value.
func loginOptions(setting string) (map[string]string, error) {
	m, err := jaas.ParseSetting(setting)
	if err != nil {
		return nil, fmt.Errorf("%w: %w", ErrInvalidJAAS, err)
	}
	return m.Options, nil
}

// Credentials returns the username and password in a sasl.jaas.config value.
func Credentials(setting string) (user, password string, err error) {
	options, err := loginOptions(setting)
	return options["username"], options["password"], err
}

// WithJAAS returns a server's settings with its JAAS file converted to one sasl.jaas.config for each
// listener and mechanism. Existing settings take precedence, as in Kafka. properties are the server's
// system properties. It returns an error if settings cannot have the same effect as the file.
// Kerberos, which weir does not support, is not converted.
func WithJAAS(lines map[string]string, text string, properties map[string]string) (map[string]string, error) {
	if text == "" {
		return lines, nil
	}
	file, syntaxErr := jaas.ParseFile(text)
	all, listeners := maps.Clone(lines), Read(lines)
	served := len(listeners)
	if !slices.ContainsFunc(listeners, func(l Listener) bool { return l.Name == Controller }) {
		listeners = append(listeners, ReadController(lines)) // on which a broker is only a client
	}
	for i, l := range listeners {
		own := ""
		if l.Name == Controller {
			own = lines[controllerMechanismKey]
		} else if i == 0 {
			own = lines[InterBrokerMechanismKey]
		}
		for _, mechanism := range append(l.Mechanisms(lines), own) {
			key := l.MechanismPrefix(mechanism) + JAASKey
			if !l.SASL() || mechanism == "" || mechanism == "GSSAPI" || all[key] != "" {
				continue
			}
			m, err := file.ServerModule(l.Name, mechanism, properties)
			if err = cmp.Or(syntaxErr, err); err == nil {
				all[key] = m.String()
			} else if i < served || mechanism == own {
				return nil, fmt.Errorf("cannot convert the JAAS file for listener %s: %w", l.Name, err)
			}
		}
	}
	return all, nil
}
