package kafka

import (
	"maps"
	"slices"
	"strconv"
	"strings"

	"weir/provision/kafka/client/adminapi"
	"weir/provision/kafka/configdef"
	"weir/provision/kafka/listener"
)

// synonyms maps dynamic settings to the lower-precedence settings that express the same value in another unit
// (see the synonyms in DynamicBrokerConfig).
var synonyms = map[string][]string{
	"log.flush.interval.ms": {"log.flush.scheduler.interval.ms"},
	"log.retention.ms":      {"log.retention.minutes", "log.retention.hours"},
	"log.roll.jitter.ms":    {"log.roll.jitter.hours"},
	"log.roll.ms":           {"log.roll.hours"},
}

// IsReverted reports whether an update reverts a dynamic value that overrides server.properties. Throttles and cordons belong to
// reassignments. The security settings and those of single listeners stay, because they may hold a rotated key or password.
func IsReverted(key string) bool {
	return !slices.Contains(adminapi.BrokerThrottles, key) && key != adminapi.Cordoned && !listener.IsSecuritySetting(key) && !strings.HasPrefix(key, "listener.name.")
}

// fileOnly reports whether weir sets a key only in server.properties, and deletes any dynamic value.
func fileOnly(key string) bool { return IsReverted(key) && !slices.Contains(dynamic3, key) }

// ShadowsClusterWide reports whether a cluster-wide value of one of the [ShadowingKeys] must be deleted too, because weir sets no
// per-broker value that would override it.
func ShadowsClusterWide(key string) bool { return synonyms[key] != nil || fileOnly(key) }

// FileOnlyKeys returns the sorted keys of a broker's server.properties whose dynamic values an update deletes.
func (s Spec) FileOnlyKeys(b Broker) []string {
	if s = s.WithDefaults(); len(s.version().Dynamic) == 0 {
		return nil
	}
	known := configdef.Of(s.Version) // a plugin's setting may be a rotated secret
	return slices.DeleteFunc(slices.Sorted(maps.Keys(s.lines(b))), func(key string) bool { return !fileOnly(key) || !known.Defines(configdef.Broker, key) })
}

// ShadowingKeys returns, by broker ID, the sorted keys that must not be set dynamically because they would
// override a line or a synonym in server.properties. It includes the keys used to reload certificates, because a leftover
// value would override the keystore of a new CA.
func ShadowingKeys(s Spec) map[int32][]string {
	s = s.WithDefaults()
	all := map[int32][]string{}
	for _, b := range s.Brokers {
		file := s.lines(b)
		if keys := s.FileOnlyKeys(b); len(keys) > 0 {
			all[b.ID] = keys
		}
		for _, key := range s.version().Dynamic {
			if _, isSet := file[key]; !isSet && synonymLine(file, key) != "" {
				all[b.ID] = append(all[b.ID], key)
			}
		}
		if s.TLS != nil {
			for _, l := range []string{BrokersListener, ControllersListener} { // client listeners may use a user-provided certificate
				all[b.ID] = append(all[b.ID], keySetting(Listener{Name: l}))
			}
		}
		slices.Sort(all[b.ID])
	}
	return all
}

// synonymLine returns the key=value line in file that sets a synonym of key, or "" if no line does.
func synonymLine(file map[string]string, key string) string {
	for _, other := range synonyms[key] {
		if value, isSet := file[other]; isSet {
			return other + "=" + value
		}
	}
	return ""
}

// Setting returns the value of key in a broker's server.properties. If only a synonym is set, it returns that
// key=value line.
func (s Spec) Setting(b Broker, key string) string {
	file := s.WithDefaults().lines(b)
	if value, ok := file[key]; ok {
		return value
	}
	return synonymLine(file, key)
}

// dynamic returns the settings in server.properties that this version can update without a restart.
func (s Spec) dynamic(b Broker) map[string]string {
	live := s.lines(b)
	maps.DeleteFunc(live, func(key, _ string) bool { return slices.Contains(adminapi.BrokerThrottles, key) })
	maps.Copy(live, DeclaredThrottles(s.Config))
	maps.DeleteFunc(live, func(key, _ string) bool { return !slices.Contains(s.version().Dynamic, key) })
	return live
}

// DeclaredThrottles returns the valid [adminapi.ReplicationRates] among the settings of all brokers, or nil. Kafka ignores them in
// server.properties, so weir sets them as cluster-wide defaults, which the rates of a reassignment override only while it runs.
func DeclaredThrottles(config map[string]string) (rates map[string]string) {
	for _, name := range adminapi.ReplicationRates {
		if rate, err := strconv.ParseInt(config[name], 10, 64); err == nil && rate > 0 {
			if rates == nil {
				rates = map[string]string{}
			}
			rates[name] = strconv.FormatInt(rate, 10)
		}
	}
	return rates
}

// Dynamic returns, by broker ID, the settings in server.properties that take effect without a restart. The spec
// must be valid.
func Dynamic(s Spec) map[int32]map[string]string {
	s = s.WithDefaults()
	all := make(map[int32]map[string]string, len(s.Brokers))
	for _, b := range s.Brokers {
		if live := s.dynamic(b); len(live) > 0 {
			all[b.ID] = live
		}
	}
	return all
}

// BrokerFiles returns, by broker ID, all settings in server.properties.
func BrokerFiles(s Spec) map[int32]map[string]string {
	s = s.WithDefaults()
	all := make(map[int32]map[string]string, len(s.Brokers))
	for _, b := range s.Brokers {
		all[b.ID] = s.lines(b)
	}
	return all
}

// RemovedDynamic returns, by broker ID, the sorted dynamic settings that are in spec was but not in spec now.
// Running brokers may still have them.
func RemovedDynamic(was, now Spec) map[int32][]string {
	stay := Dynamic(now)
	all := map[int32][]string{}
	for id, live := range Dynamic(was) {
		for _, key := range slices.Sorted(maps.Keys(live)) {
			if _, stays := stay[id][key]; !stays {
				all[id] = append(all[id], key)
			}
		}
	}
	return all
}
