package phrase

import (
	"time"
)

// clockTolerance is the difference between two hosts' clocks that Ago ignores.
const clockTolerance = 5 * time.Second

// Ago describes the age of an event, as in "1m30s ago" or "3 days ago". A negative age of more than a few seconds gives
// "59m0s in the future".
func Ago(age time.Duration) string {
	const day = 24 * time.Hour
	if age < -clockTolerance {
		return (-age).Round(time.Second).String() + " in the future"
	}
	if age >= 2*day {
		return Count(int64(age/day), "day") + " ago"
	}
	return max(0, age).Round(time.Second).String() + " ago"
}
