// Package date parses timestamps as people type them and as other programs print them.
package date

import (
	"regexp"
	"strings"
	"time"
)

var (
	// localLayouts accept fractional seconds too: time.Parse does after every seconds field.
	localLayouts = []string{"2006-01-02T15:04:05", "2006-01-02T15:04", time.DateTime, "2006-01-02 15:04"}
	// offsetLayouts are those of RFC 3339, strftime's %z and PostgreSQL, and the zone name that BigQuery prints.
	offsetLayouts = []string{"Z07:00", "Z0700", "Z07", " Z07:00", " Z0700", " UTC"}
	// zoneID matches the suffix that Java's ZonedDateTime adds to the offset (RFC 9557).
	zoneID = regexp.MustCompile(`\[[\w/+-]+\]$`)
)

// ParseWithOffset parses an ISO 8601 date and time that includes its UTC offset. The separator is "T" or a space.
func ParseWithOffset(text string) (at time.Time, ok bool) {
	text = strings.ToUpper(zoneID.ReplaceAllString(text, ""))
	for _, local := range localLayouts {
		for _, offset := range offsetLayouts {
			if at, err := time.Parse(local+offset, text); err == nil {
				return at, true
			}
		}
	}
	return time.Time{}, false
}

// Parse parses a date, a time on the day of now, or both. Without an offset, it uses the time zone of now.
func Parse(text string, now time.Time) (at time.Time, ok bool) {
	for _, text := range []string{text, now.Format(time.DateOnly) + " " + text} {
		if at, ok := ParseWithOffset(text); ok {
			return at, true
		}
		for _, layout := range append([]string{time.DateOnly}, localLayouts...) {
			if at, err := time.ParseInLocation(layout, text, now.Location()); err == nil {
				return at, true
			}
		}
	}
	return time.Time{}, false
}
