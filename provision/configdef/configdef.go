// Package configdef knows the settings of brokers, topics and ZooKeeper as the servers
// read them: their names, their types, and which values are equal or refused.
//
// The tables beside it are printed by a release of Kafka. To make one anew, run
// generate/Settings.java with the release's jars on the class path and write what it
// prints to VERSION.tsv:
//
//	java -cp 'libs/*' generate/Settings.java > 3.9.2.tsv
//
// Two are written by hand, as the software has no such table: 0.8.2.1.tsv follows KafkaConfig
// and LogConfig of that release, and zookeeper.tsv QuorumPeerConfig of ZooKeeper 3.8.4, with the
// system properties that a server reads. It is used for 3.4.6 too, which knows fewer.
package configdef

import (
	"embed"
	"errors"
	"fmt"
	"maps"
	"math"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"sync"

	"weir/provision/problem"
)

//go:embed *.tsv
var tables embed.FS

// Scope is the kind of thing that a setting belongs to.
type Scope string

// The scopes of settings.
const (
	Broker    Scope = "broker"
	Topic     Scope = "topic"
	ZooKeeper Scope = "zookeeper"
)

// Ensemble are the settings of ZooKeeper.
var Ensemble = Of("zookeeper")

// Release is the settings of one release of Kafka. The zero value knows none:
// values are then equal where their text is, and nothing is refused.
type Release struct {
	settings map[Scope]map[string]definition
}

// definition is one setting.
type definition struct {
	kind string
	// accepted is a range, "[0,...,100]", a list, "[delete, compact]", or the word
	// version; empty where Kafka accepts every value of the type. A boolean with a list is
	// read in just that spelling.
	accepted string
	// byDefault is the value where nobody sets one; empty where there is none.
	defaultValue string
}

var releases sync.Map // version to Release; a table is read once

// Of returns the settings of a version of Kafka, "3.9.2". Of a version without a
// table none are known.
func Of(version string) Release {
	if r, ok := releases.Load(version); ok {
		return r.(Release)
	}
	table, err := tables.ReadFile(version + ".tsv")
	if err != nil {
		return Release{}
	}
	r := Release{settings: map[Scope]map[string]definition{Broker: {}, Topic: {}, ZooKeeper: {}}}
	for line := range strings.Lines(string(table)) {
		f := strings.Split(strings.TrimRight(line, "\n"), "\t")
		r.settings[Scope(f[0])][f[1]] = definition{kind: f[2], accepted: f[3], defaultValue: strings.Join(f[4:], "")}
	}
	releases.Store(version, r)
	return r
}

// Names are all settings of a scope, sorted.
func (r Release) Names(scope Scope) []string {
	var names []string
	for name := range r.settings[scope] {
		names = append(names, name)
	}
	slices.Sort(names)
	return names
}

// Knows says whether Kafka itself has a setting; plugins have others.
func (r Release) Knows(scope Scope, name string) bool {
	_, known := r.find(scope, name)
	return known
}

// Defaults returns the values that the settings of a scope have where nobody sets them, but
// for those that have none.
func (r Release) Defaults(scope Scope) map[string]string {
	all := map[string]string{}
	for name, d := range r.settings[scope] {
		if d.defaultValue != "" {
			all[name] = d.defaultValue
		}
	}
	return all
}

// find is a setting's definition: one of a single listener is as that of all.
func (r Release) find(scope Scope, name string) (d definition, known bool) {
	if _, ofListener, ok := strings.Cut(strings.TrimPrefix(name, "listener.name."), "."); ok && scope == Broker && strings.HasPrefix(name, "listener.name.") {
		name = mechanismPrefix.ReplaceAllString(ofListener, "")
	}
	d, known = r.settings[scope][name]
	return d, known
}

// ofMechanism begins the settings of a listener that are for one mechanism of SASL.
var mechanismPrefix = regexp.MustCompile(`^(plain|scram-sha-256|scram-sha-512|gssapi|oauthbearer)\.`)

// Secret reports whether Kafka shows nobody the value of a setting.
func (r Release) Secret(scope Scope, name string) bool {
	d, _ := r.find(scope, name)
	return d.kind == "password"
}

// Textual says that Kafka reads a setting of its own as text: "3.0" and "3" differ.
func (r Release) Textual(scope Scope, name string) bool {
	d, known := r.find(scope, name)
	_, numeric := d.number()
	return known && !numeric && d.kind != "boolean"
}

// Near says which setting was meant by a name that is misspelt: "; did you mean
// retention.ms?", or nothing. A topic has some of a broker's, without "log." in front, and
// times in milliseconds only.
func (r Release) Near(scope Scope, name string) string {
	if scope == Topic {
		ofTopic := strings.TrimPrefix(name, "log.")
		if r.Knows(Topic, ofTopic) {
			return "; did you mean " + ofTopic + "?"
		}
		for _, unit := range []string{".hours", ".minutes"} {
			if what, is := strings.CutSuffix(ofTopic, unit); is && r.Knows(Topic, what+".ms") {
				return "; a topic has " + what + ".ms, in milliseconds"
			}
		}
	}
	if short := strings.TrimPrefix(name, "zookeeper."); scope == ZooKeeper && short != name && r.Knows(scope, short) {
		return "; did you mean " + short + "?" // which the server gives this prefix itself
	}
	near := problem.Nearest(name, r.Names(scope))
	if near == "" || near == name {
		return ""
	}
	return "; did you mean " + near + "?"
}

