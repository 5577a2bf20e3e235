package stack

import (
	"cmp"
	"fmt"
	"maps"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"time"

	"weir/infra/internal/carry"
	"weir/provision/kafka"
	"weir/provision/problem"
)

// Limits and defaults for topics and jobs.
const (
	// maxPartitions is the limit per topic. It is far more than a three-machine cluster should need, and far
	// less than would slow down its controller.
	maxPartitions      = 10_000
	defaultReplication = 3
	minInterval        = 100 * time.Millisecond
	maxInterval        = time.Hour
)

// Suffixes of the topics that a popularity job needs.
const (
	snapshotSuffix   = ".popularity"
	deadLetterSuffix = ".dead-letter"
)

// Implied reports whether a topic's name has the suffix of a job's output topic.
func Implied(topic string) bool {
	return strings.HasSuffix(topic, snapshotSuffix) || strings.HasSuffix(topic, deadLetterSuffix)
}

func (c *checker) topics() {
	if c.config.Kafka == nil && len(c.config.Topics) > 0 {
		c.add("topics", "requires a kafka section; add kafka: {}")
		return
	}
	seen := map[string]string{}
	for i := range c.config.Topics {
		t, path := &c.config.Topics[i], fmt.Sprintf("topics[%d]", i)
		c.topicDefaults(path, t)
		c.topic(path, *t)
		c.nameCollision(path+".name", t.Name, seen)
	}
}

func (c *checker) brokers() int { return len(c.config.Kafka.Brokers) }

func (c *checker) topicDefaults(path string, t *Topic) {
	if t.Partitions == 0 && !c.broken[path+".partitions"] {
		t.Partitions = 1
	}
	if t.ReplicationFactor == 0 && !c.broken[path+".replicationFactor"] {
		t.ReplicationFactor = int16(min(defaultReplication, c.brokers()))
	}
}

// topic validates a topic. Kafka's own rules are checked by package kafka.
func (c *checker) topic(path string, t Topic) {
	version := c.config.Kafka.Version
	if _, known := kafka.LookUp(version); !known { // an unknown version is reported separately
		version = kafka.DefaultVersion
	}
	var declared kafka.Topic
	carry.Over(&declared, t)
	for _, p := range kafka.ValidateTopic(declared, c.brokers(), version) {
		c.add(path+"."+p.Path, "%s", p.Message)
	}
	if t.Partitions > maxPartitions {
		c.add(path+".partitions", "must be between 1 and %[2]d, got %[1]d", t.Partitions, maxPartitions)
	}
}

// nameCollision rejects duplicate topic names, including names that differ only in . and _. Such names collide
// in Kafka's metrics, and Kafka's tools reject them too.
func (c *checker) nameCollision(path, name string, seen map[string]string) {
	folded := strings.ReplaceAll(name, ".", "_")
	switch other, ok := seen[folded]; {
	case ok && other == name:
		c.add(path, "duplicate topic name %q", name)
		return
	case ok:
		c.add(path, "%q collides with topic %q because Kafka treats '.' and '_' as the same in metric names; choose a different name", name, other)
		return
	}
	seen[folded] = name
}

func (c *checker) jobs() {
	if c.config.Kafka == nil && len(c.config.Jobs) > 0 {
		c.add("jobs", "requires a kafka section; add kafka: {}")
		return
	}
	c.metricsPorts()
	names, calculators := map[string]bool{}, map[string]string{}
	declared := slices.Clone(c.config.Topics)
	for i := range c.config.Jobs {
		j, path := &c.config.Jobs[i], fmt.Sprintf("jobs[%d]", i)
		c.jobName(path+".name", j.Name, names)
		c.machineRef(path+".machine", j.Machine)
		if j.Jar == "" || j.Topic != "" {
			c.jobTopic(path+".topic", j.Topic, declared)
		}
		c.settings(path+".args", j.Args, nil)
		c.jobKind(path, j, calculators)
		c.jobHTTP(path+".http", j)
		c.jobOnSpark(path, j)
	}
}

// jobForm matches the names that package job accepts. A job's name becomes part of a unit name and a directory
// name.
var jobForm = regexp.MustCompile(`^[a-z][a-z0-9-]{0,27}$`)

const jobRule = "up to 28 lowercase letters, digits and hyphens, starting with a letter"

func (c *checker) jobName(path, name string, seen map[string]bool) {
	switch {
	case name == "":
		c.add(path, "is required; use %s", jobRule)
	case !jobForm.MatchString(name):
		c.add(path, "invalid name %q; use %s", name, jobRule)
	case seen[name]:
		c.add(path, "duplicate job name %q", name)
	}
	seen[name] = true
}

func (c *checker) jobTopic(path, topic string, declared []Topic) {
	var names []string
	for _, t := range declared {
		names = append(names, t.Name)
	}
	switch near := problem.Nearest(topic, names); {
	case topic == "":
		c.add(path, "is required; specify a topic that is listed under topics")
	case slices.Contains(names, topic):
	case near != "":
		c.add(path, "topic %q is not listed under topics; did you mean %s?", topic, near)
	default:
		c.add(path, "topic %q is not listed under topics; add it there", topic)
	}
}

