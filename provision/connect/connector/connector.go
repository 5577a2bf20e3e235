// Package connector turns declared connectors and mirrors into Connect configurations, ACLs and files. Apart from
// reading and copying those files, it has no side effects.
//
// This package is not part of weir's public API.
package connector

import (
	"cmp"
	"fmt"
	"maps"
	"regexp"
	"slices"
	"strconv"
	"strings"

	"weir/provision/connect/rest"
	"weir/provision/machine/properties"
	"weir/provision/problem"
)

// The workers' group and internal topics. The prefix keeps them apart from a manually installed Connect cluster.
const (
	Group        = "weir-connect"
	ConfigsTopic = Group + "-configs"
	OffsetsTopic = Group + "-offsets"
	StatusTopic  = Group + "-status"
)

// StackSet is the name of the stack file's set of connectors.
const StackSet = "stack"

// Undeclared is the expected state, in a drift report, of a connector that no set owns.
const Undeclared = "no such connector (undeclared)"

// Connector is a declared connector.
type Connector struct {
	Name  string `json:"name"`
	Class string `json:"class"`
	// Tasks is the maximum number of tasks. It defaults to 1.
	Tasks  int               `json:"tasks,omitempty"`
	Config map[string]string `json:"config,omitempty"`
	// Secrets maps settings to the names of the secrets that hold their values.
	Secrets map[string]string `json:"secrets,omitempty"`
	// Read and Write list topics that the connector needs and that its settings do not reveal. A trailing * makes a
	// name a prefix.
	Read  []string `json:"read,omitempty"`
	Write []string `json:"write,omitempty"`
}

// Set is a group of connectors and mirrors that are validated and changed together.
type Set struct {
	Connectors []Connector `json:"connectors,omitempty"`
	Mirrors    []Mirror    `json:"mirrors,omitempty"`
	// DeclaredTopics lists the topics whose settings and partitions no mirror may change.
	DeclaredTopics []string `json:"declaredTopics,omitempty"`
}

// Definition is the configuration of one connector.
type Definition struct {
	Name string
	// Plain holds the settings that are not secret, and Secret holds the others.
	Plain, Secret map[string]string
}

// Definitions returns the connectors of a valid set, including two for each mirror. secrets holds the secrets'
// values by name, and clientKeys lists the settings in the workers' [ClientFile].
func (s Set) Definitions(secrets map[string]string, clientKeys []string) (all []Definition) {
	for _, c := range s.Connectors {
		d := Definition{Name: c.Name, Secret: map[string]string{}}
		d.Plain = map[string]string{"name": c.Name, rest.ClassKey: c.Class, "tasks.max": strconv.Itoa(cmp.Or(c.Tasks, 1))}
		maps.Copy(d.Plain, c.defaults())
		maps.Copy(d.Plain, c.Config)
		for key, name := range c.Secrets {
			d.Secret[key] = secrets[name]
		}
		all = append(all, d)
	}
	for _, m := range s.Mirrors {
		all = append(all, m.definitions(secrets, clientKeys, s.DeclaredTopics)...)
	}
	return all
}

// deadLetterKey is the setting that names a sink's dead letter topic.
const deadLetterKey = "errors.deadletterqueue.topic.name"

// defaults lets Connect create the connector's topics with the brokers' defaults, because the brokers may not create
// topics on demand.
func (c Connector) defaults() map[string]string {
	switch {
	case !IsSink(c.Config):
		return map[string]string{"topic.creation.default.replication.factor": "-1", "topic.creation.default.partitions": "-1"}
	case c.Config[deadLetterKey] != "":
		return map[string]string{"errors.deadletterqueue.topic.replication.factor": "-1"}
	}
	return nil
}

// IsSink reports whether a configuration subscribes to topics, which every sink connector must do.
func IsSink(config map[string]string) bool { return config["topics"]+config["topics.regex"] != "" }

// Names returns the names of the set's connectors, including the mirrors' connectors.
func (s Set) Names() (names []string) {
	for _, d := range s.Definitions(nil, nil) {
		names = append(names, d.Name)
	}
	return names
}

// SecretNames returns the sorted names of the secrets that the set refers to.
func (s Set) SecretNames() (names []string) {
	for _, c := range s.Connectors {
		names = slices.AppendSeq(names, maps.Values(c.Secrets))
	}
	for _, m := range s.Mirrors {
		names = append(names, m.From.Password, m.From.Certificate)
	}
	slices.Sort(names)
	return slices.DeleteFunc(slices.Compact(names), func(name string) bool { return name == "" })
}

// Inline returns the complete configuration with the secrets' values, for a validation request.
func (d Definition) Inline() map[string]string {
	config := maps.Clone(d.Plain)
	maps.Copy(config, d.Secret)
	return config
}

