// Package view defines the available popularity rankings. Each view sums a page's per-minute and per-hour
// totals with integer factors, so the in-memory and database results are identical:
//
//   - all-time counts all visits, as in the article.
//   - today counts visits since midnight in --time-zone. Days with a daylight saving transition have 23 or 25
//     hours.
//   - hour counts visits in the last 60 minutes.
//   - half-life weights a visit by one half after --half-life, by a quarter after two half-lives, and by zero
//     after eight. Factors are rounded to six decimal places. Visits before the previous hour are treated as if
//     they occurred at the end of their hour.
//   - rising extrapolates the last 60 minutes to a full day and subtracts the preceding 24 hours. Only pages
//     with a positive result are listed.
//
// A view ends at the latest event time rather than the wall clock time, so it stays the same while no visits
// arrive. It never ends after the present, even if a visit is dated later.
// A view that needs totals that are not retained returns an error. The default
// --keep-minutes and --keep-hours are sufficient for all views. In a time zone whose midnight falls inside a
// UTC hour, quarter-hour totals are also kept for 26 hours, and the today view is available from the first
// midnight after --time-zone was set.
//
// This package is not part of weir's public API.
package view

import (
	"fmt"
	"math"
	"slices"
	"sort"
	"time"

	"weir/jobs/behavior"
	"weir/jobs/popularity/store"
)

// View is a way to rank pages.
type View struct {
	// Name identifies the view in requests and responses.
	Name string
	// Digits is the fixed-point scale of the view's factors. Popularities must be divided by 10^Digits.
	Digits int
	// Rising excludes pages whose popularity is zero or negative.
	Rising bool
	spans  func(latest minute) []store.Span
}

// minute is a number of minutes since the Unix epoch.
type minute int64

func (m minute) hour() int32 { return int32(m / 60) }

// Settings holds the user-configurable parameters of the views.
type Settings struct {
	// Zone is the time zone that determines when a day begins.
	Zone *time.Location
	// HalfLife is the age at which a visit's weight is halved. It must be a whole number of hours from 1 to
	// 240.
	HalfLife time.Duration
}

// All returns all views, starting with the article's all-time view.
func All(s Settings) []View {
	return []View{
		{Name: "all-time", spans: func(minute) []store.Span { return nil }},
		{Name: "today", spans: func(latest minute) []store.Span { return since(midnight(latest, s.Zone), latest) }},
		{Name: "hour", spans: lastHour},
		{Name: "half-life", Digits: factorDigits, spans: func(latest minute) []store.Span { return decaying(latest, s.HalfLife) }},
		{Name: "rising", Rising: true, spans: rising},
	}
}

// OnSpark is the name of the all-time view as computed and ranked by a Spark job.
const OnSpark = "spark"

// Plan returns the plan of the view at the time now.
func (v View) Plan(now time.Time) store.Plan {
	return func(kept store.Kept) ([]store.Span, error) {
		spans := v.spansAt(kept, now)
		for i, s := range spans {
			if s.Width == store.Quarter && s.From < kept.QuartersFrom {
				spans[i] = inMinutes(s)
			}
			if err := v.checkRetained(spans[i], kept); err != nil {
				return nil, err
			}
		}
		return spans, nil
	}
}

func (v View) spansAt(kept store.Kept, now time.Time) []store.Span {
	return v.spans(minute(store.End(kept.Latest, now) / time.Minute.Milliseconds()))
}

// Incomplete reports whether the view covers a time whose visits had expired when the state was resumed.
func (v View) Incomplete(kept store.Kept, now time.Time) bool {
	return kept.IncompleteUntil > 0 && slices.ContainsFunc(v.spansAt(kept, now), func(s store.Span) bool {
		return s.Width.Start(s.From).UnixMilli() <= kept.IncompleteUntil
	})
}

// quarter is the number of minutes in a quarter of an hour.
const quarter = 15

// inMinutes converts a span of quarter-hour buckets to the equivalent span of minute buckets.
func inMinutes(s store.Span) store.Span {
	return store.Span{Width: store.Minute, From: s.From * quarter, Until: s.Until * quarter, Factor: s.Factor}
}

// checkRetained returns a *MissingError if part of a span has expired.
func (v View) checkRetained(s store.Span, kept store.Kept) error {
	from, flag := kept.MinutesFrom, "--keep-minutes"
	switch s.Width {
	case store.Quarter:
		return nil
	case store.Hour:
		from, flag = kept.HoursFrom, "--keep-hours"
	}
	if from > 0 && s.From < from { // 0 means that no bucket has expired yet
		return &MissingError{View: v.Name, Width: s.Width, From: s.From, Flag: flag}
	}
	return nil
}

