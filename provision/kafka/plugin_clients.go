package kafka

import (
	"fmt"
	"maps"
	"regexp"
	"slices"
	"strings"

	"weir/provision/kafka/listener"
	"weir/provision/problem"
)

const (
	// metadataListenerKey names the listener through which tiered storage reaches its metadata topic.
	metadataListenerKey = metadataManager + "listener.name"
	// interBroker is the value of metadataListenerKey that selects the inter-broker listener and its credentials, which
	// all brokers accept in every stage of a change. It is not a valid name for a listener.
	interBroker = "inter-broker"
	// currentMark is the placeholder for the CA's mark in the name of a store.
	currentMark = "current"
)

// ownStore matches the name of a store that weir issued. Its group is the part before the mark.
var ownStore = regexp.MustCompile(`^(broker-|authority-)(?:[0-9a-f]{8}|` + currentMark + `)\.pem$`)

// ownStorePrefix returns a setting's path up to the mark if it names a store that weir issued in dir, and otherwise "".
func ownStorePrefix(key, path, dir string) string {
	name, inside := strings.CutPrefix(path, dir+"/")
	if match := ownStore.FindStringSubmatch(name); inside && match != nil && listener.NamesStore(key) {
		return dir + "/" + match[1]
	}
	return ""
}

// setMark gives the mark to all of weir's stores that the settings name. Each step of a CA rotation renames the stores.
func setMark(settings map[string]string, dir, mark string) {
	for key, path := range settings {
		if prefix := ownStorePrefix(key, path, dir); prefix != "" {
			settings[key] = prefix + mark + ".pem"
		}
	}
}

// resolvePluginClients adapts the user's settings for the Kafka clients of plugins to the spec's stage.
func (s Spec) resolvePluginClients(settings map[string]string) {
	if s.TLS != nil {
		setMark(settings, s.Layout.ConfigDir, s.TLS.AuthorityMark)
	}
	if settings[metadataListenerKey] == interBroker {
		delete(settings, metadataListenerKey) // metadataClientSettings has the value
	}
}

// metadataClientSettings returns the settings that replace [interBroker].
func (s Spec) metadataClientSettings() []setting {
	if s.Config[metadataListenerKey] != interBroker {
		return nil
	}
	server := map[string]string{}
	for _, row := range s.encryption() {
		server[row.key] = row.value
	}
	maps.Copy(server, s.config())
	rows := []setting{{key: metadataListenerKey, value: s.InterBrokerListener().Name, note: "tiered storage connects to the brokers as a broker does"}}
	for _, row := range settingsOf(listener.ClientSettings(server, s.InterBrokerListener())) {
		if listener.IsSecuritySetting(row.key) { // the broker supplies the protocol, and resolves the secrets
			rows = append(rows, setting{key: s.metadataClientPrefix() + row.key, value: row.value})
		}
	}
	return rows
}

// readPluginClients is the inverse of resolvePluginClients and metadataClientSettings. It changes config, which holds
// the settings of a broker that differ from weir's defaults. marked holds the settings that its file marks as the user's.
func (s Spec) readPluginClients(config, marked map[string]string) {
	if s.Config = config; marked[metadataListenerKey] == "" && config[metadataListenerKey] == s.InterBrokerListener().Name {
		prefix := s.metadataClientPrefix()
		maps.DeleteFunc(config, func(key, _ string) bool {
			_, own := marked[key]
			return !own && strings.HasPrefix(key, prefix)
		})
		config[metadataListenerKey] = interBroker
	}
	if s.TLS != nil {
		setMark(config, s.Layout.ConfigDir, currentMark)
	}
}

// validatePluginClients rejects settings with which a broker would fail only after it has been stopped.
func validatePluginClients(s Spec, p *problem.List) {
	name := s.Config[metadataListenerKey]
	named := func(e Endpoint) bool { return strings.EqualFold(e.Name, strings.TrimSpace(name)) }
	if IsTrue(s.Config[TieredStorageKey]) && name != "" && name != interBroker && !strings.Contains(name, "${") && !slices.ContainsFunc(s.Endpoints().Of(OnBrokers), named) {
		p.Add(fmt.Sprintf("config[%q]", metadataListenerKey), "the brokers have no listener %s; use %s, which follows changes to TLS and authentication", name, interBroker)
	}
	for _, key := range slices.Sorted(maps.Keys(s.Config)) {
		if ownStorePrefix(key, s.Config[key], s.Layout.ConfigDir) != "" && s.TLS == nil && !s.OwnListeners() {
			p.Add(fmt.Sprintf("config[%q]", key), "names a store that exists only with tls; remove the setting")
		}
	}
}
