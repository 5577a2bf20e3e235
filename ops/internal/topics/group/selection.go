package group

import (
	"fmt"
	"maps"
	"regexp"
	"slices"
	"strconv"
	"strings"

	"weir/provision/kafka/client/rawrequest"
)

// Selection maps topics to their selected partitions, or to nil if the whole topic is selected.
type Selection map[string][]int32

var digits = regexp.MustCompile(`^\d+$`)

// ParseSelection parses values such as "orders", "orders,clicks" and "orders:0,1".
func ParseSelection(values []string) (Selection, error) {
	s, whole := Selection{}, map[string]bool{}
	for _, value := range values {
		open := "" // the topic to which further numbers belong
		for item := range strings.SplitSeq(value, ",") {
			topic, number, hasNumber := strings.Cut(strings.TrimSpace(item), ":")
			if !hasNumber && open != "" && (digits.MatchString(topic) || strings.HasPrefix(topic, "-")) {
				topic, number, hasNumber = open, topic, true
			}
			id, err := strconv.ParseUint(number, 10, 31)
			switch {
			case topic == "" || hasNumber && err != nil:
				return nil, fmt.Errorf("invalid value %q for --topic: expected a topic, or a topic and partitions as in orders:0,1", value)
			case hasNumber:
				open, s[topic] = topic, append(s[topic], int32(id))
			default:
				open, whole[topic] = "", true
			}
		}
	}
	for topic := range whole {
		if s[topic] != nil {
			return nil, fmt.Errorf("--topic selects both all and some partitions of %s", topic)
		}
		s[topic] = nil
	}
	return s, nil
}

// has reports whether a partition is selected. An empty selection has all partitions.
func (s Selection) has(p rawrequest.Partition) bool {
	ids, found := s[p.Topic]
	return len(s) == 0 || found && (ids == nil || slices.Contains(ids, p.ID))
}

// check returns an error if the selection names a topic or partition that does not exist.
func (d Description) check(s Selection) error {
	for _, topic := range slices.Sorted(maps.Keys(s)) {
		count := len(d.cluster.PartitionsOf(topic))
		if count == 0 {
			return d.view.NoTopic(topic)
		}
		if ids := s[topic]; ids != nil && int(slices.Max(ids)) >= count {
			return fmt.Errorf("topic %s has no partition %d: its partitions are 0 to %d", topic, slices.Max(ids), count-1)
		}
	}
	return nil
}
