package connector

import (
	"cmp"
	"encoding/pem"
	"fmt"
	"maps"
	"regexp"
	"slices"
	"strconv"
	"strings"

	"weir/provision/kafka"
	"weir/provision/kafka/listener"
	"weir/provision/kafka/security/certificate"
	"weir/provision/problem"
	"weir/provision/remote/address"
)

// Mirror copies topics and consumer group offsets from another cluster into this one.
type Mirror struct {
	Name string `json:"name"`
	From Source `json:"from"`
	// Topics and Groups hold regular expressions that must match a whole name.
	Topics []string `json:"topics"`
	Groups []string `json:"groups,omitempty"`
	// Tasks is the maximum number of tasks that copy records. It defaults to DefaultMirrorTasks.
	Tasks int `json:"tasks,omitempty"`
	// Merge allows the mirror to append to topics that already have records.
	Merge bool `json:"merge,omitempty"`
	// Config overrides settings of both connectors.
	Config map[string]string `json:"config,omitempty"`
}

// Source is the cluster that a mirror reads.
type Source struct {
	// Bootstrap lists brokers as host:port, separated by commas.
	Bootstrap string `json:"bootstrap"`
	// TLS enables encryption. CACertificate, which is PEM text, and Certificate imply it. An explicit false allows a
	// User without it.
	TLS           *bool  `json:"tls,omitempty"`
	CACertificate string `json:"caCertificate,omitempty"`
	// User enables SASL. Password is the name of a secret, and Mechanism defaults to SCRAM-SHA-512.
	User      string `json:"user,omitempty"`
	Password  string `json:"password,omitempty"`
	Mechanism string `json:"mechanism,omitempty"`
	// Certificate is the name of a secret with a client certificate and its PKCS #8 key, in PEM format.
	Certificate string `json:"certificate,omitempty"`
}

// DefaultMirrorTasks spreads a mirror over several workers, and its clients' buffers fit the default heap.
const DefaultMirrorTasks = 4

const mirrorPrefix = "mirror."

// RegistryTopic is the topic in which all mirrors record their copies.
const RegistryTopic = "__weir_mirror_copies"

// The classes of a mirror's connectors, which are in the package workerplugin.
const (
	mirrorPackage = "org.apache.kafka.connect.mirror."
	TopicsClass   = mirrorPackage + "WeirSourceConnector"
	GroupsClass   = mirrorPackage + "WeirCheckpointConnector"
)

// TopicsConnector returns the name of the connector that copies the records.
func (m Mirror) TopicsConnector() string { return mirrorPrefix + m.Name + ".topics" }

// GroupsConnector returns the name of the connector that translates offsets. It exists only if there are Groups.
func (m Mirror) GroupsConnector() string { return mirrorPrefix + m.Name + ".groups" }

// SyncsTopic returns the topic in which MirrorMaker maps the source's offsets to this cluster's.
func (m Mirror) SyncsTopic() string { return "mm2-offset-syncs." + m.Name + ".internal" }

// CheckpointsTopic returns the topic in which MirrorMaker records the translated offsets.
func (m Mirror) CheckpointsTopic() string { return m.Name + ".checkpoints.internal" }

// IsMirror reports whether a connector belongs to a mirror.
func IsMirror(connector string) bool { return strings.HasPrefix(connector, mirrorPrefix) }

// Encrypted reports whether connections to the source use TLS.
func (s Source) Encrypted() bool {
	return (s.TLS != nil && *s.TLS) || s.CACertificate != "" || s.Certificate != ""
}

// SASLMechanism returns the mechanism with its default, or "" if the source does not use SASL.
func (s Source) SASLMechanism() string {
	if s.User == "" {
		return ""
	}
	return cmp.Or(s.Mechanism, "SCRAM-SHA-512")
}

// Brokers returns the addresses in Bootstrap.
func (s Source) Brokers() []string { return list(s.Bootstrap) }

// list splits a comma-separated setting.
func list(value string) (items []string) {
	for item := range strings.SplitSeq(value, ",") {
		if item = strings.TrimSpace(item); item != "" {
			items = append(items, item)
		}
	}
	return items
}

