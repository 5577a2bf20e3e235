// Package configdef describes broker, topic and ZooKeeper settings as the servers interpret them: their names
// and types, and which values are equivalent or invalid. It also holds the feature levels that each Kafka
// release supports, and classifies every broker and topic setting by its risk.
//
// There is one embedded table for each series, such as 4.4.tsv, which provision/kafka/generate writes from the
// classes of the newest built-in release. The other patch releases share it. Their feature levels are the same, but a
// security fix can add a setting, as 4.3.2 did, so their brokers validate names that are not in the table.
//
// Two tables are maintained manually, because the software has no such definitions. 0.8.2.1.tsv follows
// KafkaConfig and LogConfig in that release. zookeeper.tsv follows QuorumPeerConfig in ZooKeeper 3.8.4, plus
// the system properties that a server reads; it is also used for 3.4.6, which supports a subset.
//
// This package is not part of weir's public API.
package configdef

import (
	"embed"
	"errors"
	"fmt"
	"maps"
	"math"
	"path"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"sync"

	"weir/provision/problem"
)

//go:embed *.tsv
var tables embed.FS

// Scope is the kind of resource that a setting applies to.
type Scope string

// The supported scopes.
const (
	Broker    Scope = "broker"
	Topic     Scope = "topic"
	ZooKeeper Scope = "zookeeper"
)

// Ensemble holds the ZooKeeper setting definitions.
var Ensemble = Of("zookeeper")

// Release holds the setting definitions of one Kafka release. The zero value has none, so it compares values as
// strings and accepts everything.
type Release struct {
	settings map[Scope]map[string]definition
	features map[string]Feature
	// borrowed is true if the table was generated from another patch release.
	borrowed bool
	// version is nil for ZooKeeper.
	version []int
}

// Feature holds the levels of a feature such as metadata.version (KIP-584).
type Feature struct {
	// Min and Max bound the levels that the release supports.
	Min, Max int16
	// Default is the level of a new cluster. A higher level is a preview, or otherwise opt-in.
	Default int16
}

// Features returns the release's features by name.
func (r Release) Features() map[string]Feature { return maps.Clone(r.features) }

// definition describes one setting.
type definition struct {
	kind string
	// accepted is a range such as "[0,...,100]", a list such as "[delete, compact]", or the word version. It is
	// empty if Kafka accepts any value of the type. A boolean with a list is case-sensitive.
	accepted string
	// defaultValue is the setting's default, or "" if it has no default.
	defaultValue string
}

var releases sync.Map // caches each parsed Release by version

// Of returns the definitions of a Kafka version such as "3.9.2". It returns the zero Release for a version whose
// series has no table.
func Of(version string) Release {
	if r, ok := releases.Load(version); ok {
		return r.(Release)
	}
	table, err := tables.ReadFile(version + ".tsv")
	if err != nil {
		table, err = tables.ReadFile(strings.TrimSuffix(version, path.Ext(version)) + ".tsv")
	}
	if err != nil {
		return Release{}
	}
	r := parseTable(version, string(table))
	releases.Store(version, r)
	return r
}

// parseTable parses rows of the form "release VERSION", "feature NAME MIN MAX DEFAULT" and
// "SCOPE NAME TYPE ACCEPTED DEFAULT".
func parseTable(version, table string) Release {
	r := Release{settings: map[Scope]map[string]definition{Broker: {}, Topic: {}, ZooKeeper: {}}, features: map[string]Feature{}}
	r.version = versionNumbers(version)
	level := func(text string) int16 {
		n, _ := strconv.ParseInt(text, 10, 16) // the table is generated
		return int16(n)
	}
	for line := range strings.Lines(table) {
		f := strings.Split(strings.TrimRight(line, "\n"), "\t")
		switch f[0] {
		case "release":
			r.borrowed = f[1] != version
		case "feature":
			r.features[f[1]] = Feature{Min: level(f[2]), Max: level(f[3]), Default: level(f[4])}
		default:
			r.settings[Scope(f[0])][f[1]] = definition{kind: f[2], accepted: f[3], defaultValue: strings.Join(f[4:], "")}
		}
	}
	return r
}

// Names returns the sorted names of all settings in a scope.
func (r Release) Names(scope Scope) []string {
	var names []string
	for name := range r.settings[scope] {
		names = append(names, name)
	}
	slices.Sort(names)
	return names
}

