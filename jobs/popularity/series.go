package popularity

import (
	"fmt"
	"math"
	"time"

	"weir/jobs/behavior"
	"weir/jobs/popularity/store"
)

// noBucket marks messages that count only toward the all-time totals, because they are older than every
// retained bucket or too far in the future.
const noBucket = math.MinInt32

// Retention configures the retention of time buckets. All-time totals are always kept.
type Retention struct {
	// Minutes and Hours are the retention of minute and hour buckets, in event time. Each must be a multiple of
	// its bucket width; 0 disables those buckets.
	Minutes, Hours time.Duration
	// Quarters is the retention of quarter-hour buckets. They are needed in time zones whose midnight falls
	// inside a UTC hour, to split that hour between the two days.
	Quarters time.Duration
}

// maxRetention is about two years, roughly the maximum duration of a visit.
const maxRetention = 17_520 * time.Hour

func (k Retention) check(window time.Duration) error {
	switch {
	case k.Minutes < 0 || k.Minutes > maxRetention || k.Minutes%time.Minute != 0:
		return fmt.Errorf("invalid --keep-minutes %s: must be a whole number of minutes between 0 and %s", k.Minutes, maxRetention)
	case k.Hours < 0 || k.Hours > maxRetention || k.Hours%time.Hour != 0:
		return fmt.Errorf("invalid --keep-hours %s: must be a whole number of hours between 0 and %s", k.Hours, maxRetention)
	case window < 0 || window > 0 && k.width(window) == 0:
		return fmt.Errorf("invalid --window %s: must be a whole number of minutes up to --keep-minutes (%s), or of hours up to --keep-hours (%s)", window, k.Minutes, k.Hours)
	}
	return nil
}

// width returns the bucket width that can cover window, or 0 if there is none.
func (k Retention) width(window time.Duration) store.Width {
	switch {
	case window%time.Minute == 0 && window <= k.Minutes:
		return store.Minute
	case window%time.Hour == 0 && window <= k.Hours:
		return store.Hour
	default:
		return 0
	}
}

// finest returns the width of the narrowest buckets, in milliseconds.
func (k Retention) finest() int64 {
	switch {
	case k.Minutes > 0:
		return store.Minute.Duration().Milliseconds()
	case k.Quarters > 0:
		return store.Quarter.Duration().Milliseconds()
	default:
		return store.Hour.Duration().Milliseconds()
	}
}

// series holds a partition's totals by page and event-time bucket, for one bucket width. Event time advances
// when a record with a later timestamp is counted, and old buckets then expire. Unless a record is from the
// future, the retained totals therefore depend only on the records up to the current offset, not on when they were
// consumed: a late record whose bucket has expired would have been dropped with that bucket anyway.
//
// Each (page, bucket) entry uses about 70 bytes.
type series struct {
	width store.Width
	keep  int32 // number of buckets to retain
	// from is the oldest retained bucket. It and all later buckets are complete.
	from    int32
	buckets map[int32]map[uint32]behavior.Sums // totals by bucket, then by slot
}

func newSeries(width store.Width, keep time.Duration, from int32) *series {
	return &series{width: width, keep: int32(keep / width.Duration()), from: from, buckets: map[int32]map[uint32]behavior.Sums{}}
}

// bucket returns the index of the bucket that contains a timestamp.
func bucket(milliseconds, width int64) int32 { return int32(milliseconds / width) }

// advance moves event time forward to latest and reports whether the retention window moved. The window does not move
// past now, because the views end there and need its oldest buckets.
func (s *series) advance(latest int64, now time.Time) bool {
	if s.keep > 0 { // otherwise, from must follow every bucket that lacks a counted visit
		latest = store.End(latest, now)
	}
	from := bucket(latest, s.width.Duration().Milliseconds()) - s.keep + 1
	if from <= s.from {
		return false
	}
	for b := range s.buckets {
		if b < from {
			delete(s.buckets, b)
		}
	}
	s.from = from
	return true
}

// add adds sums to a page's entry in bucket b and returns the new totals. It returns false if the bucket is not
// retained.
func (s *series) add(b int32, slot uint32, sums behavior.Sums) (behavior.Sums, bool, error) {
	if b < s.from || s.keep == 0 {
		return sums, false, nil
	}
	if s.buckets[b] == nil {
		s.buckets[b] = map[uint32]behavior.Sums{}
	}
	all := s.buckets[b][slot]
	if err := all.Add(sums); err != nil {
		return all, false, fmt.Errorf("%s bucket starting at %s: %w", s.width, s.width.Start(b).Format(time.RFC3339), err)
	}
	s.buckets[b][slot] = all
	return all, true, nil
}

// entries returns the number of (page, bucket) entries.
func (s *series) entries() (n int) {
	for _, pages := range s.buckets {
		n += len(pages)
	}
	return n
}