// Config returns the configuration to store in Connect, which refers to file for the secret settings.
func (d Definition) Config(file string) map[string]string {
	config := maps.Clone(d.Plain)
	for key := range d.Secret {
		config[key] = Reference(file, key)
	}
	return config
}

// Reference returns the placeholder that a worker replaces with a value from a properties file.
func Reference(file, key string) string { return "${file:" + file + ":" + key + "}" }

// Properties renders settings as a properties file, sorted by key.
func Properties(settings map[string]string) string {
	section := properties.Section{Title: "Managed by weir; manual changes are reverted."}
	for _, key := range slices.Sorted(maps.Keys(settings)) {
		section.Settings = append(section.Settings, properties.Setting{Key: key, Value: settings[key]})
	}
	return properties.File{section}.String()
}

// maxTasks limits the tasks of one connector. Each task is a thread with its own Kafka client.
const maxTasks = 1000

var (
	namePattern   = regexp.MustCompile(`^[A-Za-z0-9][\w.-]{0,99}$`)
	classPattern  = regexp.MustCompile(`^[\w$]+(\.[\w$]+)*$`)
	secretPattern = regexp.MustCompile(`^[A-Za-z][\w-]{0,63}$`)
	plainName     = regexp.MustCompile(`^[\w.-]+$`)
	topicPattern  = regexp.MustCompile(`^([\w.-]{1,249}\*?|\*)$`)
)

// Validate returns the problems that can be found without a worker.
func (s Set) Validate() (p problem.List) {
	for i, c := range s.Connectors {
		at := fmt.Sprintf("connectors[%d]", i)
		if slices.ContainsFunc(s.Connectors[:i], func(other Connector) bool { return other.Name == c.Name }) {
			p.Add(at+".name", "duplicate connector %s", c.Name)
		}
		c.validate(at, &p)
		validateVariables(at, Set{Connectors: []Connector{c}}, &p)
	}
	for i, m := range s.Mirrors {
		at := fmt.Sprintf("mirrors[%d]", i)
		if slices.ContainsFunc(s.Mirrors[:i], func(other Mirror) bool { return other.Name == m.Name }) {
			p.Add(at+".name", "duplicate mirror %s", m.Name)
		}
		m.validate(at, &p)
		validateVariables(at, Set{Mirrors: []Mirror{m}}, &p)
	}
	s.validateConflicts(&p)
	return p
}

func (c Connector) validate(at string, p *problem.List) {
	if !namePattern.MatchString(c.Name) {
		p.Add(at+".name", "invalid name %q; must be 1 to 100 letters, digits, periods, underscores or hyphens", c.Name)
	} else if strings.HasPrefix(c.Name, mirrorPrefix) {
		p.Add(at+".name", "the prefix %s is reserved for the connectors of mirrors; choose another name", mirrorPrefix)
	}
	if !classPattern.MatchString(c.Class) {
		p.Add(at+".class", "must be the name of a Java class, got %q", c.Class)
	}
	validateTasks(at, c.Tasks, p)
	for _, own := range [][2]string{{"name", "name"}, {rest.ClassKey, "class"}, {"tasks.max", "tasks"}} {
		key, field := own[0], own[1]
		if _, set := c.Config[key]; set || c.Secrets[key] != "" {
			p.Add(fmt.Sprintf("%s.config[%q]", at, key), "is managed by weir; use the connector's key %s instead", field)
		}
	}
	for _, key := range slices.Sorted(maps.Keys(c.Secrets)) {
		here := fmt.Sprintf("%s.secrets[%q]", at, key)
		if _, both := c.Config[key]; both {
			p.Add(here, "is also set in config; remove it there")
		} else if !plainName.MatchString(key) {
			p.Add(here, "invalid setting name; must contain only letters, digits and . _ -")
		}
		validateSecretName(here, c.Secrets[key], p)
	}
	validateTopics(at+".read", c.Read, p)
	validateTopics(at+".write", c.Write, p)
}

func validateTasks(at string, tasks int, p *problem.List) {
	if tasks < 0 || tasks > maxTasks {
		p.Add(at+".tasks", "must be between 1 and %d, got %d", maxTasks, tasks)
	}
}

// validateSecretName does not quote the name, which may be a value that was pasted by mistake.
func validateSecretName(at, name string, p *problem.List) {
	if !secretPattern.MatchString(name) {
		p.Add(at, "must be the name of a secret, not its value: up to 64 letters, digits, underscores or hyphens, starting with a letter")
	}
}

func validateTopics(at string, topics []string, p *problem.List) {
	for i, topic := range topics {
		if !topicPattern.MatchString(topic) {
			p.Add(fmt.Sprintf("%s[%d]", at, i), "must be a topic name, or a prefix followed by *, got %q", topic)
		}
	}
}
