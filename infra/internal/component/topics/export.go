package topics

import (
	"cmp"
	"slices"

	"weir/infra/internal/config"
	"weir/provision/connect"
	"weir/provision/kafka"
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
