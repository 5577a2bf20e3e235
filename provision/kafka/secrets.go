package kafka

import (
	"maps"
	"regexp"
	"slices"
	"strings"

	"weir/provision/kafka/internal/storecopy"
	"weir/provision/kafka/listener"
	"weir/provision/machine"
	"weir/provision/machine/properties"
)

// secretProvider is the name of the config provider through which properties files reference secrets (KIP-297).
const secretProvider = "weir"

// SecretReference matches a setting value that references the secrets file. It captures the file and the key.
var SecretReference = regexp.MustCompile(`^\$\{` + secretProvider + `:([^:}]+):([^:}]+)\}$`)

// SecretsFile is the name of the file next to server.properties that holds the values of secret settings.
const SecretsFile = "secrets.properties"

func (s Spec) secretsFile() string { return s.Layout.ConfigDir + "/" + SecretsFile }

// externalize rewrites the user's settings for the servers: secrets become references to a separate file, and
// keystore paths point at copies that the service user can read.
func (s Spec) externalize(all map[string]string) map[string]string {
	custom := s.Endpoints().AreCustom()
	all = maps.Clone(all)
	if all == nil {
		all = map[string]string{}
	}
	for key, value := range all {
		// Kafka cannot read a store that is in two files.
		if listener.NamesStore(key) && value != "" && (custom || s.TLS != nil && strings.Contains(value, ",/")) {
			all[key] = storecopy.Dir + value
			if kind := strings.TrimSuffix(key, "location") + "type"; all[kind] == "" && isPEM.MatchString(value) {
				all[kind] = "PEM"
			}
		}
	}
	for key := range s.Secrets {
		all[key] = "${" + secretProvider + ":" + s.secretsFile() + ":" + key + "}"
	}
	if len(s.Secrets) > 0 {
		all[listener.ProvidersKey] = strings.TrimPrefix(all[listener.ProvidersKey]+","+secretProvider, ",")
		all[listener.ProvidersKey+"."+secretProvider+".class"] = "org.apache.kafka.common.config.provider.FileConfigProvider"
	}
	return all
}

// internalize is the inverse of externalize: it returns the user's settings and secrets. texts holds the
// machine's files by path; a secret that is not found there is empty.
func internalize(all, texts map[string]string) (config, secrets map[string]string) {
	config = map[string]string{}
	for key, value := range all {
		reference := SecretReference.FindStringSubmatch(value)
		switch {
		case reference != nil:
			if secrets == nil {
				secrets = map[string]string{}
			}
			known, _ := properties.ParseUTF8(texts[reference[1]])
			secrets[key] = known[reference[2]]
		case strings.HasPrefix(key, listener.ProvidersKey+"."+secretProvider+"."):
		case key == listener.ProvidersKey:
			if others := strings.TrimSuffix(strings.TrimSuffix(value, secretProvider), ","); others != "" {
				config[key] = others
			}
		case listener.NamesStore(key):
			config[key] = strings.TrimPrefix(value, storecopy.Dir)
		default:
			config[key] = value
		}
	}
	for key, value := range config {
		if kind := strings.TrimSuffix(key, "location") + "type"; listener.NamesStore(key) && isPEM.MatchString(value) && config[kind] == "PEM" {
			delete(config, kind)
		}
	}
	return config, secrets
}

// addSecretsFile adds the secrets file, which only the service user can read, to the machine state and returns
// its path. It returns nil if there are no secrets.
func (s Spec) addSecretsFile(state *machine.State) (paths []string) {
	if len(s.Secrets) == 0 {
		return nil
	}
	f := machine.File{
		Path: s.secretsFile(), Owner: s.Layout.User, Group: s.Layout.User, Mode: 0o400, Content: properties.File{}.Override(s.Secrets).String(), Secret: true, Early: true,
	}
	if !slices.ContainsFunc(state.Files, func(existing machine.File) bool { return existing.Path == f.Path }) { // a co-located broker and controller share the file
		state.Files = append(state.Files, f)
	}
	return []string{f.Path}
}

// isPEM matches the names of PEM files. Kafka assumes a different keystore format by default.
var isPEM = regexp.MustCompile(`\.(pem|crt|cer|key)$`)