// versionPattern is the form of a metadata version, "3.0" or "3.0-IV1" (MetadataVersion).
var versionPattern = regexp.MustCompile(`^\d+\.\d+(\.\d+)*(-IV\d+)?$`)

// bits are the sizes of Kafka's whole numbers.
var bits = map[string]int{"short": 16, "int": 32, "long": 64}

// number says whether the setting is a number, and of how many bits where it is whole.
func (d definition) number() (size int, ok bool) {
	size, ok = bits[d.kind]
	return size, ok || d.kind == "double"
}

// Equal says that Kafka reads two values of a setting as the same: 0.50 and 0.5,
// TRUE and true, "compact, delete" and "compact,delete".
func (r Release) Equal(scope Scope, name, a, b string) bool {
	d, _ := r.find(scope, name)
	x, errX := d.parse(a)
	y, errY := d.parse(b)
	return a == b || errX == nil && errY == nil && x == y
}

// Check returns what Kafka itself would refuse a value with; nil where it takes
// the value, or does not know the setting.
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

// Validate adds a problem for each setting that Kafka refuses; at is their path. A
// broker takes settings that it does not know, as plugins have their own; a topic
// does not.
func (r Release) Validate(scope Scope, at string, settings map[string]string, problems *problem.List) {
	for _, name := range slices.Sorted(maps.Keys(settings)) {
		path := fmt.Sprintf("%s[%q]", at, name)
		if slices.ContainsFunc(*problems, func(p problem.Problem) bool { return p.Path == path }) {
			continue // whoever is to write it elsewhere needs no word on its value
		}
		if scope == Topic && len(r.settings) > 0 && !r.Knows(scope, name) {
			problems.Add(path, "is not a setting of a topic%s", r.Near(scope, name))
		} else if err := r.Check(scope, name, settings[name]); err != nil {
			problems.Add(path, "is %q, which %s refuses; %v", settings[name], scope.reader(), err)
		}
	}
}

func (s Scope) reader() string {
	if s == ZooKeeper {
		return "ZooKeeper"
	}
	return "Kafka"
}

// parse returns a value in one spelling (ConfigDef.parseType).
func (d definition) parse(value string) (string, error) {
	value = strings.TrimFunc(value, func(r rune) bool { return r <= ' ' }) // as Java's trim
	size, numeric := d.number()
	switch {
	case d.kind == "boolean":
		lower := strings.ToLower(value)
		if lower != "true" && lower != "false" || d.accepted != "" && value != lower {
			return "", errors.New("write true or false")
		}
		return lower, nil
	case size > 0:
		n, err := strconv.ParseInt(value, 10, size)
		if errors.Is(err, strconv.ErrRange) {
			return "", fmt.Errorf("write a whole number from %d to %d", -1<<(size-1), math.MaxInt64>>(64-size))
		}
		if err != nil {
			return "", errors.New("write a whole number")
		}
		return strconv.FormatInt(n, 10), nil
	case numeric:
		f, err := strconv.ParseFloat(value, 64)
		if err != nil {
			return "", errors.New("write a number")
		}
		return strconv.FormatFloat(f, 'g', -1, 64), nil
	case d.kind == "list":
		return strings.Join(items(value), ","), nil
	}
	return value, nil
}

// items are a list's values; blanks around commas do not count, nor does a value that was there
// before: Kafka 4 leaves it out (KIP-1161).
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

// accepts compares a value in parse's spelling with the range or the list that
// the setting has.
func (d definition) accepts(value string) error {
	choice := strings.TrimSuffix(strings.TrimPrefix(d.accepted, "["), "]")
	switch {
	case choice == "" || choice == "version" && versionPattern.MatchString(value):
		return nil
	case choice == "version":
		return errors.New(`write a version of Kafka, in quotes: "3.0"`)
	}
	if _, numeric := d.number(); numeric {
		low, high, _ := strings.Cut(choice, ",...")
		return within(value, low, strings.TrimPrefix(high, ","))
	}
	for _, v := range d.each(value) {
		if !slices.Contains(items(choice), v) {
			return fmt.Errorf("write one of %s", choice)
		}
	}
	return nil
}

// each are the parts of a value that must all be accepted.
func (d definition) each(value string) []string {
	if d.kind == "list" {
		return items(value)
	}
	return []string{value}
}

// within says where a number is beyond its bounds; either may be empty.
func within(value, low, high string) error {
	n, _ := strconv.ParseFloat(value, 64) // parse wrote it
	if lower, err := strconv.ParseFloat(low, 64); err == nil && n < lower {
		return fmt.Errorf("write %s or more", low)
	}
	if upper, err := strconv.ParseFloat(high, 64); err == nil && n > upper {
		return fmt.Errorf("write %s or less", high)
	}
	return nil
}
