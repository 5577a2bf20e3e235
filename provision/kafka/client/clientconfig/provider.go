package clientconfig

import (
	"cmp"
	"errors"
	"maps"
	"strings"

	"weir/provision/message/hint"
)

// Provider holds the keys of the Pulumi provider's configuration.
type Provider struct {
	BootstrapServers, CACertificate, Username, Password, SASLMechanism string
	ClientCertificate, ClientKey, SecurityProtocol, ClientConfig       string
}

// Load is like the function [Load].
func (c Provider) Load() (Config, error) {
	loaded, err := c.load()
	return loaded, c.Explain(err)
}

func (c Provider) load() (Config, error) {
	switch {
	case c == Provider{ClientConfig: c.ClientConfig, BootstrapServers: c.BootstrapServers}:
		return Load(c.ClientConfig, c.BootstrapServers)
	case c.ClientConfig != "":
		return Config{}, errors.New("the provider's clientConfig can be combined only with bootstrapServers")
	case (c.Username == "") != (c.Password == ""), (c.ClientCertificate == "") != (c.ClientKey == ""):
		return Config{}, errors.New("the provider needs username and password together, and likewise clientCertificate and clientKey")
	}
	if c.Username != "" {
		c.SecurityProtocol, c.SASLMechanism = cmp.Or(c.SecurityProtocol, "SASL_SSL"), cmp.Or(c.SASLMechanism, "SCRAM-SHA-512")
	}
	values := settings{
		"bootstrap.servers": c.BootstrapServers, "security.protocol": cmp.Or(c.SecurityProtocol, "SSL"),
		"sasl.mechanism": c.SASLMechanism, "sasl.username": c.Username, "sasl.password": c.Password,
		"ssl.ca.pem": c.CACertificate, "ssl.certificate.pem": c.ClientCertificate, "ssl.key.pem": c.ClientKey,
	}
	maps.DeleteFunc(values, func(_, value string) bool { return value == "" })
	return values.config(".", "")
}

// providerKeys replaces the names of client settings.
var providerKeys = strings.NewReplacer(
	"ssl.truststore.location or ssl.ca.location names", "caCertificate holds", "get new client files", "update password and saslMechanism",
	"docs/applications.md#use-ops-with-the-clients-files", "docs/application-stacks.md#connect",
	"set both in sasl.jaas.config, or ", "", "sasl.username", "username", "sasl.password", "password", "sasl.mechanism", "saslMechanism",
	"bootstrap.servers", "bootstrapServers", "security.protocol", "securityProtocol",
	"ssl.ca.pem", "caCertificate", "ssl.truststore.certificates", "caCertificate", "ssl.truststore.location", "caCertificate",
	"ssl.certificate.pem", "clientCertificate", "ssl.keystore.certificate.chain", "clientCertificate",
	"ssl.key.pem", "clientKey", "ssl.keystore.key", "clientKey", "ssl.keystore.location", "clientCertificate and clientKey",
)

// Explain returns an error whose text names the provider's keys, except for the settings in a client's file. err can be nil.
func (c Provider) Explain(err error) error {
	if err == nil {
		return nil
	}
	text := strings.NewReplacer("pass --bootstrap-server HOST:PORT", "set bootstrapServers", "--bootstrap-server", "bootstrapServers").Replace(hint.Message(err))
	if c.ClientConfig == "" {
		text = providerKeys.Replace(text)
	}
	return errors.New(text)
}

// stackConfig is the output of pulumi config --json --show-secrets.
type stackConfig map[string]struct{ Value string }

func (s stackConfig) load(servers string) (Config, error) {
	get := func(key string) string { return s["weir:"+key].Value }
	if get("bootstrapServers") == "" {
		return Config{}, hint.Wrap(errors.New("the Pulumi stack's configuration does not set weir:bootstrapServers"),
			"if the program passes the credentials to a provider, write them to a client's properties file (docs/applications.md#use-ops-with-the-clients-files)")
	}
	return Provider{
		BootstrapServers: cmp.Or(servers, get("bootstrapServers")), CACertificate: get("caCertificate"), SecurityProtocol: get("securityProtocol"),
		Username: get("username"), Password: get("password"), SASLMechanism: get("saslMechanism"),
		ClientCertificate: get("clientCertificate"), ClientKey: get("clientKey"),
	}.Load()
}
