package date

import (
	"fmt"
	"strconv"
	"strings"
	"time"
)

// ParsePast parses an absolute time, or a duration that is interpreted as that long before now.
func ParsePast(text string, now time.Time) (time.Time, error) {
	if strings.TrimLeft(text, "+-") == "0" { // a valid duration in Go, but the earliest timestamp in Kafka
		return time.Time{}, fmt.Errorf("ambiguous time %q: use 0s for now, or 1970-01-01T00:00:00Z for the beginning", text)
	}
	if ago, err := time.ParseDuration(text); err == nil && ago >= 0 {
		return now.Add(-ago), nil
	}
	if days, err := strconv.ParseUint(strings.TrimSuffix(text, "d"), 10, 16); err == nil && strings.HasSuffix(text, "d") {
		return now.AddDate(0, 0, -int(days)), nil
	}
	if at, ok := Parse(text, now); ok {
		return at, nil
	}
	return time.Time{}, fmt.Errorf("invalid time %q: expected a timestamp (2006-01-02T15:04:05Z) or a duration before now (90m, 7d)", text)
}

// IsRelative reports whether the result of [ParsePast] depends on the current time.
func IsRelative(text string) bool {
	epoch := time.Unix(0, 0)
	first, _ := ParsePast(text, epoch) // an invalid text is always zero
	second, _ := ParsePast(text, epoch.AddDate(1, 0, 0))
	return !first.Equal(second)
}
