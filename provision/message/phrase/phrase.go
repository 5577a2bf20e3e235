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

// Seconds formats a duration in seconds for display, such as "0.4 s", "12 min", "3 h" or "5 d".
func Seconds(s float64) string {
	switch {
	case s < 60:
		return fmt.Sprintf("%.1f s", s)
	case s < 2*3600:
		return fmt.Sprintf("%.0f min", s/60)
	case s < 2*24*3600:
		return fmt.Sprintf("%.0f h", s/3600)
	}
	return fmt.Sprintf("%.0f d", s/86400)
}

// Rate formats bytes per second, as in "1.5 MiB/s".
func Rate(bytes float64) string { return Bytes(int64(bytes+0.5)) + "/s" }
