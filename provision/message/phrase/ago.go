package phrase

import (
	"time"
)

// Ago describes the age of an event, as in "1m30s ago" or "3 days ago". A negative age counts as zero.
func Ago(age time.Duration) string {
	const day = 24 * time.Hour
	if age >= 2*day {
		return Count(int64(age/day), "day") + " ago"
	}
	return max(0, age).Round(time.Second).String() + " ago"
}
