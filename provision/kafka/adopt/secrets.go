package adopt

import (
	"maps"
	"slices"

	"weir/provision/kafka/configdef"
	"weir/provision/machine/properties"
)

// secret reports whether a setting must not appear in messages or unencrypted in the stack file.
// super.users is exempt, because a distinguished name can look like a list of options.
func (j *evaluator) secret(key, value string) bool {
	return configdef.Of(j.found.Kafka.Version).Secret(configdef.Broker, key) || key != "super.users" && properties.Sensitive(key, value)
}

// secrets moves secret settings from Config to Secrets.
func (j *evaluator) secrets() {
	k := &j.found.Kafka
	for _, settings := range []map[string]string{k.Config, k.ControllerConfig} {
		for key, value := range settings {
			if !j.secret(key, value) || value == "" {
				continue
			}
			if k.Secrets == nil {
				k.Secrets = map[string]string{}
			}
			if other, both := k.Secrets[key]; both && other != value {
				j.add("kafka "+key, "must be the same on brokers and controllers; use one value for both, restart the affected servers and retry")
			}
			k.Secrets[key] = value
			delete(settings, key)
		}
	}
}

// refuseZooKeeperSecrets reports secret ZooKeeper settings, which the stack file cannot encrypt.
func (j *evaluator) refuseZooKeeperSecrets() {
	settings := j.found.ZooKeeper.Config
	for _, key := range slices.Sorted(maps.Keys(settings)) {
		if properties.Sensitive(key, settings[key]) {
			j.add("zookeeper "+key, "contains a secret, but zookeeper.config is not encrypted; remove the setting, restart the members and retry")
		}
	}
}
