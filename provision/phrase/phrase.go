// Package phrase formats lists, counts and sizes for use in messages.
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

// Bytes formats a size in binary units, such as "512 MiB" or "3.2 GiB".
func Bytes(n int64) string {
	const kib = 1024
	size, units := float64(n), []string{"B", "KiB", "MiB", "GiB", "TiB", "PiB", "EiB"}
	unit := 0
	for size >= kib && unit < len(units)-1 {
		size /= kib
		unit++
	}
	if unit < 3 {
		return fmt.Sprintf("%.0f %s", size, units[unit])
	}
	return fmt.Sprintf("%.1f %s", size, units[unit])
}

// ListLimit is the maximum number of items that [List] prints. A broker can have thousands of partitions.
const ListLimit = 10

// List is [JoinTruncated] with [ListLimit].
func List(items []string) string { return JoinTruncated(items, ListLimit) }