// The internal topics and groups of Kafka, MirrorMaker, Connect and weir are never mirrored by default. Copying
// Connect's topics would give this cluster's workers the connectors of the source.
const (
	excludedTopics = `__.*,.*[-.]internal,.*\.replica,heartbeats,(weir-)?connect-(configs|offsets|status),weir-verify,weir-bench-.*`
	// systemTopics is the part of excludedTopics that no application's topic matches.
	systemTopics = `__.*,mm2-.*\.internal,.*\.checkpoints\.internal,` +
		`(weir-)?connect-(configs|offsets|status),weir-verify,weir-bench-.*`
	excludedGroups = `__.*,console-consumer-.*,connect-.*,weir-verify.*`
	// systemGroups is the part of excludedGroups that no application's group matches.
	systemGroups = `__.*,console-consumer-.*,weir-verify.*`
	// excludedConfigs holds the settings that depend on the brokers, that Kafka 4 removed, or that would make a copy
	// reject old records or change their timestamps.
	excludedConfigs = `(follower|leader)\.replication\.throttled\.replicas,unclean\.leader\.election\.enable,min\.insync\.replicas,` +
		`message\.format\.version,message\.downconversion\.enable,message\.timestamp\.(type|before\.max\.ms|difference\.max\.ms)`
	// effectiveConfigs holds the settings that decide which records a topic accepts and keeps.
	effectiveConfigs = "cleanup.policy,retention.ms,retention.bytes,delete.retention.ms,min.compaction.lag.ms,max.compaction.lag.ms," +
		"max.message.bytes,message.timestamp.after.max.ms"
)

// CopiesSetting reports whether a copy gets a setting of its source topic. inherited means that the value is a
// default, or comes from the brokers' server.properties.
func (m Mirror) CopiesSetting() func(key string, inherited bool) bool {
	excluded := Matcher(list(cmp.Or(m.Config["config.properties.exclude"], excludedConfigs))...)
	return func(key string, inherited bool) bool {
		return !excluded(key) && (!inherited || slices.Contains(list(effectiveConfigs), key))
	}
}

func (m Mirror) definitions(secrets map[string]string, clientKeys, declared []string) []Definition {
	selected := m.TopicFilter()
	declared = slices.DeleteFunc(slices.Sorted(slices.Values(declared)), func(topic string) bool { return !selected(topic) })
	define := func(name, class string, own map[string]string) Definition {
		d := Definition{Name: name, Plain: m.shared(clientKeys), Secret: m.From.secret(secrets)}
		maps.Copy(d.Plain, own)
		maps.Copy(d.Plain, m.Config)
		d.Plain["name"], d.Plain["connector.class"] = name, class
		return d
	}
	all := []Definition{define(m.TopicsConnector(), TopicsClass, map[string]string{
		"tasks.max":                       strconv.Itoa(cmp.Or(m.Tasks, DefaultMirrorTasks)),
		"replication.factor":              "-1",
		"sync.topic.acls.enabled":         "false",
		"config.properties.exclude":       excludedConfigs,
		"heartbeats.replication.enabled":  "false",
		"refresh.topics.interval.seconds": "30",
		"weir.effective.configs":          effectiveConfigs,
		"weir.declared.topics":            strings.Join(declared, ","),
		"weir.merge":                      strconv.FormatBool(m.Merge),
		// The consumer decompresses only the records that a poll returns. The task combines polls into transactions.
		"source.consumer.max.poll.records":   "100",
		"producer.override.batch.size":       "262144",
		"producer.override.linger.ms":        "5",
		"producer.override.compression.type": "lz4",
		"producer.override.max.request.size": "16777216",
		"producer.override.buffer.memory":    "16777216",
		"source.consumer.fetch.max.bytes":    "8388608",
		// With little traffic, a fetch waits up to 500 ms, instead of starting a transaction for every few records.
		"source.consumer.fetch.min.bytes": "262144",
	})}
	if len(m.Groups) == 0 {
		return all
	}
	return append(all, define(m.GroupsConnector(), GroupsClass, map[string]string{
		"tasks.max":                            "1",
		"groups":                               strings.Join(m.Groups, ","),
		"groups.exclude":                       excludedGroups,
		"checkpoints.topic.replication.factor": "-1",
		"sync.group.offsets.enabled":           "true",
		"sync.group.offsets.interval.seconds":  "5",
		"emit.checkpoints.interval.seconds":    "5",
		"refresh.groups.interval.seconds":      "30",
	}))
}