// Filter returns the prefix of ranked that belongs in the view.
func (v View) Filter(ranked []store.Scored) []store.Scored {
	if !v.Rising {
		return ranked
	}
	n := sort.Search(len(ranked), func(i int) bool { return ranked[i].Popularity.Compare(behavior.Popularity{}) <= 0 })
	return ranked[:n]
}

// MissingError means that a view needs buckets that are not retained, or not available yet.
type MissingError struct {
	View  string
	Width store.Width
	From  int32 // the oldest bucket that the view needs
	Flag  string
}

func (e *MissingError) Error() string {
	return fmt.Sprintf("the %s view requires per-%s totals since %s, which are not retained; see %s",
		e.View, e.Width, e.Width.Start(e.From).Format("2006-01-02 15:04 UTC"), e.Flag)
}

// since returns the spans that cover from through latest. If from is not on a UTC hour boundary, like midnight
// in India, the rest of that hour uses quarter-hour buckets.
func since(from, latest minute) []store.Span {
	whole := (from + 59) / 60 // the first hour that is fully included
	spans := []store.Span{{Width: store.Hour, From: int32(whole), Until: latest.hour() + 1, Factor: 1}}
	switch {
	case from%60 == 0:
	case from%quarter == 0:
		spans = append(spans, store.Span{Width: store.Quarter, From: int32(from / quarter), Until: int32(whole * 60 / quarter), Factor: 1})
	default: // odd UTC offsets, as used in the 19th century
		spans = append(spans, store.Span{Width: store.Minute, From: int32(from), Until: int32(whole * 60), Factor: 1})
	}
	return spans
}

// LongestDay is an upper bound on the length of a day when clocks are set back.
const LongestDay = 26 * time.Hour

// SplitsUTCHour reports whether any day within a year of now starts inside a UTC hour, as in India.
func (s Settings) SplitsUTCHour(now time.Time) bool {
	for day := -366; day <= 366; day++ {
		if midnight(minute(now.Unix()/60)+minute(day*24*60), s.Zone)%60 != 0 {
			return true
		}
	}
	return false
}

// midnight returns the first minute of the day that contains latest. If clocks are set forward at midnight,
// 0:00 does not exist and the day starts later.
func midnight(latest minute, zone *time.Location) minute {
	date := func(m minute) [3]int {
		year, month, day := time.Unix(int64(m)*60, 0).In(zone).Date()
		return [3]int{year, int(month), day}
	}
	today := date(latest)
	back := sort.Search(int(LongestDay/time.Minute), func(i int) bool { return date(latest-minute(i)) != today })
	return latest - minute(back) + 1
}

// lastHour returns the spans for the last 60 minutes, including the current minute.
func lastHour(latest minute) []store.Span {
	return []store.Span{{Width: store.Minute, From: int32(latest) - 59, Until: int32(latest) + 1, Factor: 1}}
}

// recentMinutes is the length of a page's history, in minutes.
const recentMinutes = 30

// Recent returns the view used for a page's history: the last half hour, with one span per minute.
func Recent() View {
	return View{Name: "history", spans: func(latest minute) (spans []store.Span) {
		for m := latest - recentMinutes + 1; m <= latest; m++ {
			spans = append(spans, store.Span{Width: store.Minute, From: int32(m), Until: int32(m) + 1, Factor: 1})
		}
		return spans
	}}
}

// rising returns spans that extrapolate the last hour to a full day and subtract the preceding 24 hours, so
// that a page with constant popularity scores zero.
func rising(latest minute) []store.Span {
	begun := (latest - 59).hour()
	return []store.Span{
		{Width: store.Minute, From: int32(latest) - 59, Until: int32(latest) + 1, Factor: 24},
		{Width: store.Hour, From: begun - 24, Until: begun, Factor: -1},
	}
}

const (
	// factorDigits is the number of decimal places to which fractional factors are scaled.
	factorDigits = 6
	// maxHalfLives is the age, in half-lives, after which a visit is ignored. Its weight would be 0.4%.
	maxHalfLives = 8
)

// decaying returns spans that halve a visit's weight with every half-life. The current and previous hours are
// weighted per minute. Older visits are treated as if they occurred in the last minute of their hour.
func decaying(latest minute, halfLife time.Duration) []store.Span {
	factor := func(age minute) int64 { return int64(math.Round(1e6 * math.Exp2(-float64(age)/halfLife.Minutes()))) }
	var spans []store.Span
	recent := minute(latest.hour()-1) * 60
	for m := latest; m >= recent; m-- {
		spans = append(spans, store.Span{Width: store.Minute, From: int32(m), Until: int32(m) + 1, Factor: factor(latest - m)})
	}
	oldest := latest.hour() - int32(maxHalfLives*halfLife/time.Hour) + 1
	for h := recent.hour() - 1; h >= oldest; h-- {
		spans = append(spans, store.Span{Width: store.Hour, From: h, Until: h + 1, Factor: factor(latest - (minute(h)*60 + 59))})
	}
	return spans
}
