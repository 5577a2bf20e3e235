package adopt

import (
	"fmt"
	"maps"
	"path"
	"slices"
	"strings"

	"weir/provision/kafka"
	"weir/provision/kafka/configdef"
	"weir/provision/machine"
	"weir/provision/zookeeper"
)

// sets reports whether a server's file sets key. An empty value counts for security settings; for example, an
// empty ssl.endpoint.identification.algorithm disables hostname verification.
func (s Server) sets(key string) bool {
	value, has := s.settings[key]
	return value != "" || has && isAccessSetting(key)
}

// value returns the server's effective value for key.
func (s Server) value(key, defaultValue string) string {
	if s.sets(key) {
		return s.settings[key]
	}
	return defaultValue
}

// agreed returns the value of key that all servers share, using defaultValue if it is unset. Differing values
// are a problem, because weir uses one value for all servers.
func (j *evaluator) agreed(what string, servers []Server, key, defaultValue string) string {
	values := map[string]string{}
	for _, s := range servers {
		values[s.Machine] = s.value(key, defaultValue)
	}
	if slices.ContainsFunc(servers, func(s Server) bool { return j.secret(key, s.settings[key]) }) {
		for _, s := range servers {
			if values[s.Machine] != values[servers[0].Machine] {
				j.add(what+" "+key, "differs between %s and %s; use the same value on all servers, restart the affected ones and retry", servers[0].Machine, s.Machine)
				break
			}
		}
		return values[servers[0].Machine]
	}
	if len(values) == 0 {
		return defaultValue
	}
	first := values[slices.Min(slices.Collect(maps.Keys(values)))]
	for machine, value := range values {
		if j.equal(what, key, value, first) {
			values[machine] = first
		}
	}
	return j.same(what+" "+key, values)
}

// equal reports whether two values of a setting are equivalent to the server.
func (j *evaluator) equal(what, key, a, b string) bool {
	if strings.HasPrefix(what, zookeeper.Component) {
		return configdef.Ensemble.Equal(configdef.ZooKeeper, key, a, b)
	}
	return configdef.Of(j.found.Kafka.Version).Equal(configdef.Broker, key, a, b)
}

// same returns the value that all machines share. If the values differ, it records a problem and returns the
// first machine's.
func (j *evaluator) same(what string, values map[string]string) string {
	names := slices.Sorted(maps.Keys(values))
	var shown []string
	for _, n := range names {
		shown = append(shown, fmt.Sprintf("%q on %s", values[n], n))
	}
	for _, n := range names {
		if values[n] != values[names[0]] {
			j.add(what, "differs between machines (%s); use the same value on all servers, restart the affected ones and retry", strings.Join(shown, ", "))
			break
		}
	}
	if len(names) == 0 {
		return ""
	}
	return values[names[0]]
}

// extraSettings returns the settings that have no dedicated spec field and that differ from weir's defaults.
// defaults holds the values that the servers use for unset keys.
func (j *evaluator) extraSettings(what string, servers []Server, written, defaults map[string]string, managed, refused func(key string) bool) map[string]string {
	keys := slices.Collect(maps.Keys(written))
	for _, s := range servers {
		for key := range s.settings {
			keys = append(keys, key)
		}
	}
	slices.Sort(keys)
	own := map[string]string{}
	var ineffective []string
	for _, key := range slices.Compact(keys) {
		switch {
		case managed(key):
			continue
		case refused(key):
			if !j.effective(what, servers, key, defaults[key]) {
				ineffective = append(ineffective, key)
				continue
			}
			j.add(what+" "+key, "this setting (%s) is not supported, so a cluster that requires it cannot be adopted%s", j.line(servers[0], key), j.securedHint(key))
			continue
		}
		value := j.agreed(what, servers, key, defaults[key])
		if ours, known := written[key]; !known || !j.equal(what, key, ours, value) {
			if value != "" || servers[0].sets(key) {
				own[key] = value
			} else if known {
				j.differs("%s: %s is set to %s", what, key, ours)
			}
		}
	}
	if len(ineffective) > 0 {
		j.differs("%s: settings that have no effect are omitted (%s)", what, strings.Join(ineffective, ", "))
	}
	return own
}

// securedHint returns the hint for a security setting in a ZooKeeper cluster, and "" otherwise.
func (j *evaluator) securedHint(key string) string {
	if j.found.Kafka.Mode == kafka.KRaft || !isAccessSetting(key) && !strings.HasPrefix(key, "zookeeper.") {
		return ""
	}
	return "; " + migrateFirst
}

// effective reports whether a setting changes the behavior of any server. A broker with only plaintext
// listeners and no authorizer ignores the TLS, SASL and user settings.
func (j *evaluator) effective(what string, servers []Server, key, defaultValue string) bool {
	return slices.ContainsFunc(servers, func(s Server) bool {
		value := s.settings[key]
		return value != "" && !j.equal(what, key, value, defaultValue) && !(strings.HasPrefix(what, "kafka") && unusedInPlaintext(s, key))
	})
}

// contents returns the settings in the named file of a component's machine states.
func contents(states map[string]machine.State, file string) map[string]string {
	for _, s := range states {
		for _, f := range s.Files {
			if path.Base(f.Path) == file {
				settings, _ := parseProperties(f.Content)
				return settings
			}
		}
	}
	return nil
}
