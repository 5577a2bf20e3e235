package topics

import (
	"fmt"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"time"

	"weir/infra/stack/config"
	"weir/infra/stack/validate"
	"weir/provision/kafka/configdef"
)

// rules holds the parsed topicRules section. An invalid rule is reported once, and not enforced.
type rules struct {
	config.TopicRules
	name           *regexp.Regexp
	maxRetentionMs int64
}

var retentionForm = regexp.MustCompile(`^([1-9][0-9]{0,5})([hdw])$`)

func parseRules(c *validate.Checker) rules {
	r := rules{TopicRules: c.Config.TopicRules}
	if r.NamePattern != "" {
		var err error
		if r.name, err = regexp.Compile(r.NamePattern); err != nil {
			c.Add("topicRules.namePattern", "%v", err)
		} else {
			r.name.Longest()
		}
	}
	if r.MinReplicationFactor < 0 {
		c.Add("topicRules.minReplicationFactor", "must not be negative, got %d", r.MinReplicationFactor)
	}
	if r.MaxPartitions < 0 {
		c.Add("topicRules.maxPartitions", "must not be negative, got %d", r.MaxPartitions)
	}
	if parts := retentionForm.FindStringSubmatch(r.MaxRetention); parts != nil {
		n, _ := strconv.ParseInt(parts[1], 10, 64) // at most six digits
		r.maxRetentionMs = n * map[string]int64{"h": 1, "d": 24, "w": 7 * 24}[parts[2]] * time.Hour.Milliseconds()
	} else if r.MaxRetention != "" {
		c.Add("topicRules.maxRetention", "must be a number of hours, days or weeks, such as 12h, 30d or 4w, got %q", r.MaxRetention)
	}
	for i, pattern := range r.Exempt {
		if pattern == "" || strings.Contains(strings.TrimSuffix(pattern, "*"), "*") {
			c.Add(fmt.Sprintf("topicRules.exempt[%d]", i), "must be a topic name, or a prefix followed by *, got %q", pattern)
		}
	}
	return r
}

func (r rules) exempts(topic string) bool {
	return slices.ContainsFunc(r.Exempt, func(pattern string) bool {
		prefix, wildcard := strings.CutSuffix(pattern, "*")
		return topic == pattern || wildcard && strings.HasPrefix(topic, prefix)
	})
}

// check enforces the rules on a topic whose defaults have been applied.
func (r rules) check(c *validate.Checker, path string, t config.Topic) {
	if r.exempts(t.Name) {
		return
	}
	if r.name != nil && r.name.FindString(t.Name) != t.Name {
		c.Add(path+".name", "%q does not match topicRules.namePattern, %s", t.Name, r.NamePattern)
	}
	if t.ReplicationFactor < r.MinReplicationFactor {
		c.Add(path+".replicationFactor", "is %d, but topicRules.minReplicationFactor is %d", t.ReplicationFactor, r.MinReplicationFactor)
	}
	if r.MaxPartitions > 0 && t.Partitions > r.MaxPartitions {
		c.Add(path+".partitions", "is %d, but topicRules.maxPartitions is %d", t.Partitions, r.MaxPartitions)
	}
	if r.maxRetentionMs > 0 {
		r.checkRetention(c, path+".config", t)
	}
}

// checkRetention checks the effective retention, so that omitting a setting does not avoid the rule.
func (r rules) checkRetention(c *validate.Checker, path string, t config.Topic) {
	policy, set := t.Config["cleanup.policy"]
	if !set {
		if policy, set = c.Config.Kafka.Config["log.cleanup.policy"]; !set {
			policy = "delete"
		}
	}
	if !slices.Contains(strings.Split(strings.ReplaceAll(policy, " ", ""), ","), "delete") {
		c.Add(config.JoinPath(path, "cleanup.policy"), "with the policy %q, records never expire, but topicRules.maxRetention is %s; "+
			"add delete to the policy, or list the topic under topicRules.exempt", policy, r.MaxRetention)
		return
	}
	exceeds := func(ms int64) bool { return ms < 0 || ms > r.maxRetentionMs }
	at, limit := config.JoinPath(path, "retention.ms"), fmt.Sprintf("topicRules.maxRetention, %s (%d ms)", r.MaxRetention, r.maxRetentionMs)
	if value, set := t.Config["retention.ms"]; !set {
		if slices.ContainsFunc(defaultRetentionsMs(c.Config.Kafka), exceeds) {
			c.Add(at, "is required, because the brokers' default exceeds %s", limit)
		}
	} else if ms, err := strconv.ParseInt(strings.TrimSpace(value), 10, 64); err != nil || exceeds(ms) {
		c.Add(at, "must be between 0 and %s, got %s", limit, value)
	}
}

// defaultRetentionsMs returns the brokers' default retention, and its value under each override. A negative value
// means forever.
func defaultRetentionsMs(k *config.Kafka) (all []int64) {
	retention, _ := configdef.DeletionOf("retention.ms")
	for _, o := range append([]config.Override{{}}, k.Overrides...) {
		ms, _ := strconv.ParseInt(retention.Inherited(k.Config, o.Config), 10, 64) // an invalid value is reported separately
		all = append(all, ms)
	}
	return all
}