// Defines reports whether Kafka itself defines a setting. Plugins may define others.
func (r Release) Defines(scope Scope, name string) bool {
	_, known := r.find(scope, name)
	return known
}

// Defaults returns the default values in a scope, omitting settings without a default.
func (r Release) Defaults(scope Scope) map[string]string {
	all := map[string]string{}
	for name, d := range r.settings[scope] {
		if d.defaultValue != "" {
			all[name] = d.defaultValue
		}
	}
	return all
}

// find returns a setting's definition. A per-listener setting uses the definition of its unprefixed form.
func (r Release) find(scope Scope, name string) (d definition, known bool) {
	if scope == Broker {
		name = withoutListener(name)
	}
	d, known = r.settings[scope][name]
	return d, known
}

func withoutListener(name string) string {
	if _, ofListener, ok := strings.Cut(strings.TrimPrefix(name, "listener.name."), "."); ok && strings.HasPrefix(name, "listener.name.") {
		return mechanismPrefix.ReplaceAllString(ofListener, "")
	}
	return name
}

// mechanismPrefix matches the SASL mechanism prefix of a per-listener setting.
var mechanismPrefix = regexp.MustCompile(`^(plain|scram-sha-256|scram-sha-512|gssapi|oauthbearer)\.`)

// Secret reports whether Kafka treats a setting's value as a password and hides it.
func (r Release) Secret(scope Scope, name string) bool {
	d, _ := r.find(scope, name)
	return d.kind == "password"
}

// Textual reports whether Kafka defines the setting and reads it as a string, so that "3.0" and "3" differ.
func (r Release) Textual(scope Scope, name string) bool {
	d, known := r.find(scope, name)
	_, numeric := d.number()
	return known && !numeric && d.kind != "boolean"
}

// Suggestion returns a suggestion for a misspelled name, such as "; did you mean retention.ms?", or "" if there is no
// close match. For topics, it also recognizes broker settings, whose topic equivalents have no "log." prefix
// and use only milliseconds.
func (r Release) Suggestion(scope Scope, name string) string {
	if scope == Topic {
		ofTopic := strings.TrimPrefix(name, "log.")
		if r.Defines(Topic, ofTopic) {
			return "; did you mean " + ofTopic + "?"
		}
		for _, unit := range []string{".hours", ".minutes"} {
			if what, is := strings.CutSuffix(ofTopic, unit); is && r.Defines(Topic, what+".ms") {
				return "; the topic-level equivalent is " + what + ".ms, in milliseconds"
			}
		}
	}
	if short := strings.TrimPrefix(name, "zookeeper."); scope == ZooKeeper && short != name && r.Defines(scope, short) {
		return "; did you mean " + short + "?" // the server adds this prefix itself
	}
	near := problem.Nearest(name, r.Names(scope))
	if near == "" || near == name || r.Obsolete(scope, name) {
		return ""
	}
	return "; did you mean " + near + "?"
}

// versionPattern matches a metadata version such as "3.0" or "3.0-IV1" (MetadataVersion).
var versionPattern = regexp.MustCompile(`^\d+\.\d+(\.\d+)*(-IV\d+)?$`)

// bits holds the bit size of each Kafka integer type.
var bits = map[string]int{"short": 16, "int": 32, "long": 64}

// number reports whether the setting is numeric and, for an integer, returns its bit size.
func (d definition) number() (size int, ok bool) {
	size, ok = bits[d.kind]
	return size, ok || d.kind == "double"
}

// Equal reports whether Kafka treats two values of a setting as the same, such as 0.50 and 0.5, TRUE and true,
// or "compact, delete" and "compact,delete".
func (r Release) Equal(scope Scope, name, a, b string) bool {
	d, _ := r.find(scope, name)
	x, errX := d.parse(a)
	y, errY := d.parse(b)
	return a == b || errX == nil && errY == nil && x == y
}

// Check returns an error if Kafka would reject the value. It returns nil for unknown settings.
func (r Release) Check(scope Scope, name, value string) error {
	d, known := r.find(scope, name)
	if !known {
		return nil
	}
	canonical, err := d.parse(value)
	if err != nil {
		return err
	}
	return d.accepts(canonical)
}