func (c *checker) jobKind(path string, j *Job, calculators map[string]string) {
	switch j.Kind {
	case Producer:
	case Popularity, OnSpark:
		if j.Jar != "" {
			break
		}
		results := j.results()
		if other, ok := calculators[results]; ok {
			c.add(path+".topic", "job %s already processes this topic, so both jobs would write to %s", other, results+snapshotSuffix)
			return
		}
		calculators[results] = j.Name
		j.SnapshotTopic, j.DeadLetterTopic = results+snapshotSuffix, results+deadLetterSuffix
		c.addOutputTopics(path, *j)
	case "":
		c.add(path+".kind", "is required; must be %s, %s or %s", Producer, Popularity, OnSpark)
	default:
		c.add(path+".kind", "must be %[2]s, %[3]s or %[4]s, got %[1]q", j.Kind, Producer, Popularity, OnSpark)
	}
	if j.Interval == 0 && !c.broken[path+".interval"] {
		j.Interval = defaultInterval(j.Kind)
	}
	if d := time.Duration(j.Interval); d != 0 && (d < minInterval || d > maxInterval) {
		c.add(path+".interval", "must be between %[2]v and %[3]v, got %[1]v", d, minInterval, maxInterval)
	}
}

// results returns the name prefix of a calculator's output topics. The Spark calculator uses a different
// prefix, so that both kinds can read the same topic.
func (j Job) results() string {
	if j.Kind == OnSpark {
		return j.Topic + ".spark"
	}
	return j.Topic
}

// defaultInterval returns the default interval for a job kind.
func defaultInterval(kind string) Duration {
	if kind != Producer {
		return Duration(2 * time.Second)
	}
	return Duration(5 * time.Second)
}

// addOutputTopics adds a calculator's output topics unless they are already declared. They get the replication
// factor of its input topic.
func (c *checker) addOutputTopics(path string, j Job) {
	var replication int16
	for _, t := range c.config.Topics {
		if t.Name == j.Topic {
			replication = t.ReplicationFactor
		}
	}
	for _, t := range j.outputs(replication) {
		i := slices.IndexFunc(c.config.Topics, func(d Topic) bool { return d.Name == t.Name })
		switch {
		case i < 0:
			c.config.Topics = append(c.config.Topics, t)
		case t.Name == j.SnapshotTopic && c.config.Topics[i].Config["cleanup.policy"] != "compact":
			c.add(fmt.Sprintf("topics[%d].config", i), "must include cleanup.policy: compact, because job %s writes its snapshots to this topic", j.Name)
		case len(j.SnapshotTopic) > 249:
			c.add(path+".topic", "the topic name is too long to append the suffix %s; use a shorter name", snapshotSuffix)
		}
	}
}

// outputs returns a calculator's output topics with the given replication factor.
func (j Job) outputs(replication int16) []Topic {
	// The active segment is never compacted, so small segments reduce the amount that consumers have to read.
	compacted := Settings{"cleanup.policy": "compact", "segment.bytes": "16777216"}
	deadLetter := Topic{Name: j.results() + deadLetterSuffix, Partitions: 1, ReplicationFactor: replication, ImpliedBy: j.Name}
	if j.Kind == OnSpark { // Spark may write a record twice with the same key
		deadLetter.Config = maps.Clone(compacted)
	}
	return []Topic{{Name: j.results() + snapshotSuffix, Partitions: 1, ReplicationFactor: replication, Config: compacted, ImpliedBy: j.Name}, deadLetter}
}

// minISRWarnings warns about topics that reject writes whenever one of their brokers is down, unless they set
// needsAllReplicas.
func (c Config) minISRWarnings() problem.List {
	k, defaultMinISR := c.Kafka, c.brokers().MinInsyncReplicas
	version := kafka.Assume(k.Version)
	warnings := k.internalMinISRWarnings(version, c.KafkaSpec().MinInsyncReplicas())
	if len(k.Brokers) > 1 && defaultMinISR >= len(k.Brokers) { // already reported by replicaCountWarnings
		defaultMinISR = 0
	}
	for i, t := range c.Topics {
		declared := kafka.Topic{ReplicationFactor: t.ReplicationFactor, Config: t.Config}
		if t.NeedsAllReplicas || !declared.NeedsAll(version, defaultMinISR) {
			continue
		}
		path, where := fmt.Sprintf("topics[%d]", i), "in the topic's config"
		if t.ImpliedBy != "" {
			path = fmt.Sprintf("jobs[%d]", slices.IndexFunc(c.Jobs, func(j Job) bool { return j.Name == t.ImpliedBy }))
			where = "in the topic's config after declaring it under topics"
		}
		warnings.Add(path, "topic %s %s %s, or set needsAllReplicas: true if this is intended", t.Name, kafka.NeedsAllWarning(int(t.ReplicationFactor)), where)
	}
	return warnings
}

// internalMinISRWarnings is like minISRWarnings for the internal offsets and transaction state topics.
// defaultMinISR applies to either topic if the config does not set a value.
func (k Kafka) internalMinISRWarnings(version kafka.Version, defaultMinISR int) problem.List {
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
		if !version.NeedsAll(minISR, replicas) || t.minISR == "min.insync.replicas" && minISR >= len(k.Brokers) { // the latter is reported by replicaCountWarnings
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

// compactedTopicWarnings warns about producer jobs that write to a compacted topic, which rejects their
// messages because they have no key.
func (c Config) compactedTopicWarnings() problem.List {
	var warnings problem.List
	for i, j := range c.Jobs {
		at := slices.IndexFunc(c.Topics, func(t Topic) bool { return t.Name == j.Topic })
		if j.Kind != Producer || at < 0 {
			continue
		}
		path, setting := fmt.Sprintf("topics[%d].config[%q]", at, "cleanup.policy"), c.Topics[at].Config["cleanup.policy"]
		if setting == "" {
			path, setting = `kafka.config["log.cleanup.policy"]`, c.Kafka.Config["log.cleanup.policy"]
		}
		if kafka.Compacts(setting) {
			warnings.Add(path, "with the cleanup policy %s, topic %s rejects records without a key, so job %s (jobs[%d]) will fail because its records have no key; set the policy to delete", setting, j.Topic, j.Name, i)
		}
	}
	return warnings
}
