package jaas

import (
	"fmt"
	"maps"
	"slices"
	"strings"
	"unicode/utf16"
)

const (
	plainModule = "org.apache.kafka.common.security.plain.PlainLoginModule"
	scramModule = "org.apache.kafka.common.security.scram.ScramLoginModule"
	oauthModule = "org.apache.kafka.common.security.oauthbearer.OAuthBearerLoginModule"
	krb5Module  = "com.sun.security.auth.module.Krb5LoginModule"
)

var classes = map[string]string{
	"PLAIN": plainModule, "SCRAM-SHA-256": scramModule, "SCRAM-SHA-512": scramModule, "OAUTHBEARER": oauthModule, "GSSAPI": krb5Module,
}

// Class returns the login module class of a SASL mechanism, or "" for an unknown mechanism.
func Class(mechanism string) string { return classes[mechanism] }

// ServerModule returns the one module that, as a listener's sasl.jaas.config for a mechanism,
// has the same effect as the file. properties are the server's system properties. It returns
// an error if there is no such module.
func (f File) ServerModule(listener, mechanism string, properties map[string]string) (Module, error) {
	name := strings.ToLower(listener) + ".KafkaServer"
	if len(f[name]) == 0 { // JaasContext.defaultContext
		name = "KafkaServer"
	}
	m, err := merge(f[name], mechanism, properties)
	if err != nil {
		return Module{}, fmt.Errorf("section %s: %w", name, err)
	}
	return m, nil
}

// merge combines the modules of a section, which Kafka uses in two ways. A PLAIN user's password
// comes from the first PlainLoginModule that has the user (PlainServerCallbackHandler). The
// server's own username and password are each picked from a set to which the modules of all
// mechanisms add theirs (SaslClientCallbackHandler).
func merge(section []Module, mechanism string, properties map[string]string) (Module, error) {
	merged := Module{Class: Class(mechanism), Flag: "required", Options: map[string]string{}}
	if mechanism == "OAUTHBEARER" && len(section) > 1 {
		return Module{}, fmt.Errorf("found %d login modules, but OAUTHBEARER requires exactly one", len(section))
	}
	credentials := map[string][]string{}
	loaded, loading := false, true
	for _, m := range section {
		if !slices.Contains(slices.Collect(maps.Values(classes)), m.Class) {
			return Module{}, fmt.Errorf("login module %q is not part of Apache Kafka", m.Class)
		}
		m, err := m.expand(properties)
		if err != nil {
			return Module{}, err
		}
		if m.Class == merged.Class {
			loaded = loaded || loading
			for name, value := range m.Options {
				if _, earlier := merged.Options[name]; !earlier {
					merged.Options[name] = value
				}
			}
		}
		for _, name := range credentialOptions {
			if value, set := m.Options[name]; set && loading && hasPassword(m.Class) && !slices.Contains(credentials[name], value) {
				credentials[name] = append(credentials[name], value)
			}
		}
		loading = loading && m.Flag != "sufficient" // LoginContext stops after such a module
	}
	if !loaded {
		return Module{}, fmt.Errorf("no login module is loaded for %s", mechanism)
	}
	for _, name := range credentialOptions {
		if values := credentials[name]; len(values) > 0 {
			merged.Options[name] = firstInHashSet(values)
		} else if hasPassword(merged.Class) {
			delete(merged.Options, name)
		}
	}
	return merged, nil
}

func hasPassword(class string) bool { return class == plainModule || class == scramModule }

// firstInHashSet returns the first element of a java.util.HashSet to which the distinct values were
// added in order. Subject returns credentials in such a set, so the order in the file only breaks ties.
func firstInHashSet(values []string) string {
	buckets := 16
	for len(values) > buckets*3/4 {
		buckets *= 2
	}
	bucket := func(value string) int {
		var hash uint32
		for _, unit := range utf16.Encode([]rune(value)) {
			hash = 31*hash + uint32(unit)
		}
		return int((hash ^ hash>>16) % uint32(buckets))
	}
	return slices.MinFunc(values, func(a, b string) int { return bucket(a) - bucket(b) })
}
