// Package phrase formats lists, counts and sizes for use in messages, and parses the sizes and rates that users write.
//
// This package is not part of weir's public API.
package phrase

import (
	"fmt"
	"strings"
)

// JoinTruncated joins up to limit items and summarizes the rest, as in "a, b and 3 more".
func JoinTruncated(items []string, limit int) string {
	if len(items) <= limit {
		return strings.Join(items, ", ")
	}
	return fmt.Sprintf("%s and %d more", strings.Join(items[:limit], ", "), len(items)-limit)
}

// Count returns n followed by noun, which is plural unless n is 1. The default plural is noun with an "s".
func Count[N ~int | ~int16 | ~int32 | ~int64](n N, noun string, plural ...string) string {
	if n != 1 {
		noun = append(plural, noun+"s")[0]
	}
	return fmt.Sprintf("%d %s", n, noun)
}

// ListLimit is the maximum number of items that [List] prints. A broker can have thousands of partitions.
const ListLimit = 10

// List is [JoinTruncated] with [ListLimit].
func List(items []string) string { return JoinTruncated(items, ListLimit) }
