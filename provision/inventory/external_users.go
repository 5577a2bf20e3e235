package inventory

import (
	"slices"
	"strings"
)

// IsExternalUser reports whether another stack manages the user with a name in Kafka. A declared user is not external.
func (c Cluster) IsExternalUser(name string) bool {
	matches := func(pattern string) bool {
		prefix, isPrefix := strings.CutSuffix(pattern, "*")
		return name == pattern || (isPrefix && strings.HasPrefix(name, prefix))
	}
	isWildcard := name == "" || name == "*" // these ACLs and quotas apply to every user
	if isWildcard || !slices.ContainsFunc(c.ExternalUsers, matches) {
		return false
	}
	return !slices.ContainsFunc(c.Users, func(u User) bool { return u.KafkaName() == name })
}
