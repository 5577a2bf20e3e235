package connector

import (
	"cmp"
	"slices"
	"strings"

	"weir/provision/kafka/access"
)

// WorkerPermissions returns the permissions that the workers need without any connector. DescribeConfigs lets them
// check that their topics are compacted. The leader and each source task have a transactional ID.
func WorkerPermissions() access.Permissions {
	return access.Permissions{
		Groups: []string{Group}, Transactions: []string{"connect-cluster-" + Group, Group + "-*"},
		Rules: []access.Rules{{Allow: []string{"Read", "Write", "DescribeConfigs"}, Topics: []string{ConfigsTopic, OffsetsTopic, StatusTopic}}},
	}
}

// ACLs returns the sorted ACLs that the set needs in addition to [WorkerPermissions].
func (s Set) ACLs() []access.ACL {
	var p access.Permissions
	for _, c := range s.Connectors {
		p.Rules = append(p.Rules, c.rules()...)
	}
	for _, m := range s.Mirrors {
		p.Rules = append(p.Rules, m.rules()...)
	}
	base := WorkerPermissions().ACLs()
	return slices.DeleteFunc(access.WithDenials(access.WorkersUser, p.ACLs()), func(a access.ACL) bool { return slices.Contains(base, a) })
}

func (c Connector) rules() []access.Rules {
	rules := []access.Rules{{Allow: []string{"Read"}, Topics: c.Reads()}, {Allow: []string{"Write", "Create"}, Topics: c.Writes()}}
	if IsSink(c.Config) { // resetting a sink's offsets deletes its group
		group := cmp.Or(c.Config["consumer.override.group.id"], "connect-"+c.Name)
		rules = append(rules, access.Rules{Allow: []string{"Read", "Delete"}, Groups: []string{group}})
	}
	return rules
}

// Reads returns the topics that the connector may read. A trailing * makes a name a prefix.
func (c Connector) Reads() []string {
	topics := slices.Concat(c.Read, list(c.Config["topics"]))
	// A pattern without a fixed prefix would grant all topics, which only read may do.
	if names := covering(c.Config["topics.regex"]); c.Config["topics.regex"] != "" && !slices.Contains(names, "*") {
		topics = append(topics, names...)
	}
	return topics
}

// Writes returns the topics that the connector may create and write. A trailing * makes a name a prefix.
func (c Connector) Writes() []string {
	if IsSink(c.Config) {
		return slices.Concat(c.Write, list(c.Config[deadLetterKey]))
	}
	topics := slices.Concat(c.Write, list(c.Config["topic"]), list(c.Config["kafka.topic"]))
	switch prefix := c.Config["topic.prefix"]; {
	case prefix == "":
	case strings.HasPrefix(c.Class, "io.debezium."):
		topics = append(topics, prefix, prefix+".*", "__debezium-heartbeat."+prefix)
	default:
		topics = append(topics, prefix+"*")
	}
	return slices.DeleteFunc(topics, func(topic string) bool { return !topicPattern.MatchString(topic) }) // such as a template
}

// rules lets a mirror create its topics, add partitions, copy their settings and commit offsets for its groups.
func (m Mirror) rules() []access.Rules {
	topics := access.Rules{Allow: []string{"Read", "Write", "Create", "Alter", "AlterConfigs"}, Topics: covering(m.Topics...)}
	groups := access.Rules{Allow: []string{"Read"}, Groups: covering(m.Groups...)}
	internal := access.Rules{Allow: []string{"Read", "Write", "Create", "DescribeConfigs"}, Topics: []string{m.SyncsTopic(), m.CheckpointsTopic()}}
	records := access.Rules{Allow: []string{"Read", "Write"}, Topics: []string{access.MirrorTopics}}
	return []access.Rules{topics, groups, internal, records}
}
