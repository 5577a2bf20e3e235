package configdef

import (
	"math"
	"slices"
	"strconv"
	"strings"
	"time"
)

// Effect is the way in which a setting deletes data.
type Effect int

// The effects of the settings in [Deletions].
const (
	// Bounds decides which records are due for deletion.
	Bounds Effect = 1 << iota
	// DelaysCompaction and DelaysRetention decide when Kafka deletes the records that are due, and so can suspend that.
	DelaysCompaction
	DelaysRetention
	// Uncountable deletes data that offsets and timestamps do not identify.
	Uncountable
)

// Deletion describes a setting whose change can make Kafka delete data.
type Deletion struct {
	// Name is the topic setting, or the broker setting if it has no topic-level equivalent.
	Name string
	// OnBroker lists the broker settings that a topic inherits, in order of precedence.
	OnBroker []string
	// Default is Kafka's default, in the unit of Name.
	Default string
	Effect  Effect
	// Data names the data that an Uncountable setting deletes. OnlyTopic, if set, is the topic that holds it.
	Data, OnlyTopic string
	// rank orders the values: a lower one keeps less. It is nil if every change can delete data.
	rank func(value string) float64
}

// Deletions returns all settings that can delete data. classes.txt classifies the others.
func Deletions() []Deletion { return slices.Clone(deletions) }

var deletions = func() []Deletion {
	const rolls, forever = DelaysCompaction | DelaysRetention, "9223372036854775807"
	topic := func(name, fallback string, e Effect, rank func(string) float64, onBroker ...string) Deletion {
		return Deletion{Name: name, OnBroker: onBroker, Default: fallback, Effect: e, rank: rank}
	}
	broker := func(name, fallback string, e Effect, rank func(string) float64) Deletion {
		return topic(name, fallback, e, rank, name)
	}
	// Only an interval above the default can be meant to keep data.
	interval := func(name, fallback string, e Effect) Deletion {
		return broker(name, fallback, e, func(value string) float64 { return max(limit(value), limit(fallback)) })
	}
	offsets := func(d Deletion) Deletion { return d.of("committed offsets that expire", "__consumer_offsets") }
	transactions := func(d Deletion) Deletion { return d.of("transactional IDs that expire", "__transaction_state") }
	return []Deletion{
		topic("cleanup.policy", "delete", Bounds, nil, "log.cleanup.policy"),
		topic("retention.ms", "604800000", Bounds, limit, "log.retention.ms", "log.retention.minutes", "log.retention.hours"),
		topic("retention.bytes", "-1", Bounds, limit, "log.retention.bytes"),
		topic("min.compaction.lag.ms", "0", Bounds, limit, "log.cleaner.min.compaction.lag.ms"),
		topic("delete.retention.ms", "86400000", Bounds, limit, "log.cleaner.delete.retention.ms"),

		topic("min.cleanable.dirty.ratio", "0.5", DelaysCompaction, limit, "log.cleaner.min.cleanable.ratio"),
		topic("max.compaction.lag.ms", forever, DelaysCompaction, limit, "log.cleaner.max.compaction.lag.ms"),
		broker("log.cleaner.enable", "true", DelaysCompaction, keepsIf("false")),
		broker("log.cleaner.threads", "1", DelaysCompaction, keepsIf("0")),
		interval("log.cleaner.backoff.ms", "15000", DelaysCompaction),
		interval("log.retention.check.interval.ms", "300000", DelaysRetention),
		interval("log.initial.task.delay.ms", "30000", DelaysRetention),
		interval("remote.log.manager.task.interval.ms", "30000", DelaysRetention),

		// The active segment is never compacted, and retention deletes only whole segments.
		topic("segment.ms", "604800000", rolls, limit, "log.roll.ms", "log.roll.hours"),
		topic("segment.jitter.ms", "0", rolls, func(value string) float64 { return -limit(value) }, "log.roll.jitter.ms", "log.roll.jitter.hours"),
		topic("segment.bytes", "1073741824", rolls, limit, "log.segment.bytes"),
		topic("segment.index.bytes", "10485760", rolls, limit, "log.index.size.max.bytes"),
		topic("internal.segment.bytes", "", rolls, limit),

		topic("remote.storage.enable", "false", Uncountable, keepsIf("true")).of("offloaded records", ""),
		topic("unclean.leader.election.enable", "false", Uncountable, keepsIf("false"), "unclean.leader.election.enable").of("records that an unclean election would discard", ""),
		offsets(broker("offsets.retention.minutes", "10080", Uncountable, limit)),
		offsets(interval("offsets.retention.check.interval.ms", "600000", Uncountable)),
		transactions(broker("transactional.id.expiration.ms", "604800000", Uncountable, limit)),
		transactions(interval("transaction.remove.expired.transaction.cleanup.interval.ms", "3600000", Uncountable)),
	}
}()

func (d Deletion) of(data, onlyTopic string) Deletion {
	d.Data, d.OnlyTopic = data, onlyTopic
	return d
}

// limit ranks a number. A negative or missing one means no limit.
func limit(value string) float64 {
	if n, err := strconv.ParseFloat(strings.TrimSpace(value), 64); err == nil && n >= 0 {
		return n
	}
	return math.Inf(1)
}

func keepsIf(keeping string) func(string) float64 {
	return func(value string) float64 {
		if strings.EqualFold(strings.TrimSpace(value), keeping) {
			return math.Inf(1)
		}
		return 0
	}
}

// DeletionOf returns the description of a topic or broker setting, and whether the setting can delete data.
func DeletionOf(name string) (Deletion, bool) {
	for _, d := range deletions {
		if d.Name == name || slices.Contains(d.OnBroker, name) {
			return d, true
		}
	}
	return Deletion{}, false
}

// KeepsLess reports whether a change between two effective values can delete data.
func (d Deletion) KeepsLess(from, to string) bool {
	if d.rank == nil {
		return from != to
	}
	return d.rank(to) < d.rank(from)
}

// Inherited returns the value that a topic without an override has on a broker. A later source of the broker's settings
// overrides an earlier one.
func (d Deletion) Inherited(sources ...map[string]string) string {
	for _, name := range d.OnBroker {
		for _, source := range slices.Backward(sources) {
			if value, set := source[name]; set {
				return d.convert(name, strings.TrimSpace(value))
			}
		}
	}
	return d.Default
}

// convert returns the value of one of the broker settings in the unit of Name.
func (d Deletion) convert(name, value string) string {
	unit := map[string]time.Duration{"minutes": time.Minute, "hours": time.Hour}[name[strings.LastIndex(name, ".")+1:]]
	if n, err := strconv.ParseInt(value, 10, 32); err == nil && unit != 0 && name != d.Name {
		return strconv.FormatInt(max(-1, n*unit.Milliseconds()), 10)
	}
	return value
}