// shared returns the settings of both connectors, apart from secrets.
func (m Mirror) shared(clientKeys []string) map[string]string {
	const bytes = "org.apache.kafka.connect.converters.ByteArrayConverter"
	settings := map[string]string{
		"source.cluster.alias": m.Name, "target.cluster.alias": Group,
		"topics": strings.Join(m.Topics, ","), "topics.exclude": excludedTopics,
		"replication.policy.class": mirrorPackage + "WeirReplicationPolicy",
		"key.converter":            bytes, "value.converter": bytes, "header.converter": bytes,
		// Nothing is written to the source.
		"offset-syncs.topic.location": "target", "offset-syncs.topic.replication.factor": "-1",
		"source.consumer.allow.auto.create.topics": "false",
		"source.consumer.isolation.level":          "read_committed",
	}
	for _, key := range clientKeys {
		settings["target.cluster."+key] = Reference(ClientFile, key)
	}
	maps.Copy(settings, m.From.plain())
	return settings
}

const sourcePrefix = "source.cluster."

func (s Source) plain() map[string]string {
	protocol := kafka.Plaintext
	if s.Encrypted() {
		protocol = kafka.SSL
	}
	settings := map[string]string{sourcePrefix + "bootstrap.servers": s.Bootstrap}
	if s.User != "" {
		protocol, settings[sourcePrefix+"sasl.mechanism"] = "SASL_"+protocol, s.SASLMechanism()
	}
	settings[sourcePrefix+"security.protocol"] = protocol
	if s.CACertificate != "" {
		settings[sourcePrefix+"ssl.truststore.type"], settings[sourcePrefix+"ssl.truststore.certificates"] = "PEM", s.CACertificate
	}
	if s.Certificate != "" {
		settings[sourcePrefix+"ssl.keystore.type"] = "PEM"
	}
	return settings
}

func (s Source) secret(secrets map[string]string) map[string]string {
	settings := map[string]string{}
	if s.User != "" {
		settings[sourcePrefix+"sasl.jaas.config"] = listener.LoginSetting(s.SASLMechanism(), s.User, secrets[s.Password])
	}
	if s.Certificate == "" {
		return settings
	}
	for block, others := pem.Decode([]byte(secrets[s.Certificate])); block != nil; block, others = pem.Decode(others) {
		key := "ssl.keystore.key"
		if block.Type == "CERTIFICATE" {
			key = "ssl.keystore.certificate.chain"
		}
		settings[sourcePrefix+key] += string(pem.EncodeToMemory(block))
	}
	return settings
}

// TopicFilter returns a function that reports whether the mirror copies a topic.
func (m Mirror) TopicFilter() func(string) bool {
	return filter(m.Topics, list(cmp.Or(m.Config["topics.exclude"], excludedTopics)))
}

// SkippedByDefault returns a function that reports whether an application's topic matches the mirror's patterns, but
// is not copied, although the user has not excluded it.
func (m Mirror) SkippedByDefault() func(string) bool {
	wanted, copied := filter(m.Topics, list(systemTopics)), m.TopicFilter()
	return func(name string) bool { return m.Config["topics.exclude"] == "" && wanted(name) && !copied(name) }
}

// GroupFilter returns a function that reports whether the mirror translates a group's offsets.
func (m Mirror) GroupFilter() func(string) bool {
	return filter(m.Groups, list(cmp.Or(m.Config["groups.exclude"], excludedGroups)))
}

// GroupSkippedByDefault is like [Mirror.SkippedByDefault] for groups, such as those of the source's sink connectors.
func (m Mirror) GroupSkippedByDefault() func(string) bool {
	wanted, copied := filter(m.Groups, list(systemGroups)), m.GroupFilter()
	return func(name string) bool { return m.Config["groups.exclude"] == "" && wanted(name) && !copied(name) }
}

// SinkFilter returns a function that reports whether a sink connector with the given configuration reads a topic.
func SinkFilter(config map[string]string) func(string) bool {
	if pattern := config["topics.regex"]; pattern != "" {
		return filter([]string{pattern}, nil)
	}
	return func(topic string) bool { return slices.Contains(list(config["topics"]), topic) }
}

