package topic

import (
	"fmt"
	"maps"
	"slices"

	"weir/provision/kafka"
)

// Differences describes how a topic would change, with one "old -> new" line per difference.
func Differences(want, current kafka.Topic) []string {
	var lines []string
	if want.Partitions != current.Partitions {
		lines = append(lines, fmt.Sprintf("partitions: %d -> %d", current.Partitions, want.Partitions))
	}
	keys := maps.Clone(current.Config)
	if keys == nil {
		keys = map[string]string{}
	}
	maps.Copy(keys, want.Config)
	for _, k := range slices.Sorted(maps.Keys(keys)) {
		before, had := current.Config[k]
		after, has := want.Config[k]
		switch {
		case had && !has:
			lines = append(lines, fmt.Sprintf("%s: %s -> (default)", k, before))
		case has && !had:
			lines = append(lines, fmt.Sprintf("%s: (default) -> %s", k, after))
		case before != after:
			lines = append(lines, fmt.Sprintf("%s: %s -> %s", k, before, after))
		}
	}
	return lines
}

// Total returns the number of retained offsets, summed over the partitions for which it is known, and the size
// of all replicas in bytes, or -1 if it is unknown.
func (d Description) Total() (offsets, bytes int64) {
	for _, p := range d.Partitions {
		if p.Earliest >= 0 && p.Latest >= 0 {
			offsets += p.Latest - p.Earliest
		}
		bytes = max(-1, bytes+p.Bytes)
	}
	return offsets, bytes
}
