package expiry

import (
	"maps"
	"math"
	"slices"
	"strconv"
	"strings"

	"weir/provision/kafka"
	"weir/provision/kafka/cluster"
	"weir/provision/kafka/configdef"
	"weir/provision/kafka/data/internaltopic"
)

// The topic settings that decide which records are due for deletion.
const (
	cleanupPolicy      = "cleanup.policy"
	retentionMs        = "retention.ms"
	retentionBytes     = "retention.bytes"
	minCompactionLag   = "min.compaction.lag.ms"
	tombstoneRetention = "delete.retention.ms"
)

// settings holds the settings that can delete data.
var settings = configdef.Deletions()

// BrokerSettings returns the sorted names of the broker settings whose changes are checked for expiry.
func BrokerSettings() (names []string) {
	for _, s := range settings {
		names = append(names, s.OnBroker...)
	}
	slices.Sort(names)
	return names
}

// limits holds the effective value of every setting in settings, by name.
type limits map[string]string

// defaultsOf returns the limits of a topic without overrides on a broker.
func defaultsOf(b cluster.SettingSources) limits {
	l := limits{}
	for _, s := range settings {
		l[s.Name] = s.Inherited(b.File, b.ClusterWide, b.PerBroker)
	}
	return l
}

// with returns the limits of a topic that has these overrides.
func (l limits) with(overrides map[string]string) limits {
	l = maps.Clone(l)
	for key := range l {
		if value, set := overrides[key]; set {
			l[key] = strings.TrimSpace(value)
		}
	}
	return l
}

const unlimited = math.MaxInt64

// limit returns a numeric setting, or unlimited if the cleanup policy does not use it.
func (l limits) limit(key string) int64 {
	used := kafka.Compacts(l[cleanupPolicy])
	if key == retentionMs || key == retentionBytes {
		used = strings.Contains(l[cleanupPolicy], "delete")
	}
	n, err := strconv.ParseInt(l[key], 10, 64)
	if !used || err != nil || n < 0 { // Kafka rejects a value that is not a number
		return unlimited
	}
	return n
}

// cut describes the records that become deletable: those above an age in milliseconds, and those beyond a partition size.
type cut struct {
	age, size int64
	// shortens is true if a limit is lowered, and false if Kafka only enforces the current limits sooner.
	shortens bool
	// uncountable names other data that becomes deletable.
	uncountable string
}

var noCut = cut{age: unlimited, size: unlimited}

func (c cut) union(other cut) cut {
	return cut{min(c.age, other.age), min(c.size, other.size), c.shortens || other.shortens, max(c.uncountable, other.uncountable)}
}

// transition is the change of one replica's limits.
type transition struct {
	from, to limits
	// written holds the keys whose change the user asked for.
	written map[string]bool
}

// unwritten returns the part of the transition that follows the written changes.
func (t transition) unwritten() transition {
	asked := maps.Clone(t.to)
	maps.DeleteFunc(asked, func(key, _ string) bool { return !t.written[key] })
	return transition{from: t.from.with(asked), to: t.to}
}

// cut returns the records of a topic that become deletable.
func (t transition) cut(topic string) cut {
	c := t.lowered()
	for _, s := range settings {
		c = c.union(t.released(s, topic))
	}
	return c
}

// lowered returns the limits that the transition lowers.
func (t transition) lowered() cut {
	lowered := func(key string) int64 {
		if t.to.limit(key) < t.from.limit(key) {
			return t.to.limit(key)
		}
		return unlimited
	}
	tombstones := max(lowered(tombstoneRetention), t.to.limit(minCompactionLag))
	c := cut{age: min(lowered(retentionMs), lowered(minCompactionLag), tombstones), size: lowered(retentionBytes)}
	c.shortens = c != noCut
	return c
}

// released returns the records that a setting other than a limit no longer holds back. The owner of an internal topic does
// not need the records that are already due.
func (t transition) released(s configdef.Deletion, topic string) cut {
	c := noCut
	switch {
	case !s.KeepsLess(t.from[s.Name], t.to[s.Name]), s.OnlyTopic != "" && s.OnlyTopic != topic:
	case s.Effect == configdef.Uncountable:
		c.uncountable = s.Data
	case !internaltopic.Is(topic):
		if s.Effect&configdef.DelaysRetention != 0 {
			c.age, c.size = t.to.limit(retentionMs), t.to.limit(retentionBytes)
		}
		if s.Effect&configdef.DelaysCompaction != 0 {
			c.age = min(c.age, t.to.limit(minCompactionLag))
		}
	}
	return c
}

// mayCut reports whether a change of a broker's defaults makes records of some topic deletable, whatever its overrides are.
func (t transition) mayCut() bool {
	lowersWith := func(overrides map[string]string) bool {
		return transition{from: t.from.with(overrides), to: t.to.with(overrides)}.lowered() != noCut
	}
	return lowersWith(map[string]string{cleanupPolicy: "compact,delete"}) || lowersWith(map[string]string{retentionMs: "0", minCompactionLag: "0"}) ||
		slices.ContainsFunc(settings, func(s configdef.Deletion) bool {
			return s.Effect != configdef.Bounds && s.KeepsLess(t.from[s.Name], t.to[s.Name])
		})
}