// Matcher returns a function that reports whether any of the patterns matches a whole name. Patterns that Go cannot
// compile match nothing.
func Matcher(patterns ...string) func(string) bool {
	re, err := regexp.Compile("^(?:" + strings.Join(patterns, "|") + ")$")
	return func(name string) bool { return err == nil && len(patterns) > 0 && re.MatchString(name) }
}

func filter(include, exclude []string) func(string) bool {
	included, excluded := Matcher(include...), Matcher(exclude...)
	return func(name string) bool { return included(name) && !excluded(name) }
}

var mirrorName = regexp.MustCompile(`^[a-z][a-z0-9-]{0,39}$`)

func (m Mirror) validate(at string, p *problem.List) {
	if !mirrorName.MatchString(m.Name) || m.Name == Group {
		p.Add(at+".name", "invalid name %q; must be 1 to 40 lowercase letters, digits or hyphens, starting with a letter", m.Name)
	}
	m.From.validate(at+".from", p)
	if len(m.Topics) == 0 {
		p.Add(at+".topics", `is required; list regular expressions, such as ".*" for all topics`)
	}
	validatePatterns(at+".topics", m.Topics, p)
	validatePatterns(at+".groups", m.Groups, p)
	validateNotExcluded(at, "topics", m.Topics, m.TopicFilter(), p)
	validateNotExcluded(at, "groups", m.Groups, m.GroupFilter(), p)
	validateTasks(at, m.Tasks, p)
	managed := []string{
		"name", "connector.class", "tasks.max", "topics", "groups", "source.cluster.alias", "source.cluster.bootstrap.servers",
		"replication.policy.class", "offset-syncs.topic.location",
	}
	for _, key := range slices.Sorted(maps.Keys(m.Config)) {
		here := fmt.Sprintf("%s.config[%q]", at, key)
		if slices.Contains(managed, key) || strings.HasPrefix(key, "target.cluster.") || strings.HasPrefix(key, "weir.") {
			p.Add(here, "is managed by weir; remove it")
		} else if key == "topics.exclude" || key == "groups.exclude" {
			validatePatterns(here, list(m.Config[key]), p)
		}
	}
}

// validateNotExcluded rejects a name that would silently not be mirrored.
func validateNotExcluded(at, key string, patterns []string, selected func(string) bool, p *problem.List) {
	for i, pattern := range patterns {
		if name := strings.ReplaceAll(pattern, `\.`, "."); plainName.MatchString(name) && Matcher(patterns...)(name) && !selected(name) {
			p.Add(fmt.Sprintf("%s.%s[%d]", at, key, i), "%s is excluded; to mirror it, override %s.exclude in the mirror's config (docs/mirrors.md)", name, key)
		}
	}
}

func validatePatterns(at string, patterns []string, p *problem.List) {
	for i, pattern := range patterns {
		if _, err := regexp.Compile(pattern); err != nil || pattern == "" || strings.Contains(pattern, ",") {
			p.Add(fmt.Sprintf("%s[%d]", at, i), `must be a regular expression without commas, such as "orders.*", got %q`, pattern)
		}
	}
}

func (s Source) validate(at string, p *problem.List) {
	if len(s.Brokers()) == 0 || slices.ContainsFunc(s.Brokers(), func(b string) bool { return !address.ValidWithPort(b) }) {
		p.Add(at+".bootstrap", "must list brokers as host:port, separated by commas, got %q", s.Bootstrap)
	}
	if _, err := certificate.Parse(s.CACertificate); err != nil && s.CACertificate != "" {
		p.Add(at+".caCertificate", "must be the text of a certificate in PEM format: %v", err)
	}
	switch {
	case s.User != "" && s.Password == "":
		p.Add(at+".password", "is required with user; specify the name of a secret")
	case s.User != "":
		validateSecretName(at+".password", s.Password, p)
	case s.Password != "" || s.Mechanism != "":
		p.Add(at+".user", "is required with password and mechanism")
	}
	if !slices.Contains([]string{"", "PLAIN", "SCRAM-SHA-256", "SCRAM-SHA-512"}, s.Mechanism) {
		p.Add(at+".mechanism", "must be SCRAM-SHA-512, SCRAM-SHA-256 or PLAIN, got %q", s.Mechanism)
	}
	if s.Certificate != "" {
		validateSecretName(at+".certificate", s.Certificate, p)
	}
}
