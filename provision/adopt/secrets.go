package adopt

import (
	"maps"
	"regexp"
	"slices"

	"weir/provision/configdef"
	"weir/provision/properties"
)

var (
	// sensitiveName matches names of secrets that properties.Masked does not know.
	sensitiveName = regexp.MustCompile(`(?i)(superDigest|user\.info|[._-](pass|pwd)|secret[._-]?(key|id|old))$`)
	// sensitiveValue matches a URL with a password, and a secret within a list of options or a query string.
	sensitiveValue = regexp.MustCompile(`(?i)://[^/@\s]*:[^/@\s]*@|(` + properties.Telling + `)\w*=`)
)

// sensitive reports whether a setting or a system property appears to hold a secret.
func sensitive(name, value string) bool {
	line := name + "=x"
	return properties.Masked(line) != line || sensitiveName.MatchString(name) || sensitiveValue.MatchString(value)
}

// secret reports whether a setting must not appear in messages or unencrypted in the stack file.
// super.users is exempt, because a distinguished name can look like a list of options.
func (j *judge) secret(key, value string) bool {
	return configdef.Of(j.found.Kafka.Version).Secret(configdef.Broker, key) || key != "super.users" && sensitive(key, value)
}

// secrets moves secret settings from Config to Secrets.
func (j *judge) secrets() {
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
				j.add("kafka "+key, "differs between brokers and controllers: weir has one for both; make them alike, restart those servers, and run again")
			}
			k.Secrets[key] = value
			delete(settings, key)
		}
	}
}

// refuseZooKeeperSecrets reports secret ZooKeeper settings, which the stack file cannot encrypt.
func (j *judge) refuseZooKeeperSecrets() {
	settings := j.found.ZooKeeper.Config
	for _, key := range slices.Sorted(maps.Keys(settings)) {
		if sensitive(key, settings[key]) {
			j.add("zookeeper "+key, "is a secret, and zookeeper.config is not encrypted\nhint: remove the setting, restart the members, and run again")
		}
	}
}