// Validate adds a problem under the path at for each setting that Kafka would reject. Unknown settings are
// allowed for brokers, because plugins may define them, but not for topics.
func (r Release) Validate(scope Scope, at string, settings map[string]string, problems *problem.List) {
	for _, name := range slices.Sorted(maps.Keys(settings)) {
		path := fmt.Sprintf("%s[%q]", at, name)
		if slices.ContainsFunc(*problems, func(p problem.Problem) bool { return p.Path == path }) {
			continue // this key was already reported, so its value is irrelevant
		}
		if scope == Topic && r.Obsolete(scope, name) {
			problems.Add(path, "not a setting of this version; delete it")
		} else if scope == Topic && r.rejectsName(scope, name) {
			problems.Add(path, "unknown topic setting%s", r.Suggestion(scope, name))
		} else if err := r.Check(scope, name, settings[name]); err != nil {
			problems.Add(path, "%q is not a valid value for this %s setting: %v", settings[name], scope.reader(), err)
		}
	}
}

// rejectsName reports whether the release is known not to have a setting. With a borrowed table, that is true only for a
// likely misspelling.
func (r Release) rejectsName(scope Scope, name string) bool {
	return len(r.settings) > 0 && !r.Defines(scope, name) && (!r.borrowed || r.Suggestion(scope, name) != "")
}

func (s Scope) reader() string {
	if s == ZooKeeper {
		return "ZooKeeper"
	}
	return "Kafka"
}

// parse returns the canonical form of a value (ConfigDef.parseType).
func (d definition) parse(value string) (string, error) {
	value = strings.TrimFunc(value, func(r rune) bool { return r <= ' ' }) // matches Java's String.trim
	size, numeric := d.number()
	switch {
	case d.kind == "boolean":
		lower := strings.ToLower(value)
		if lower != "true" && lower != "false" || d.accepted != "" && value != lower {
			return "", errors.New("must be true or false")
		}
		return lower, nil
	case size > 0:
		n, err := strconv.ParseInt(value, 10, size)
		if size == 64 && value == strconv.FormatFloat(math.MaxInt64, 'f', -1, 64) { // Pulumi passes numbers as float64
			return "", fmt.Errorf(`was rounded as a floating-point number; quote it: "%d"`, math.MaxInt64)
		}
		if errors.Is(err, strconv.ErrRange) {
			return "", fmt.Errorf("must be an integer between %d and %d", -1<<(size-1), math.MaxInt64>>(64-size))
		}
		if err != nil {
			return "", errors.New("must be an integer")
		}
		return strconv.FormatInt(n, 10), nil
	case numeric:
		f, err := strconv.ParseFloat(value, 64)
		if err != nil {
			return "", errors.New("must be a number")
		}
		return strconv.FormatFloat(f, 'g', -1, 64), nil
	case d.kind == "list":
		return strings.Join(items(value), ","), nil
	}
	return value, nil
}

// items splits a list value. It trims whitespace around commas and, like Kafka 4, drops duplicates (KIP-1161).
func items(value string) (all []string) {
	if value == "" {
		return nil
	}
	for item := range strings.SplitSeq(value, ",") {
		if item = strings.TrimSpace(item); !slices.Contains(all, item) {
			all = append(all, item)
		}
	}
	return all
}

// accepts checks a canonical value against the setting's allowed range or list.
func (d definition) accepts(value string) error {
	choice := strings.TrimSuffix(strings.TrimPrefix(d.accepted, "["), "]")
	switch {
	case choice == "" || choice == "version" && versionPattern.MatchString(value):
		return nil
	case choice == "version":
		return errors.New(`must be a quoted Kafka version, such as "3.0"`)
	}
	if _, numeric := d.number(); numeric {
		low, high, _ := strings.Cut(choice, ",...")
		return within(value, low, strings.TrimPrefix(high, ","))
	}
	for _, v := range d.each(value) {
		if !slices.Contains(items(choice), v) {
			return fmt.Errorf("must be one of %s", choice)
		}
	}
	return nil
}

// each returns the parts of a value that must be checked individually.
func (d definition) each(value string) []string {
	if d.kind == "list" {
		return items(value)
	}
	return []string{value}
}

// within returns an error if a number is out of bounds. Either bound may be empty.
func within(value, low, high string) error {
	n, _ := strconv.ParseFloat(value, 64) // value was produced by parse, so it is valid
	if lower, err := strconv.ParseFloat(low, 64); err == nil && n < lower {
		return fmt.Errorf("must be at least %s", low)
	}
	if upper, err := strconv.ParseFloat(high, 64); err == nil && n > upper {
		return fmt.Errorf("must be at most %s", high)
	}
	return nil
}
