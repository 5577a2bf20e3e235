package topics

import (
	"cmp"
	"fmt"
	"slices"
	"strconv"
	"strings"

	"weir/infra/stack/carry"
	"weir/infra/stack/component"
	kafkacomponent "weir/infra/stack/component/kafka"
	"weir/infra/stack/config"
	"weir/infra/stack/validate"
	"weir/provision/kafka"
	"weir/provision/problem"
)

const (
	// maxPartitions is the limit per topic. It is far more than a three-machine cluster should need, and far
	// less than would slow down its controller.
	maxPartitions      = 10_000
	defaultReplication = 3
	// maxTopics is ten times the largest stack that has been measured. Each topic is a Pulumi resource.
	maxTopics = 20_000
)

// Validate implements [component.Component].
func (Component) Validate(c *validate.Checker) {
	if c.Config.Kafka == nil && len(c.Config.Topics) > 0 {
		c.Add(c.SectionOrEntry("topics", "topics[0]"), "requires a kafka section; add kafka: {}")
		return
	}
	if n := len(c.Config.Topics); n > maxTopics {
		c.Add("topics", "has %d entries, which exceeds the limit of %d topics", n, maxTopics)
		c.Config.Topics = nil // later checks would take long
		return
	}
	seen, rules := map[string]int{}, parseRules(c)
	for i := range c.Config.Topics {
		t, path := &c.Config.Topics[i], fmt.Sprintf("topics[%d]", i)
		applyDefaults(c, path, t)
		checkTopic(c, path, *t)
		checkCollision(c, i, seen)
		rules.check(c, path, *t)
	}
}

func brokerCount(c *validate.Checker) int { return len(c.Config.Kafka.Brokers) }

func applyDefaults(c *validate.Checker, path string, t *config.Topic) {
	if t.Partitions == 0 && !c.Undecodable[path+".partitions"] {
		t.Partitions = 1
	}
	if t.ReplicationFactor == 0 && !c.Undecodable[path+".replicationFactor"] {
		t.ReplicationFactor = int16(min(defaultReplication, brokerCount(c)))
	}
}

// checkTopic validates a topic. Kafka's own rules are checked by package kafka.
func checkTopic(c *validate.Checker, path string, t config.Topic) {
	version := c.Config.Kafka.Version
	if _, known := kafka.LookUp(version); !known { // an unknown version is reported separately
		version = kafka.DefaultVersion
	}
	var declared kafka.Topic
	carry.Copy(&declared, t)
	for _, p := range kafka.ValidateTopic(declared, brokerCount(c), version) {
		c.Add(path+"."+p.Path, "%s", p.Message)
	}
	if t.Partitions > maxPartitions {
		c.Add(path+".partitions", "must be between 1 and %[2]d, got %[1]d", t.Partitions, maxPartitions)
	}
}

// checkCollision rejects duplicate topic names, including names that differ only in . and _. Such names collide
// in Kafka's metrics, and Kafka's tools reject them too.
func checkCollision(c *validate.Checker, i int, seen map[string]int) {
	path, name := fmt.Sprintf("topics[%d].name", i), c.Config.Topics[i].Name
	folded := strings.ReplaceAll(name, ".", "_")
	switch first, ok := seen[folded]; {
	case !ok:
		seen[folded] = i
	case c.Config.Topics[first].Name == name:
		c.Add(path, "duplicate topic name %q", name)
	default:
		c.Add(path, "%q collides with topic %q%s because Kafka treats '.' and '_' as the same in metric names; choose a different name",
			name, c.Config.Topics[first].Name, c.InFile(fmt.Sprintf("topics[%d]", first)))
	}
}

// Warn warns about topics that cannot tolerate the loss of a broker.
func (Component) Warn(c config.Config, w *component.Warnings) {
	if c.Kafka == nil {
		return
	}
	w.Brokers = append(w.Brokers, minISRWarnings(c)...)
	for i, t := range c.Topics {
		if t.ImpliedBy == "" && t.ReplicationFactor == 1 && len(c.Kafka.Brokers) > 1 {
			w.Durability.Add(fmt.Sprintf("topics[%d].replicationFactor", i), "with a replication factor of 1, losing a single broker loses data; use 2 or 3")
		}
	}
}

// minISRWarnings warns about topics that reject writes whenever one of their brokers is down, unless they set
// needsAllReplicas.
func minISRWarnings(c config.Config) problem.List {
	k, defaultMinISR := c.Kafka, kafkacomponent.Inventory(c).MinInsyncReplicas
	version := kafka.VersionOrDefault(k.Version)
	warnings := internalMinISRWarnings(k, version, c.KafkaSpec().MinInsyncReplicas())
	if len(k.Brokers) > 1 && defaultMinISR >= len(k.Brokers) { // already reported by the kafka component
		defaultMinISR = 0
	}
	for i, t := range c.Topics {
		declared := kafka.Topic{ReplicationFactor: t.ReplicationFactor, Config: t.Config}
		if t.NeedsAllReplicas || !declared.NeedsAll(version, defaultMinISR) {
			continue
		}
		path, where := fmt.Sprintf("topics[%d]", i), "in the topic's config"
		if t.ImpliedBy != "" {
			path = fmt.Sprintf("jobs[%d]", slices.IndexFunc(c.Jobs, func(j config.Job) bool { return j.Name == t.ImpliedBy }))
			where = "in the topic's config after declaring it under topics"
		}
		warnings.Add(path, "topic %s %s %s, or set needsAllReplicas: true if this is intended", t.Name, kafka.NeedsAllWarning(int(t.ReplicationFactor)), where)
	}
	return warnings
}

// internalMinISRWarnings is like minISRWarnings for the internal offsets and transaction state topics.
// defaultMinISR applies to either topic if the config does not set a value.
func internalMinISRWarnings(k *config.Kafka, version kafka.Version, defaultMinISR int) problem.List {
	var warnings problem.List
	for _, t := range []struct{ topic, replicas, minISR, refuses string }{
		{"__consumer_offsets", "offsets.topic.replication.factor", "min.insync.replicas", "consumers cannot commit offsets"},
		{"__transaction_state", "transaction.state.log.replication.factor", "transaction.state.log.min.isr", "transactions cannot start or complete"},
	} {
		number := func(name string, fallback int) int {
			n, _ := strconv.Atoi(strings.TrimSpace(k.Config[name])) // non-numeric values are rejected elsewhere
			return cmp.Or(n, fallback)
		}
		replicas, minISR := number(t.replicas, min(defaultReplication, len(k.Brokers))), number(t.minISR, defaultMinISR)
		if !version.NeedsAll(minISR, replicas) || t.minISR == "min.insync.replicas" && minISR >= len(k.Brokers) { // the latter is reported by the kafka component
			continue
		}
		at := t.replicas
		if _, set := k.Config[at]; !set {
			at = t.minISR
		}
		warnings.Add(fmt.Sprintf("kafka.config[%q]", at), "topic %s has replication factor %d and requires %d in-sync replicas, so %s while one of its brokers is down; set %s higher than %s",
			t.topic, replicas, minISR, t.refuses, t.replicas, t.minISR)
	}
	return warnings
}
