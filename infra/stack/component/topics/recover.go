package topics

import (
	"cmp"
	"maps"
	"slices"
	"strings"

	"weir/infra/stack/component/jobs"
	"weir/infra/stack/config"
	"weir/infra/stack/survey"
	"weir/provision/kafka"
)

// Recover does nothing, because only the running cluster knows its topics. See [With].
func (Component) Recover(*survey.Survey) {}

// With returns a copy of the config with the topics found in the cluster, omitting default values and
// topics implied by a job. found must list all non-internal topics. missing names the job topics that do not
// exist in the cluster.
func With(c config.Config, found []kafka.Topic) (_ config.Config, missing []string) {
	brokers := len(c.Kafka.Brokers)
	if brokers == 0 {
		brokers = len(c.Machines)
	}
	defaults := int16(min(defaultReplication, brokers))
	c.Topics = nil
	for _, t := range found {
		declared := declaration(t)
		if implied(c, declared, found) || c.ConnectCreates(t, defaults) {
			continue
		}
		if declared.Partitions == 1 {
			declared.Partitions = 0
		}
		if declared.ReplicationFactor == defaults {
			declared.ReplicationFactor = 0
		}
		c.Topics = append(c.Topics, declared)
	}
	for _, j := range c.Jobs {
		if j.Topic != "" && !slices.ContainsFunc(c.Topics, func(t config.Topic) bool { return t.Name == j.Topic }) {
			c.Topics = append(c.Topics, config.Topic{Name: j.Topic})
			missing = append(missing, j.Topic)
		}
	}
	slices.SortFunc(c.Topics, func(a, b config.Topic) int { return cmp.Compare(a.Name, b.Name) })
	return c, missing
}

// declaration returns the declaration of an existing topic.
func declaration(t kafka.Topic) config.Topic {
	declared := config.Topic{Name: t.Name, Partitions: t.Partitions, ReplicationFactor: t.ReplicationFactor, Config: config.Settings{}}
	for key, value := range t.Config {
		if !strings.HasSuffix(key, ".replication.throttled.replicas") { // temporary config of a reassignment in progress
			declared.Config[key] = value
		}
	}
	return declared
}

// implied reports whether t is a calculator's output topic with exactly the settings that weir would generate.
func implied(c config.Config, t config.Topic, found []kafka.Topic) bool {
	for _, j := range c.Jobs {
		i := slices.IndexFunc(found, func(f kafka.Topic) bool { return f.Name == j.Topic })
		if j.Kind == config.Producer || j.Jar != "" || i < 0 {
			continue
		}
		for _, made := range jobs.Outputs(j, found[i].ReplicationFactor) {
			if made.Name == t.Name && made.Partitions == t.Partitions && made.ReplicationFactor == t.ReplicationFactor &&
				maps.Equal(made.Config, kafka.AsWritten(made.Config, t.Config)) {
				return true
			}
		}
	}
	return false
}
