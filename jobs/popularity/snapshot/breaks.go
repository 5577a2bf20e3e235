package snapshot

import (
	"cmp"
	"fmt"
	"slices"
	"time"
)

// The values of Break.Kind.
const (
	// Expired means that records were deleted before they were counted.
	Expired = "expired"
	// Truncated means that the log has lost its end, including records that were counted.
	Truncated = "truncated"
	// Replaced means that the operator has kept the totals of another topic, such as a deleted one of the same name.
	Replaced = "replaced"
)

// WarningPeriod is how long a break is reported as a warning. It stays in the markers afterward.
const WarningPeriod = 24 * time.Hour

// Break is a point at which an input partition did not continue the records that had been counted. The totals were
// kept.
type Break struct {
	// Kind is expired, truncated or replaced.
	Kind      string `json:"kind"`
	Partition int32  `json:"partition"`
	// Time is when the calculator continued, in milliseconds since the Unix epoch.
	Time int64 `json:"time"`
	// Counting continued at offset Until. The records from From (inclusive) to Until may not have been counted.
	From  int64 `json:"from"`
	Until int64 `json:"until"`
	// Unprovable is the maximum number of counted visits that the input has lost, or that are between From and Until.
	Unprovable int64 `json:"unprovable"`
}

// After reports whether b happened after other. The higher partition wins a tie.
func (b Break) After(other Break) bool {
	return cmp.Or(cmp.Compare(b.Time, other.Time), cmp.Compare(b.Partition, other.Partition)) > 0
}

// WarnsUntil returns the end of the break's WarningPeriod.
func (b Break) WarnsUntil() time.Time { return time.UnixMilli(b.Time).Add(WarningPeriod).UTC() }

// String describes the break and its effect on the totals in one line.
func (b Break) String() string {
	skipped := fmt.Sprintf("offsets %d to %d", b.From, b.Until-1)
	if b.Until == b.From+1 {
		skipped = fmt.Sprintf("offset %d", b.From)
	}
	text := fmt.Sprintf("partition %d was truncated", b.Partition)
	switch b.Kind {
	case Expired:
		return fmt.Sprintf("%s of partition %d expired uncounted", skipped, b.Partition)
	case Replaced:
		text = fmt.Sprintf("partition %d was replaced", b.Partition)
	}
	text += fmt.Sprintf(", and counting continued at offset %d", b.Until)
	if b.Until > b.From {
		text += "; " + skipped + " may be uncounted"
	}
	return text
}

// Warning is like String, and also gives the time of the break.
func (b Break) Warning() string {
	return b.String() + " (noticed at " + time.UnixMilli(b.Time).UTC().Format("2006-01-02 15:04 MST") + ")"
}

// maxBreaks limits the size of a marker.
const maxBreaks = 8

// Breaks is the history of a partition's breaks. Its methods accept nil, which is an empty history.
type Breaks struct {
	// Count is the number of breaks since counting began.
	Count int `json:"count"`
	// List holds the breaks, oldest first. Their offset ranges do not overlap. The first entry can combine several
	// breaks and the offsets between them.
	List []Break `json:"list"`
}

// Len returns Count.
func (h *Breaks) Len() int {
	if h == nil {
		return 0
	}
	return h.Count
}

// All returns List.
func (h *Breaks) All() []Break {
	if h == nil {
		return nil
	}
	return h.List
}

// Last returns the latest break, or the zero value.
func (h *Breaks) Last() Break {
	all := h.All()
	if len(all) == 0 {
		return Break{}
	}
	return all[len(all)-1]
}

// Covers reports whether the record at an offset may not have been counted.
func (h *Breaks) Covers(offset int64) bool {
	for _, b := range h.All() {
		if b.From <= offset && offset < b.Until {
			return true
		}
	}
	return false
}

// With returns a new history that ends with b. Earlier ranges end at b.From, because later offsets are used again.
func (h *Breaks) With(b Break) *Breaks {
	all := slices.Clone(h.All())
	for i := range all {
		all[i].From = min(all[i].From, b.From)
		all[i].Until = min(all[i].Until, b.From)
	}
	all = append(all, b)
	if len(all) > maxBreaks {
		oldest, next := all[0], &all[1]
		next.Unprovable += oldest.Unprovable + max(0, next.From-oldest.Until)
		next.From = oldest.From
		all = all[1:]
	}
	return &Breaks{Count: h.Len() + 1, List: all}
}
