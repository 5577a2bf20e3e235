package jobs

import (
	"cmp"
	"maps"
	"slices"
	"strings"
	"time"

	"weir/infra/stack/config"
	"weir/infra/stack/validate"
	"weir/provision/job"
	"weir/provision/kafka/access"
)

// Limits for a job's interval.
const (
	minInterval = 100 * time.Millisecond
	maxInterval = time.Hour
)

// Suffixes of the topics that a popularity job needs.
const (
	snapshotSuffix   = job.SnapshotSuffix
	deadLetterSuffix = ".dead-letter"
)

// IsOutputTopic reports whether a topic's name has the suffix of a job's output topic.
func IsOutputTopic(topic string) bool {
	return strings.HasSuffix(topic, snapshotSuffix) || strings.HasSuffix(topic, deadLetterSuffix)
}

func checkKind(c *validate.Checker, path string, j *config.Job, calculators map[string]config.Job) {
	switch j.Kind {
	case config.Producer:
	case config.Popularity, config.OnSpark:
		if j.Jar != "" {
			break
		}
		results := resultsPrefix(*j)
		if other, ok := calculators[results]; ok && !areInstances(other, *j) {
			c.Add(path+".topic", "job %s already processes this topic, so both jobs would write to %s", other.Name, results+snapshotSuffix)
			return
		}
		calculators[results] = *j
		j.SnapshotTopic, j.DeadLetterTopic = results+snapshotSuffix, results+deadLetterSuffix
		addOutputTopics(c, path, *j)
	case "":
		c.Add(path+".kind", "is required; must be %s, %s or %s", config.Producer, config.Popularity, config.OnSpark)
	default:
		c.Add(path+".kind", "must be %[2]s, %[3]s or %[4]s, got %[1]q", j.Kind, config.Producer, config.Popularity, config.OnSpark)
	}
	if j.Interval == 0 && !c.Undecodable[path+".interval"] {
		j.Interval = defaultInterval(j.Kind)
	}
	if d := time.Duration(j.Interval); d != 0 && (d < minInterval || d > maxInterval) {
		c.Add(path+".interval", "must be between %[2]v and %[3]v, got %[1]v", d, minInterval, maxInterval)
	}
}

// resultsPrefix returns the name prefix of a calculator's output topics. The Spark calculator uses a different
// prefix, so that both kinds can read the same topic.
func resultsPrefix(j config.Job) string {
	if j.Kind == config.OnSpark {
		return j.Topic + ".spark"
	}
	return j.Topic
}

// defaultInterval returns the default interval for a job kind.
func defaultInterval(kind string) config.Duration {
	if kind != config.Producer {
		return config.Duration(2 * time.Second)
	}
	return config.Duration(5 * time.Second)
}

// Outputs returns a calculator's output topics with the given replication factor.
func Outputs(j config.Job, replication int16) []config.Topic {
	// The active segment is never compacted, so small segments reduce the amount that consumers have to read.
	compacted := config.Settings{"cleanup.policy": "compact", "segment.bytes": "16777216"}
	deadLetter := config.Topic{Name: resultsPrefix(j) + deadLetterSuffix, Partitions: 1, ReplicationFactor: replication, ImpliedBy: j.Name}
	if j.Kind == config.OnSpark { // Spark may write a record twice with the same key
		deadLetter.Config = maps.Clone(compacted)
	}
	return []config.Topic{{Name: resultsPrefix(j) + snapshotSuffix, Partitions: 1, ReplicationFactor: replication, Config: compacted, ImpliedBy: j.Name}, deadLetter}
}

// calculatorFlags returns the flags that only a job of kind popularity has.
func calculatorFlags(c config.Config, j config.Job) map[string]string {
	flags := map[string]string{StateFlag: "/var/lib/weir/jobs/" + j.Name + "/state"}
	if results, compared := comparedWith(c, j); compared {
		flags["spark-topic"] = results
	}
	return flags
}

// comparedWith returns the results topic of the built-in Spark job that reads the same topic as the calculator
// j, if there is one.
func comparedWith(c config.Config, j config.Job) (results string, compared bool) {
	i := slices.IndexFunc(c.Jobs, func(o config.Job) bool { return o.Kind == config.OnSpark && o.Jar == "" && o.Topic == j.Topic })
	if i < 0 {
		return "", false
	}
	return c.Jobs[i].SnapshotTopic, true
}

// defaultGroup is the consumer group of a calculator whose args do not set one.
const defaultGroup = "user-behavior-topic-message-consumer-group"

// Permissions returns the minimal permissions that a job needs for its kind and topics.
func Permissions(c config.Config, index int) access.Permissions {
	switch j := c.Jobs[index]; {
	case j.Kind == config.Producer: // reads the topic to resume where an earlier run stopped
		return access.Permissions{Write: []string{j.Topic}, Read: []string{j.Topic}, Transactions: []string{"weir-producer/" + j.Topic + "/*"}}
	case j.Kind == config.Popularity: // reads its dead letters after a restart to see which were delivered
		other, _ := comparedWith(c, j)
		return access.Permissions{
			Read: nonEmpty(j.Topic, j.SnapshotTopic, j.DeadLetterTopic, other), Write: []string{j.SnapshotTopic, j.DeadLetterTopic},
			Groups: []string{cmp.Or(j.Args["group"], defaultGroup)}, Transactions: []string{"weir-popularity/" + j.SnapshotTopic + "/*"},
		}
	case j.Jar != "": // a user-supplied application may both read and write
		return access.Permissions{Read: nonEmpty(j.Topic), Write: nonEmpty(j.Topic), Groups: sparkGroups()}
	default:
		return access.Permissions{Read: []string{j.Topic}, Write: []string{j.SnapshotTopic, j.DeadLetterTopic}, Groups: sparkGroups()}
	}
}

// nonEmpty drops the empty names from topics.
func nonEmpty(topics ...string) []string {
	return slices.DeleteFunc(topics, func(name string) bool { return name == "" })
}

// sparkGroups returns the pattern of the consumer groups that Spark generates for its executors.
func sparkGroups() []string { return []string{"spark-kafka-*"} }
