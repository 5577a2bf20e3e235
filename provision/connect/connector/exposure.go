package connector

import (
	"fmt"
	"maps"
	"slices"
	"strings"

	"weir/provision/machine/properties"
	"weir/provision/problem"
)

// Exposures returns the settings that would expose a secret. They are not part of [Set.Validate], because a deployed
// set may have them, and must remain operable.
func (s Set) Exposures() (p problem.List) {
	const stored = "appears to contain a secret, which would be stored unencrypted in Kafka; "
	for i, c := range s.Connectors {
		for _, key := range secretSettings(c.Config) {
			at := fmt.Sprintf("connectors[%d].config[%q]", i, key)
			p.Add(at, stored+"move it to secrets (docs/connect.md#secrets)")
		}
	}
	for i, m := range s.Mirrors {
		for _, key := range secretSettings(m.Config) {
			at := fmt.Sprintf("mirrors[%d].config[%q]", i, key)
			p.Add(at, stored+"use the credentials under from instead (docs/mirrors.md#a-secured-source)")
		}
		if m.From.User != "" && m.From.TLS == nil && !m.From.Encrypted() {
			p.Add(fmt.Sprintf("mirrors[%d].from.tls", i), "is required with user; "+
				"add tls: true, or tls: false to authenticate and copy the records without encryption")
		}
	}
	return p
}

// secretSettings returns the sorted keys whose values appear to be secrets, and not references to them.
func secretSettings(config map[string]string) []string {
	return slices.DeleteFunc(slices.Sorted(maps.Keys(config)), func(key string) bool {
		value := config[key]
		switch {
		case value == "", value == "true", value == "false", variable.MatchString(value):
			return true
		case strings.HasSuffix(key, "jaas.config"): // a keytab or a cloud role needs no password
			return !properties.ContainsSecret(value)
		}
		return !properties.Sensitive(key, value)
	})
}
