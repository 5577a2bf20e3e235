package kafka

import (
	"cmp"
	"crypto/pbkdf2"
	"crypto/rand"
	"crypto/sha256"
	"crypto/sha512"
	"encoding/base64"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"

	"weir/provision/internal/jaas"
)

// LoginSetting returns the sasl.jaas.config value for a client with the given credentials.
func LoginSetting(mechanism, user, password string) string {
	return jaas.Module{Class: jaas.Class(mechanism), Flag: "required", Options: map[string]string{"username": user, "password": password}}.String()
}

// saltPassword returns a salted SCRAM credential in the format of kafka-storage.sh, so that the plaintext
// password is not exposed.
func saltPassword(mechanism, password string) string {
	const iterations = 8192
	hash, size := sha512.New, sha512.Size
	if strings.HasSuffix(mechanism, "-256") {
		hash, size = sha256.New, sha256.Size
	}
	salt := rand.Text()
	key, err := pbkdf2.Key(hash, password, []byte(salt), iterations, size)
	if err != nil { // fails only if the password is too short for FIPS 140 mode
		return "password=" + password
	}
	return fmt.Sprintf("salt=%s,saltedpassword=%s,iterations=%d", base64.StdEncoding.EncodeToString([]byte(salt)), base64.StdEncoding.EncodeToString(key), iterations)
}

// loginOptions returns the options of a sasl.jaas.config value.
func loginOptions(setting string) (map[string]string, error) {
	m, err := jaas.ParseSetting(setting)
	if err != nil {
		return nil, fmt.Errorf("invalid sasl.jaas.config: %w", err)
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
	all, listeners := maps.Clone(lines), ReadListeners(lines)
	served := len(listeners)
	if !slices.ContainsFunc(listeners, func(l Listener) bool { return l.Name == ControllerListener }) {
		listeners = append(listeners, ReadControllerListener(lines)) // on which a broker is only a client
	}
	for i, l := range listeners {
		own := ""
		if l.Name == ControllerListener {
			own = lines[controllersMechanism]
		} else if i == 0 {
			own = lines[brokersMechanism]
		}
		for _, mechanism := range append(enabledMechanisms(lines, l), own) {
			key := mechanismPrefix(l, mechanism) + jaasKey
			if !l.sasl() || mechanism == "" || mechanism == "GSSAPI" || all[key] != "" {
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

// listenerPrefix starts the settings that apply to one listener.
func listenerPrefix(l Listener) string { return "listener.name." + strings.ToLower(l.Name) + "." }

// mechanismPrefix starts the settings that apply to one SASL mechanism of a listener.
func mechanismPrefix(l Listener, mechanism string) string {
	return listenerPrefix(l) + strings.ToLower(mechanism) + "."
}

// acceptsMechanism reports whether a SASL mechanism is enabled on a listener.
func acceptsMechanism(lines map[string]string, l Listener, mechanism string) bool {
	return slices.Contains(enabledMechanisms(lines, l), mechanism)
}

// enabledMechanisms returns the SASL mechanisms that are enabled on a listener.
func enabledMechanisms(lines map[string]string, l Listener) []string {
	const key = "sasl.enabled.mechanisms"
	list := cmp.Or(lines[listenerPrefix(l)+key], lines[key], "GSSAPI")
	return strings.Split(strings.ToUpper(strings.ReplaceAll(list, " ", "")), ",")
}

// Client settings for SASL authentication.
const (
	jaasKey      = "sasl.jaas.config"
	mechanismKey = "sasl.mechanism"
)

// Declared returns the user's settings, including secrets.
func (s Spec) Declared() map[string]string {
	all := maps.Clone(s.Config)
	if all == nil {
		all = map[string]string{}
	}
	maps.Copy(all, s.Secrets)
	return all
}

// FirstUser returns the inter-broker SCRAM credential in the format of kafka-storage.sh, so that a new cluster
// is formatted with it. It returns "" if the brokers do not use SCRAM.
func (s Spec) FirstUser() string {
	client := ClientSettings(s.Declared(), s.Listeners[0])
	mechanism := client[mechanismKey]
	user, password, err := Credentials(client[jaasKey])
	if err != nil || !s.Listeners[0].sasl() || !strings.HasPrefix(mechanism, "SCRAM-") {
		return ""
	}
	return fmt.Sprintf("%s=[name=%q,%s]", mechanism, user, saltPassword(mechanism, password))
}

// admits reports whether a server configured with s would authenticate a server configured with other on
// listener l.
func (s Spec) admits(other Spec, l Listener) bool {
	if !l.sasl() {
		return true
	}
	server := ClientSettings(s.Declared(), l)
	client := ClientSettings(other.Declared(), l)
	user, password, err := Credentials(client[jaasKey])
	own, err2 := loginOptions(server[jaasKey])
	switch mechanism := client[mechanismKey]; {
	case client[jaasKey] == server[jaasKey] && mechanism == server[mechanismKey], errors.Join(err, err2) != nil: // leave it to Kafka to report an invalid value
		return true
	case !acceptsMechanism(s.Declared(), l, mechanism):
		return false
	case mechanism == "PLAIN":
		return own["user_"+user] == password
	default: // SCRAM stores one password per user in the cluster, regardless of the file
		return own["username"] != user || own["password"] == password
	}
}
