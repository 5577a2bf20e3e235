package kafka

import (
	"errors"
	"fmt"
	"maps"
	"regexp"
	"slices"
	"strconv"
	"strings"

	"weir/provision/broker"
	"weir/provision/configdef"
	"weir/provision/machine"
	"weir/provision/problem"
	"weir/provision/properties"
)

// Compacts says that a topic with this cleanup.policy keeps the last record of each key, and refuses
// records without one.
func Compacts(policy string) bool {
	return slices.Contains(strings.Split(strings.ReplaceAll(policy, " ", ""), ","), "compact")
}

// ErrNoTopic says that the cluster has no topic of that name.
var ErrNoTopic = errors.New("there is no such topic")

// Topic is a topic as it should be, or as it is.
type Topic struct {
	Name       string `json:"name"`
	Partitions int32  `json:"partitions"`
	// ReplicationFactor is the smallest of its partitions'.
	ReplicationFactor int16 `json:"replicationFactor"`
	// Config are the settings made for this topic; defaults are not among them.
	Config map[string]string `json:"config,omitempty"`
}

// TopicChange has the changes that make a topic as declared.
type TopicChange struct {
	// Partitions is the number to raise to; 0 leaves it.
	Partitions int32
	// Set are settings to make, Unset those to give back to the default.
	Set   map[string]string
	Unset []string
	// Refused are differences that cannot be removed without moving or losing
	// messages: a person must decide.
	Refused []string
}

// Empty says that nothing is to be done and nothing was refused.
func (c TopicChange) Empty() bool {
	return c.Partitions == 0 && len(c.Set)+len(c.Unset)+len(c.Refused) == 0
}

// Compare says how to make a topic what it should be.
func Compare(want, actual Topic) TopicChange {
	var c TopicChange
	actual.Config = AsWritten(want.Config, actual.Config)
	switch {
	case want.Partitions > actual.Partitions:
		c.Partitions = want.Partitions
	case want.Partitions < actual.Partitions:
		c.Refused = append(c.Refused, fmt.Sprintf(
			"topic %s has %d partitions, declared are %d: Kafka cannot take partitions away; declare %d, or delete the topic with its data and create it anew",
			want.Name, actual.Partitions, want.Partitions, actual.Partitions))
	}
	if want.ReplicationFactor != actual.ReplicationFactor {
		c.Refused = append(c.Refused, fmt.Sprintf(
			"topic %s has replication factor %d, declared is %d: changing it moves data between brokers and is not done here; declare %d, or move its replicas: ops topic reassign %s --replication-factor %d",
			want.Name, actual.ReplicationFactor, want.ReplicationFactor, actual.ReplicationFactor, want.Name, want.ReplicationFactor))
	}
	for k, v := range want.Config {
		if now, ok := actual.Config[k]; !ok || now != v {
			if c.Set == nil {
				c.Set = map[string]string{}
			}
			c.Set[k] = v
		}
	}
	for _, k := range slices.Sorted(maps.Keys(actual.Config)) {
		if _, ok := want.Config[k]; !ok && !slices.Contains(broker.TopicThrottles, k) {
			c.Unset = append(c.Unset, k)
		}
	}
	return c
}

// KeysMove tells, before partitions are added, what becomes of keys: a key's partition is its hash modulo
// their number, and existing records stay where they are.
const KeysMove = "with more partitions, keys map to other partitions: new records of a key are no longer in order with its earlier ones, and a compacted topic keeps both"

// Parts describes each operation, in the order in which Change applies them. Settings that have a value in previous
// are shown with it.
func (c TopicChange) Parts(previous map[string]string) []string {
	was := func(key string) string {
		if value, ok := previous[key]; ok {
			return ", was " + value
		}
		return ""
	}
	var parts []string
	for _, k := range slices.Sorted(maps.Keys(c.Set)) {
		parts = append(parts, "set "+k+"="+c.Set[k]+was(k))
	}
	for _, k := range c.Unset {
		parts = append(parts, "unset "+k+was(k))
	}
	if c.Partitions > 0 {
		parts = append(parts, fmt.Sprintf("raise to %d partitions", c.Partitions))
	}
	return parts
}

// String tells the change in one line, for a person.
func (c TopicChange) String() string { return strings.Join(append(c.Parts(nil), c.Refused...), "; ") }

// settings have the types of topic settings: these are the same in all versions that have
// them.
var settings = configdef.Of(DefaultVersion)

// AsWritten returns a topic's settings as Kafka tells them, with those that mean
// what a person wrote in that person's spelling: Kafka tells 0.50 as 0.5.
func AsWritten(want, actual map[string]string) map[string]string {
	actual = maps.Clone(actual)
	for name, reported := range actual {
		if written, ok := want[name]; ok && settings.Equal(configdef.Topic, name, written, reported) {
			actual[name] = written
		}
	}
	return actual
}

