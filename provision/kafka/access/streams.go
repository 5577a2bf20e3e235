package access

import (
	"fmt"
	"regexp"
	"slices"
	"strings"
)

// StreamsPrefix returns the prefix of a Kafka Streams application's internal topics and transactional IDs.
func StreamsPrefix(application string) string { return application + "-" }

// streamsRules returns the permissions that an application needs besides its input and output topics, with either group protocol.
// Delete lets it purge its repartition topics.
func streamsRules(application string) []Rules {
	own := []string{StreamsPrefix(application) + "*"}
	return []Rules{
		{Allow: []string{"Create", Read, Write, "Delete", "DescribeConfigs"}, Topics: own},
		{Allow: []string{Read}, Groups: []string{application}},
		{Allow: []string{Write}, TransactionalIDs: own},
	}
}

// ValidateApplication returns an error if an application.id cannot be declared.
func ValidateApplication(id string) error {
	switch {
	case id == "" || !topicChars.MatchString(id):
		return fmt.Errorf("invalid application.id %q: must contain only letters, digits, '.', '_' and '-', because it starts the names of topics", id)
	case strings.HasPrefix(StreamsPrefix(id), "weir-") || strings.HasPrefix(id, "__"):
		return fmt.Errorf("invalid application.id %q: the prefixes weir- and __ are reserved", id)
	}
	return nil
}

// ApplicationsOverlap reports whether the ACLs of one application cover the internal topics of a different one. For
// example, shop covers shop-eu.
func ApplicationsOverlap(a, b string) bool {
	return strings.HasPrefix(a, StreamsPrefix(b)) || strings.HasPrefix(b, StreamsPrefix(a))
}

// Applications returns the IDs of the Streams applications whose ACLs are all in acls.
func Applications(acls []ACL) (ids []string) {
	missing := func(a ACL) bool { return !slices.Contains(acls, a) }
	for _, a := range acls {
		if a.Resource == Group && ValidateApplication(a.Name) == nil && !slices.ContainsFunc(Permissions{Streams: []string{a.Name}}.ACLs(), missing) {
			ids = append(ids, a.Name)
		}
	}
	return slices.Compact(slices.Sorted(slices.Values(ids)))
}

// streamsSuffix matches the names that Kafka's StreamsResetter treats as internal. Foreign-key joins create the subscription topics.
var streamsSuffix = regexp.MustCompile(`.-(changelog|repartition|subscription-(registration|response)-topic|FK-JOIN-SUBSCRIPTION-(REGISTRATION|RESPONSE)-\d+-topic)$`)

// IsStreamsTopic reports whether a name has the form of an internal topic of Kafka Streams.
func IsStreamsTopic(topic string) bool { return streamsSuffix.MatchString(topic) }

// ApplicationOf returns the longest of the application IDs that has the topic as an internal topic, or "".
func ApplicationOf(topic string, ids []string) (owner string) {
	for _, id := range ids {
		if rest, ok := strings.CutPrefix(topic, StreamsPrefix(id)); ok && len(id) > len(owner) && IsStreamsTopic(rest) {
			owner = id
		}
	}
	return owner
}
