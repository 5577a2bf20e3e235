// Package listener interprets the listener, TLS and SASL settings in the properties of a Kafka server. It works on
// plain maps, so it applies to both managed and unmanaged servers.
//
// This package is not part of weir's public API.
package listener

import (
	"cmp"
	"strings"
)

// Listener is a Kafka listener.
type Listener struct {
	// Name is the unique, uppercase listener name.
	Name string
	// Protocol is the security protocol, one of [Protocols].
	Protocol string
	Port     int
}

// Kafka's security protocols. Plaintext has neither encryption nor authentication. SSL is TLS without SASL.
const (
	Plaintext     = "PLAINTEXT"
	SSL           = "SSL"
	SASLPlaintext = "SASL_PLAINTEXT"
	SASLSSL       = "SASL_SSL"
)

// Protocols returns all security protocols.
func Protocols() []string { return []string{Plaintext, SSL, SASLPlaintext, SASLSSL} }

// Controller is the name of the controller listener.
const Controller = "CONTROLLER"

// Default returns the listener of a broker that configures none.
func Default() Listener { return Listener{Name: Plaintext, Protocol: Plaintext, Port: 9092} }

// Settings that select the listeners and addresses that nodes use to reach each other.
const (
	InterBrokerKey          = "inter.broker.listener.name"
	ControllerNamesKey      = "controller.listener.names"
	BootstrapControllersKey = "controller.quorum.bootstrap.servers"
	VotersKey               = "controller.quorum.voters"
)

// Encrypted reports whether the listener uses TLS.
func (l Listener) Encrypted() bool { return l.Protocol == SSL || l.Protocol == SASLSSL }

// SASL reports whether the listener uses SASL.
func (l Listener) SASL() bool { return strings.HasPrefix(l.Protocol, "SASL_") }

// Authenticates reports whether a server with these settings rejects a client without credentials on the listener.
func (l Listener) Authenticates(settings map[string]string) bool {
	clientAuth := cmp.Or(settings[l.Prefix()+"ssl.client.auth"], settings["ssl.client.auth"])
	return l.SASL() || (l.Encrypted() && strings.EqualFold(strings.TrimSpace(clientAuth), "required"))
}

// Prefix starts the settings that apply only to this listener.
func (l Listener) Prefix() string { return "listener.name." + strings.ToLower(l.Name) + "." }

// MechanismPrefix starts the settings that apply only to one SASL mechanism of this listener.
func (l Listener) MechanismPrefix(mechanism string) string {
	return l.Prefix() + strings.ToLower(mechanism) + "."
}