// Drift lists how a topic differs from what it was last made. Throttles are left
// out: they belong to a move of replicas that is under way.
func Drift(applied, actual Topic) []machine.Difference {
	var all []machine.Difference
	actual.Config = AsWritten(applied.Config, actual.Config)
	add := func(target, found, expected string) {
		all = append(all, machine.Difference{Kind: "topic", Target: target, Found: machine.Printable(found), Expected: expected})
	}
	if actual.Partitions != applied.Partitions {
		add(applied.Name, fmt.Sprintf("%d partitions", actual.Partitions), fmt.Sprint(applied.Partitions))
	}
	if actual.ReplicationFactor != applied.ReplicationFactor {
		add(applied.Name, fmt.Sprintf("%d replicas", actual.ReplicationFactor), fmt.Sprint(applied.ReplicationFactor))
	}
	keys := slices.Collect(maps.Keys(applied.Config))
	for k := range actual.Config {
		if _, declared := applied.Config[k]; !declared && !slices.Contains(broker.TopicThrottles, k) {
			keys = append(keys, k)
		}
	}
	slices.Sort(keys)
	for _, k := range keys {
		found, set := actual.Config[k]
		expected, declared := applied.Config[k]
		switch {
		case set == declared && found == expected:
		case !set:
			add(applied.Name, k+" is not set", k+"="+expected)
		case !declared:
			add(applied.Name, k+"="+found, k+" at its default")
		default:
			add(applied.Name, k+"="+found, k+"="+expected)
		}
	}
	return all
}

// topicPattern is Kafka's own rule (org.apache.kafka.common.internals.Topic).
var topicPattern = regexp.MustCompile(`^[A-Za-z0-9._-]{1,249}$`)

// ValidateTopic returns everything that is wrong with a topic for a cluster of
// that many brokers, of a version.
func ValidateTopic(t Topic, brokers int, version string) problem.List {
	var p problem.List
	switch {
	case !topicPattern.MatchString(t.Name) || t.Name == "." || t.Name == "..":
		p.Add("name", "%q is not a topic's name; write up to 249 letters, digits and . _ -", t.Name)
	case strings.HasPrefix(t.Name, "__"):
		p.Add("name", "%s is among Kafka's own topics; write a name that does not begin with __", t.Name)
	}
	if t.Partitions < 1 {
		p.Add("partitions", "%d is too few; write 1 or more", t.Partitions)
	}
	if t.ReplicationFactor < 1 || int(t.ReplicationFactor) > brokers {
		p.Add("replicationFactor", "%d copies cannot be kept by %d brokers; write a number from 1 to %d", t.ReplicationFactor, brokers, brokers)
	}
	if v, ok := t.Config[MinISRKey]; ok {
		if n, err := strconv.Atoi(v); err != nil || n < 1 || n > int(t.ReplicationFactor) {
			p.Add("config["+strconv.Quote(MinISRKey)+"]", "%q cannot be met with %d replicas; write a number from 1 to %d", v, t.ReplicationFactor, t.ReplicationFactor)
		}
	}
	properties.Check("config", t.Config, func(string) string { return "" }, &p)
	configdef.Of(version).Validate(configdef.Topic, "config", t.Config, &p)
	return p
}

// MinInsyncReplicas is the broker default of min.insync.replicas: two copies
// of what was acknowledged where a third may be lost, else one, as two of two
// would make every restart an outage.
//
// A plain server.properties leaves it at Kafka's own, one.
func (s Spec) MinInsyncReplicas() int {
	if s.Plain {
		return 1
	}
	return max(1, s.replicas()-1)
}

// NeedsAll says that a topic refuses writes with acks=all while any one of its brokers is away,
// as in each restart: minISR is the min.insync.replicas in force for it. A topic with one replica
// is declared to go with its broker, unless the version wants more replicas than it has.
func (v Version) NeedsAll(minISR, replicas int) bool {
	needed := v.InSync(minISR, replicas)
	return needed > replicas || replicas > 1 && needed == replicas
}

// NeedsAll says the same of a declared topic; byDefault is the brokers'
// min.insync.replicas.
func (t Topic) NeedsAll(v Version, brokerDefault int) bool {
	return v.NeedsAll(t.minISR(brokerDefault), int(t.ReplicationFactor))
}

func (t Topic) minISR(brokerDefault int) int {
	if n, err := strconv.Atoi(strings.TrimSpace(t.Config[MinISRKey])); err == nil {
		return n
	}
	return brokerDefault
}

// Spared returns the topic with a min.insync.replicas that leaves one replica to spare, where its
// own config has none and the brokers' would need all replicas.
func (t Topic) Spared(v Version, brokerDefault int) Topic {
	if _, overridden := t.Config[MinISRKey]; overridden || !t.NeedsAll(v, brokerDefault) {
		return t
	}
	config := map[string]string{MinISRKey: strconv.Itoa(max(1, int(t.ReplicationFactor)-1))}
	for key, value := range t.Config {
		config[key] = value
	}
	t.Config = config
	return t
}

// NeedsAllWarning tells people of a topic for which NeedsAll is true, and what mends it.
func NeedsAllWarning(replicas int) string {
	return fmt.Sprintf("needs all of its %s in sync for a write with acks=all: it refuses such writes while one of their brokers is away, as in each restart; set %s=%d",
		Count(int64(replicas), "replica"), MinISRKey, max(1, replicas-1))
}

// LowerMinISR is the part of a topic's change that lets clients write while brokers restart: a
// min.insync.replicas below the topic's own one; nothing where it stays or rises. byDefault is the
// brokers', for a topic that is to have none of its own.
func LowerMinISR(want, actual Topic, brokerDefault int) TopicChange {
	if _, overridden := actual.Config[MinISRKey]; !overridden || want.minISR(brokerDefault) >= actual.minISR(brokerDefault) {
		return TopicChange{}
	}
	if value, set := want.Config[MinISRKey]; set {
		return TopicChange{Set: map[string]string{MinISRKey: value}}
	}
	return TopicChange{Unset: []string{MinISRKey}}
}

// MinISRKey is the topic setting that says how many replicas must be in sync.
const MinISRKey = "min.insync.replicas"
