package days

import (
	"maps"
	"slices"
	"strings"
)

// The names are few, so that they are often reused.
var (
	topicNames = []string{"orders", "clicks", "audit", "prices"}
	groupNames = []string{"billing", "search", "reports"}
	// internalTopics are not in the ledger. Damage to them shows as lost positions, or in verify.
	internalTopics = []string{"__consumer_offsets", "__consumer_offsets", "__transaction_state", "weir-verify"}
)

// The settings that the actions draw. facts.exposure interprets the ones that delete records.
var (
	topicSettings = []string{
		"retention.ms=3600000", "retention.ms=2592000000", "retention.ms=-1", "retention.bytes=1",
		"cleanup.policy=compact", "cleanup.policy=delete", "min.compaction.lag.ms=2592000000",
		"min.cleanable.dirty.ratio=1", "min.cleanable.dirty.ratio=0.01", "segment.ms=1000", "max.message.bytes=2000000",
	}
	clusterSettings = []string{"log.retention.ms=3600000", "log.retention.ms=2592000000", "log.retention.ms=-1", "max.connections=5000"}
)

// These dynamic broker settings delete no records. log.cleaner.threads is omitted, because Kafka does not limit its growth, and
// the containers share the host's threads.
var (
	extremeSettings = []string{
		"log.cleaner.io.buffer.size", "log.cleaner.io.buffer.load.factor", "log.cleaner.io.max.bytes.per.second", "log.segment.bytes",
		"log.index.size.max.bytes", "log.index.interval.bytes", "log.roll.ms", "log.flush.interval.messages", "message.max.bytes",
		"num.io.threads", "num.network.threads", "num.replica.fetchers", "producer.id.expiration.ms",
	}
	extremeValues = []string{"-1", "0", "1", "1", "2000000000", "2147483647", "9223372036854775807"}
)

const (
	perBrokerSetting = "max.connections.per.ip"
	// fileSetting is a dynamic setting that the stack file declares.
	fileSetting = "max.connection.creation.rate"
)

func names(settings []string) (all []string) {
	for _, s := range settings {
		name, _, _ := strings.Cut(s, "=")
		all = append(all, name)
	}
	return slices.Compact(all)
}

func pick[T any](d *day, from []T) T { return from[d.random.IntN(len(from))] }

func (d *day) chance(percent int) bool { return d.random.IntN(100) < percent }

// flag returns a flag with the given probability.
func (d *day) flag(percent int, flag string) string {
	if d.chance(percent) {
		return " " + flag
	}
	return ""
}

func (d *day) broker() int { return 1 + d.random.IntN(brokers) }

// topicName usually returns a topic that exists, or one that does not. Otherwise, it is careless.
func (d *day) topicName(exists bool) string {
	suitable := slices.DeleteFunc(slices.Clone(topicNames), func(name string) bool { _, found := d.facts.topic(name); return found != exists })
	switch {
	case d.moving != "" && d.chance(80):
		return d.moving
	case d.chance(25):
		return pick(d, internalTopics)
	case len(suitable) == 0 || d.chance(5):
		return pick(d, topicNames)
	}
	return pick(d, suitable)
}

// ledgerTopic returns a topic of the ledger that exists, or does not, if there is one.
func (d *day) ledgerTopic(exists bool) (name string, found bool) {
	name = d.topicName(exists)
	_, present := d.facts.topic(name)
	return name, slices.Contains(topicNames, name) && present == exists
}

func (d *day) setting(from []string) (name, value string) {
	name, value, _ = strings.Cut(pick(d, from), "=")
	return name, value
}

// settingEdit returns a new value for a setting of a topic, or "" to unset one.
func (d *day) settingEdit(config map[string]string) (name, value string) {
	if len(config) > 0 && d.chance(35) {
		return pick(d, slices.Sorted(maps.Keys(config))), ""
	}
	return d.setting(topicSettings)
}

func (d *day) newTopic() topic {
	t := topic{partitions: pick(d, []int{1, 1, 2, 4}), replicas: pick(d, []int{1, 2, 3, 3, 3}), config: map[string]string{}}
	for range d.random.IntN(3) {
		name, value := d.setting(topicSettings)
		t.config[name] = value
	}
	return t
}

func configFlags(config map[string]string) (flags string) {
	for _, name := range slices.Sorted(maps.Keys(config)) {
		flags += " --config " + name + "=" + config[name]
	}
	return flags
}

// manual returns the flags for a manual change of an existing topic, and whether they suffice.
func (d *day) manual(name string) (flags string, allowed bool) {
	_, declared := d.declared.topics[name]
	_, exists := d.facts.topic(name)
	if declared {
		flags = d.flag(70, "--allow-declared")
	}
	return flags + " --yes", exists && (!declared || flags != "")
}

// onTopic restricts an effect to a topic that is in the ledger.
func onTopic(name string, effect func(facts)) func(facts) {
	return func(f facts) {
		if _, exists := f.topic(name); exists {
			effect(f)
		}
	}
}
