package kafka

import (
	"fmt"
	"maps"
	"slices"
	"strconv"
	"strings"

	"weir/infra/stack/component"
	"weir/infra/stack/config"
	"weir/infra/stack/validate"
	"weir/provision/kafka"
	"weir/provision/kafka/configdef"
	"weir/provision/kafka/listener"
	"weir/provision/problem"
)

// Warn warns about an even number of voters, and about secrets and settings that are ineffective or risky.
func (Component) Warn(c config.Config, w *component.Warnings) {
	k := c.Kafka
	w.Quorum = append(quorumWarnings(k), w.Quorum...) // during a migration, the KRaft quorum comes before the ensemble
	w.Brokers = slices.Concat(w.Brokers, unusedSecretWarnings(c), validate.PlaintextSecrets("kafka", k.JVMOptions), ineffectiveSettingWarnings(k, "kafka", k.Config), replicaCountWarnings(k), listenerWarnings(c))
	checkAnonymous(c, w)
	checkInternalReplicas(c, w)
	for i, o := range k.Overrides {
		w.Brokers = slices.Concat(w.Brokers, validate.PlaintextSecrets(overridePath(i), o.JVMOptions), ineffectiveSettingWarnings(k, overridePath(i), o.Config))
	}
}

// quorumWarnings warns about an even number of voters.
func quorumWarnings(k *config.Kafka) (warnings problem.List) {
	if len(k.Controllers) > 0 && len(k.Controllers)%2 == 0 {
		warnings.Add("kafka.controllers", "%s", validate.EvenVotersWarning(len(k.Controllers), "controllers"))
	} else if len(k.Voters) > 0 && len(k.Voters)%2 == 0 {
		warnings.Add("kafka.voters", "%s", validate.EvenVotersWarning(len(k.Voters), "voters"))
	} else if k.Mode == string(kafka.KRaft) && min(len(k.Brokers), kafka.MaxControllers)%2 == 0 && len(k.Controllers)+len(k.Voters) == 0 {
		warnings.Add("kafka.brokers", "%s", validate.EvenVotersWarning(len(k.Brokers), "brokers in combined mode"))
	}
	return warnings
}

// unusedSecretWarnings warns about stack secrets that the brokers do not use.
func unusedSecretWarnings(c config.Config) (warnings problem.List) {
	for _, name := range slices.Sorted(maps.Keys(c.KafkaSecrets)) {
		if !slices.Contains(c.Kafka.Secrets, name) {
			warnings.Add("kafka.secrets", "does not list %s, so the secret %s%s has no effect; add the setting to this list", name, config.KeyKafka, name)
		}
	}
	for _, name := range slices.Sorted(maps.Keys(c.Passwords)) {
		if len(c.Kafka.Listeners) > 0 {
			warnings.Add("users", "the secret %s%s has no effect, because weir does not manage passwords when kafka.listeners is set (docs/adopt.md)", config.KeyPassword, name)
		}
	}
	return warnings
}

// ineffectiveSettingWarnings warns about broker settings that have no effect in server.properties. section is the
// path of the section that holds them.
func ineffectiveSettingWarnings(k *config.Kafka, section string, settings config.Settings) problem.List {
	var warnings problem.List
	release := configdef.Of(k.Version)
	for _, name := range slices.Sorted(maps.Keys(settings)) {
		at := fmt.Sprintf("%s.config[%q]", section, name)
		near := release.Suggestion(configdef.Broker, name)
		own := len(k.Listeners) > 0
		switch secures := !own && listener.IsSecuritySetting(name); {
		case !own && k.Security == nil && strings.Contains(name, "sasl."):
			warnings.Add(at, "has no effect because no listener uses SASL")
		case secures && k.TLS == nil && k.Mode == string(kafka.KRaft):
			warnings.Add(at, "has no effect because no listener uses TLS; enable TLS with kafka.tls: {}")
		case secures && k.TLS == nil:
			warnings.Add(at, "has no effect because weir does not configure TLS listeners in ZooKeeper mode")
		case name == "broker.session.timeout.ms" && settings[name] == "5000" && settings["broker.heartbeat.interval.ms"] == "500": // as earlier versions of ops init wrote
			warnings.Add(at, "can expire the sessions of running brokers on a busy host, which stalls writes; remove it and broker.heartbeat.interval.ms")
		case release.Defines(configdef.Broker, name):
		case section == "kafka" && kafka.DeclaredThrottles(settings)[name] != "":
		case strings.HasSuffix(name, ".replication.throttled.rate"):
			warnings.Add(at, "has no effect unless it is a positive number of bytes per second under kafka.config (docs/topics.md#replication-throttles)")
		case release.Obsolete(configdef.Broker, name):
			warnings.Add(at, "not a setting of this version (Kafka %s); delete it", k.Version)
		case near != "":
			warnings.Add(at, "unknown broker setting for Kafka %s%s", k.Version, near)
		}
	}
	return warnings
}

// replicaCountWarnings warns about replica settings that exceed the number of brokers or leave no room for a
// restart.
func replicaCountWarnings(k *config.Kafka) problem.List {
	var warnings problem.List
	number := func(name string) int {
		n, _ := strconv.Atoi(strings.TrimSpace(k.Config[name])) // non-numeric values are rejected elsewhere
		return n
	}
	brokers := len(k.Brokers)
	if n := number("min.insync.replicas"); n >= brokers && brokers > 1 {
		warnings.Add(`kafka.config["min.insync.replicas"]`, "a value of %d with %d brokers makes writes with acks=all fail whenever a broker restarts; use %d", n, brokers, brokers-1)
	}
	if n := number("default.replication.factor"); n > brokers {
		warnings.Add(`kafka.config["default.replication.factor"]`, "%d exceeds the number of brokers (%d), so topics cannot be created with the default; use %d", n, brokers, brokers)
	}
	return warnings
}
