package store

import (
	"time"

	"weir/jobs/behavior"
	"weir/jobs/popularity/snapshot"
)

// Span is a range of time buckets and the factor by which their totals are multiplied.
type Span struct {
	Width Width
	// From and Until are the half-open bucket range [From, Until).
	From, Until int32
	// Factor is negative for a span that is only a baseline. [Counts] omits such spans.
	Factor int64
}

// Kept describes the time buckets that are available in every partition of a state.
type Kept struct {
	// Latest is the latest event time, in Unix milliseconds.
	Latest int64
	// MinutesFrom, QuartersFrom and HoursFrom are the oldest buckets that every partition retains.
	MinutesFrom, QuartersFrom, HoursFrom int32
	// IncompleteUntil is the latest [Position.IncompleteUntil], and Rejected the sum of [Position.Rejected].
	IncompleteUntil, Rejected int64
	// Break is the latest break in any partition, or the zero value.
	Break snapshot.Break
}

// Add merges another partition's position into k.
func (k *Kept) Add(p Position) {
	k.Latest = max(k.Latest, p.Latest)
	k.IncompleteUntil, k.Rejected = max(k.IncompleteUntil, p.IncompleteUntil), k.Rejected+p.Rejected
	k.MinutesFrom, k.HoursFrom = max(k.MinutesFrom, p.MinutesFrom), max(k.HoursFrom, p.HoursFrom)
	k.QuartersFrom = max(k.QuartersFrom, p.Quarters())
	if last := p.Breaks.Last(); last.After(k.Break) {
		k.Break = last
	}
}

// End returns the event time at which rankings end, in Unix milliseconds: the latest one, unless that is after now.
// Otherwise, a single sender with a wrong clock would move all other visits out of a ranking.
func End(latest int64, now time.Time) int64 { return min(latest, now.UnixMilli()) }

// Plan returns the spans to sum, given the available buckets. An empty result selects the all-time totals.
type Plan func(Kept) ([]Span, error)

// Ranking holds the most popular pages according to a Plan.
type Ranking struct {
	Pages []Scored
	// Offsets maps each partition to the first offset that the ranking does not include.
	Offsets map[int32]int64
	Kept    Kept
}

// Scored is a page with its popularity and the contributions of its clicks, minutes and likes.
type Scored struct {
	Page                            string
	Popularity, Clicks, Stay, Likes behavior.Popularity
	Counts                          Counts
}

// Counts holds a page's unweighted numbers of visits and clicks. They cover the period of the view, which is the last
// 60 minutes for the rising view.
type Counts struct {
	Visits int64 `json:"visits"`
	Clicks int64 `json:"clicks"`
}

// History holds the popularity of one page in each span of a plan.
type History struct {
	Spans        []Span
	Popularities []behavior.Popularity
}
