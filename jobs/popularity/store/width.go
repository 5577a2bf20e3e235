package store

import "time"

// Width is the span of event time that a bucket covers. Its value is also the prefix of the bucket's storage
// keys.
type Width byte

// Supported bucket widths.
const (
	Minute  Width = 'm'
	Quarter Width = 'q' // 15 minutes
	Hour    Width = 'h'
)

// Duration returns the width as a duration.
func (w Width) Duration() time.Duration {
	switch w {
	case Minute:
		return time.Minute
	case Quarter:
		return 15 * time.Minute
	default:
		return time.Hour
	}
}

func (w Width) String() string {
	switch w {
	case Minute:
		return "minute"
	case Quarter:
		return "quarter"
	default:
		return "hour"
	}
}

// Start returns the start time of a bucket. Buckets are numbered from the Unix epoch.
func (w Width) Start(bucket int32) time.Time {
	return time.Unix(int64(bucket)*int64(w.Duration()/time.Second), 0).UTC()
}
