package archive

import (
	"fmt"
	"regexp"
	"slices"
	"strings"
)

// ownTopics matches weir's probe topic and the state of Connect, which includes secrets and is recreated by ops up.
var ownTopics = regexp.MustCompile(`^weir-(verify|connect-(configs|status))$`)

// Matcher returns a function that reports whether a whole topic name matches one of the regular expressions in patterns,
// and none in exclude. Internal topics never match.
func Matcher(patterns []string, exclude ...string) (func(topic string) bool, error) {
	var all []*regexp.Regexp
	for _, pattern := range slices.Concat(patterns, exclude) {
		re, err := regexp.Compile(pattern)
		if err != nil {
			return nil, fmt.Errorf("invalid topic pattern %q: expected a regular expression, such as orders.*", pattern)
		}
		re.Longest()
		all = append(all, re)
	}
	return func(topic string) bool {
		matches := func(re *regexp.Regexp) bool { return re.FindString(topic) == topic }
		return !strings.HasPrefix(topic, "__") && !ownTopics.MatchString(topic) &&
			slices.ContainsFunc(all[:len(patterns)], matches) && !slices.ContainsFunc(all[len(patterns):], matches)
	}, nil
}

// Unmatched returns the patterns that are invalid, or match none of the names.
func Unmatched(patterns, names []string) []string {
	return slices.DeleteFunc(slices.Clone(patterns), func(pattern string) bool {
		matches, err := Matcher([]string{pattern})
		return err == nil && slices.ContainsFunc(names, matches)
	})
}

// repartitionTopic matches the repartition topics of Kafka Streams, including the subscription topics of foreign-key joins.
var repartitionTopic = regexp.MustCompile(`(?i)-(repartition|subscription-(registration|response)(-\d+)?-topic)$`)

// GapAdvice returns a clause to append to the report of a gap in a topic, or "".
func GapAdvice(topic string) string {
	if !repartitionTopic.MatchString(topic) {
		return ""
	}
	return "; Kafka Streams purges its repartition topics and does not need their backup, so add this one to the backup's exclude"
}
