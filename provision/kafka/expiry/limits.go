package expiry

import (
	"maps"
	"math"
	"slices"
	"strconv"
	"strings"
	"time"

	"weir/provision/kafka"
	"weir/provision/kafka/cluster"
)

// The topic settings that decide which records Kafka deletes.
const (
	cleanupPolicy      = "cleanup.policy"
	retentionMs        = "retention.ms"
	retentionBytes     = "retention.bytes"
	minCompactionLag   = "min.compaction.lag.ms"
	tombstoneRetention = "delete.retention.ms"
)

// settings holds, for each of those, Kafka's default and the broker settings that replace it, in order of precedence.
var settings = map[string]struct {
	fallback string
	onBroker []string
}{
	cleanupPolicy:      {"delete", []string{"log.cleanup.policy"}},
	retentionMs:        {"604800000", []string{"log.retention.ms", "log.retention.minutes", "log.retention.hours"}},
	retentionBytes:     {"-1", []string{"log.retention.bytes"}},
	minCompactionLag:   {"0", []string{"log.cleaner.min.compaction.lag.ms"}},
	tombstoneRetention: {"86400000", []string{"log.cleaner.delete.retention.ms"}},
}

// units holds the broker settings that are not in milliseconds.
var units = map[string]time.Duration{"log.retention.minutes": time.Minute, "log.retention.hours": time.Hour}

// Covers reports whether changes of a topic setting are checked for expiry.
func Covers(name string) bool { _, ok := settings[name]; return ok }

// BrokerSettings returns the sorted names of the broker settings whose changes are checked for expiry.
func BrokerSettings() (names []string) {
	for _, s := range settings {
		names = append(names, s.onBroker...)
	}
	slices.Sort(names)
	return names
}

// limits holds the effective value of every key in settings.
type limits map[string]string

// defaultsOf returns the limits of a topic without overrides on a broker.
func defaultsOf(b cluster.SettingSources) limits {
	l := limits{}
	for key, s := range settings {
		l[key] = s.fallback
		for _, name := range slices.Backward(s.onBroker) {
			for _, source := range []map[string]string{b.File, b.ClusterWide, b.PerBroker} {
				if value, set := source[name]; set {
					l[key] = inTopicUnit(name, strings.TrimSpace(value))
				}
			}
		}
	}
	return l
}

func inTopicUnit(name, value string) string {
	if n, err := strconv.ParseInt(value, 10, 32); err == nil && units[name] != 0 {
		return strconv.FormatInt(max(-1, n*units[name].Milliseconds()), 10)
	}
	return value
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
type cut struct{ age, size int64 }

var noCut = cut{unlimited, unlimited}

// cutBetween returns the limits of to that are lower than in from.
func cutBetween(from, to limits) cut {
	lowered := func(key string) int64 {
		if to.limit(key) < from.limit(key) {
			return to.limit(key)
		}
		return unlimited
	}
	tombstones := max(lowered(tombstoneRetention), to.limit(minCompactionLag))
	return cut{min(lowered(retentionMs), lowered(minCompactionLag), tombstones), lowered(retentionBytes)}
}

func (c cut) union(other cut) cut { return cut{min(c.age, other.age), min(c.size, other.size)} }

// transition is the change of one replica's limits.
type transition struct {
	from, to limits
	// written holds the keys whose change the user asked for.
	written map[string]bool
}

// asWritten returns the limits after only the written changes.
func (t transition) asWritten() limits {
	asked := maps.Clone(t.to)
	maps.DeleteFunc(asked, func(key, _ string) bool { return !t.written[key] })
	return t.from.with(asked)
}

// mayCut reports whether a change of a broker's defaults lowers a limit of some topic, whatever its overrides are.
func (t transition) mayCut() bool {
	both := map[string]string{cleanupPolicy: "compact,delete"}
	finite := map[string]string{retentionMs: "0", minCompactionLag: "0"}
	return cutBetween(t.from.with(both), t.to.with(both)) != noCut || cutBetween(t.from.with(finite), t.to.with(finite)) != noCut
}
