package jobs

import (
	"fmt"
	"regexp"
	"slices"

	"weir/infra/stack/component"
	"weir/infra/stack/config"
	"weir/infra/stack/validate"
	"weir/provision/kafka"
	"weir/provision/problem"
)

// Validate implements [component.Component].
func (comp Component) Validate(c *validate.Checker) {
	if c.Config.Kafka == nil && len(c.Config.Jobs) > 0 {
		c.Add("jobs", "requires a kafka section; add kafka: {}")
		return
	}
	c.Config.AssignMetricsPorts(c.Source.JobPorts)
	names, calculators := map[string]bool{}, map[string]config.Job{}
	declared := slices.Clone(c.Config.Topics)
	for i := range c.Config.Jobs {
		j, path := &c.Config.Jobs[i], fmt.Sprintf("jobs[%d]", i)
		checkName(c, path+".name", j.Name, names)
		c.MachineRef(path+".machine", j.Machine)
		if j.Jar == "" || j.Topic != "" {
			checkTopic(c, path+".topic", j.Topic, declared)
		}
		c.Settings(path+".args", j.Args, nil)
		checkKind(c, path, j, calculators)
		for _, runner := range comp.allRunners() {
			runner.Validate(c, path, j)
		}
	}
}

// jobForm matches the names that package job accepts. A job's name becomes part of a unit name and a directory
// name.
var jobForm = regexp.MustCompile(`^[a-z][a-z0-9-]{0,27}$`)

const jobRule = "up to 28 lowercase letters, digits and hyphens, starting with a letter"

func checkName(c *validate.Checker, path, name string, seen map[string]bool) {
	switch {
	case name == "":
		c.Add(path, "is required; use %s", jobRule)
	case !jobForm.MatchString(name):
		c.Add(path, "invalid name %q; use %s", name, jobRule)
	case seen[name]:
		c.Add(path, "duplicate job name %q", name)
	}
	seen[name] = true
}

func checkTopic(c *validate.Checker, path, topic string, declared []config.Topic) {
	var names []string
	for _, t := range declared {
		names = append(names, t.Name)
	}
	switch near := problem.Nearest(topic, names); {
	case topic == "":
		c.Add(path, "is required; specify a topic that is listed under topics")
	case slices.Contains(names, topic):
	case near != "":
		c.Add(path, "topic %q is not listed under topics; did you mean %s?", topic, near)
	default:
		c.Add(path, "topic %q is not listed under topics; add it there", topic)
	}
}

// addOutputTopics adds a calculator's output topics unless they are already declared. They get the replication
// factor of its input topic.
func addOutputTopics(c *validate.Checker, path string, j config.Job) {
	var replication int16
	for _, t := range c.Config.Topics {
		if t.Name == j.Topic {
			replication = t.ReplicationFactor
		}
	}
	for _, t := range Outputs(j, replication) {
		i := slices.IndexFunc(c.Config.Topics, func(d config.Topic) bool { return d.Name == t.Name })
		switch {
		case i < 0:
			c.Config.Topics = append(c.Config.Topics, t)
		case t.Name == j.SnapshotTopic && c.Config.Topics[i].Config["cleanup.policy"] != "compact":
			c.Add(fmt.Sprintf("topics[%d].config", i), "must include cleanup.policy: compact, because job %s writes its snapshots to this topic", j.Name)
		case len(j.SnapshotTopic) > 249:
			c.Add(path+".topic", "the topic name is too long to append the suffix %s; use a shorter name", snapshotSuffix)
		}
	}
}

// Warn warns about jobs that their topics would reject, and about exposed passwords.
func (Component) Warn(c config.Config, w *component.Warnings) {
	w.Unsafe = append(w.Unsafe, exposedPasswords(c)...)
	if c.Kafka != nil {
		w.Brokers = append(w.Brokers, compactedTopicWarnings(c)...)
	}
}

// compactedTopicWarnings warns about producer jobs that write to a compacted topic, which rejects their
// messages because they have no key.
func compactedTopicWarnings(c config.Config) problem.List {
	var warnings problem.List
	for i, j := range c.Jobs {
		at := slices.IndexFunc(c.Topics, func(t config.Topic) bool { return t.Name == j.Topic })
		if j.Kind != config.Producer || at < 0 {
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
