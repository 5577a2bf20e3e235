package topics

import (
	"cmp"
	"fmt"
	"maps"
	"slices"

	"weir/infra/stack/config"
	"weir/provision/connect"
	"weir/provision/kafka"
	"weir/provision/kafka/access"
	"weir/provision/message/phrase"
)

// Undeclared returns declarations for the topics that a parsed config neither declares nor implies, sorted by name. They
// state their replication factors, because the default depends on the number of brokers.
func Undeclared(c config.Config, found []kafka.Topic) (all []config.Topic) {
	known := map[string]bool{}
	for _, t := range c.Topics {
		known[t.Name] = true
	}
	for _, t := range connect.Topics() { // also those of a removed connect section, which would take them back
		known[t.Name] = true
	}
	for _, t := range found {
		if !known[t.Name] && !c.ConnectCreates(t, t.ReplicationFactor) {
			all = append(all, declaration(t))
		}
	}
	slices.SortFunc(all, func(a, b config.Topic) int { return cmp.Compare(a.Name, b.Name) })
	return all
}

// WithoutStreams removes the internal topics of the given Kafka Streams applications, which create and configure them.
// notes lists them, and also the remaining topics with such names, because the group of a stopped application expires.
func WithoutStreams(c config.Config, all []config.Topic, applications []string) (kept []config.Topic, notes []string) {
	internal := map[string][]string{}
	for _, t := range all {
		owner := ""
		if access.IsStreamsTopic(t.Name) && !slices.ContainsFunc(c.Jobs, func(j config.Job) bool { return j.Topic == t.Name }) { // a job's topic must be declared
			owner = access.ApplicationOf(t.Name, applications)
			internal[owner] = append(internal[owner], t.Name)
		}
		if owner == "" {
			kept = append(kept, t)
		}
	}
	for _, id := range slices.Sorted(maps.Keys(internal)) {
		if names := phrase.List(internal[id]); id == "" {
			notes = append(notes, fmt.Sprintf("declared %s, because no matching group was found; remove any that is an internal topic of Kafka Streams from the file", names))
		} else {
			notes = append(notes, fmt.Sprintf("skipped the internal topics of the Kafka Streams application %s: %s", id, names))
		}
	}
	return kept, notes
}
