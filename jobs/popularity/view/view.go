// Package view defines what popular can mean. Each view adds up a page's sums by minute and hour of
// event time, with whole numbers as factors, so that memory and database give the same digits:
//
//   - all-time: all visits, as the article has it;
//   - today: visits since midnight in --time-zone; days on which clocks change have 23 or 25 hours;
//   - hour: visits of the last 60 minutes;
//   - half-life: a visit counts half after --half-life, a quarter after two, and nothing after eight;
//     factors are rounded to a millionth, and visits older than this hour and the one before count as
//     made at the end of their hour;
//   - rising: what a day at the pace of the last 60 minutes would have more than the 24 hours before;
//     only pages that have more.
//
// A view ends with the latest event time, not with a clock's. So it is the same however late it is
// read. If a view needs sums that are not kept, that is an error and never a smaller sum. The default
// --keep-minutes and --keep-hours are enough for all views. In a zone whose midnight is in the middle
// of an hour of UTC, sums by quarter of an hour are kept for 26 hours too, and the view today is
// there from the first midnight after --time-zone was set.
package view

import (
	"fmt"
	"math"
	"sort"
	"time"

	"weir/jobs/behavior"
	"weir/jobs/popularity/store"
)

// View is a way to rank pages.
type View struct {
	// Name is the view's name in requests and answers.
	Name string
	// Digits is the number of digits by which a popularity must be shifted: it is
	// divided by that power of ten.
	Digits int
	// Rising leaves out pages whose popularity is not above zero.
	Rising bool
	spans  func(latest minute) []store.Span
}

// minute is the number of a minute since the beginning of 1970.
type minute int64

func (m minute) hour() int32 { return int32(m / 60) }

// Settings holds the settings that a person can choose.
type Settings struct {
	// Zone is the time zone that determines when a day begins.
	Zone *time.Location
	// HalfLife is the time after which a visit counts half: whole hours from 1 to 240.
	HalfLife time.Duration
}

// All returns the views, the article's first.
func All(s Settings) []View {
	return []View{
		{Name: "all-time", spans: func(minute) []store.Span { return nil }},
		{Name: "today", spans: func(latest minute) []store.Span { return since(midnight(latest, s.Zone), latest) }},
		{Name: "hour", spans: lastHour},
		{Name: "half-life", Digits: factorDigits, spans: func(latest minute) []store.Span { return decaying(latest, s.HalfLife) }},
		{Name: "rising", Rising: true, spans: rising},
	}
}

// OnSpark is the view of all time as a job on Spark counts it, which ranks the pages itself.
const OnSpark = "spark"

// Plan implements store.Plan.
func (v View) Plan(kept store.Kept) ([]store.Span, error) {
	spans := v.spans(minute(kept.Latest / time.Minute.Milliseconds()))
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

// quarter is the number of minutes in a quarter of an hour.
const quarter = 15

// inMinutes returns the same quarters of an hour by minute.
func inMinutes(s store.Span) store.Span {
	return store.Span{Width: store.Minute, From: s.From * quarter, Until: s.Until * quarter, Factor: s.Factor}
}

// lacks returns a *MissingError if part of a span has expired.
func (v View) checkRetained(s store.Span, kept store.Kept) error {
	from, flag := kept.MinutesFrom, "--keep-minutes"
	switch s.Width {
	case store.Quarter:
		return nil
	case store.Hour:
		from, flag = kept.HoursFrom, "--keep-hours"
	}
	if from > 0 && s.From < from { // at 0 nothing has fallen out yet
		return &MissingError{View: v.Name, Width: s.Width, From: s.From, Flag: flag}
	}
	return nil
}

// Shown returns the ranked pages that belong to the view.
func (v View) Filter(ranked []store.Scored) []store.Scored {
	if !v.Rising {
		return ranked
	}
	n := sort.Search(len(ranked), func(i int) bool { return ranked[i].Popularity.Compare(behavior.Popularity{}) <= 0 })
	return ranked[:n]
}

// MissingError means that a view needs sums that are not kept, or not yet.
type MissingError struct {
	View  string
	Width store.Width
	From  int32 // the first bucket that it needs
	Flag  string
}

func (e *MissingError) Error() string {
	return fmt.Sprintf("the view %s needs the sums by %s from %s on, which are not kept: see %s",
		e.View, e.Width, e.Width.Start(e.From).Format("2006-01-02 15:04 UTC"), e.Flag)
}

// since returns the spans from one minute on. If that minute is not an hour's first, as
// at midnight in India, the rest of that hour comes by quarter.
func since(from, latest minute) []store.Span {
	whole := (from + 59) / 60 // the first hour that is all in it
	spans := []store.Span{{Width: store.Hour, From: int32(whole), Until: latest.hour() + 1, Factor: 1}}
	switch {
	case from%60 == 0:
	case from%quarter == 0:
		spans = append(spans, store.Span{Width: store.Quarter, From: int32(from / quarter), Until: int32(whole * 60 / quarter), Factor: 1})
	default: // clocks of the 19th century
		spans = append(spans, store.Span{Width: store.Minute, From: int32(from), Until: int32(whole * 60), Factor: 1})
	}
	return spans
}

// LongestDay is longer than a day on which clocks are set back.
const LongestDay = 26 * time.Hour

// Divides reports whether some day of the year before or after begins inside an hour of
// UTC, as in India.
func (s Settings) SplitsUTCHour(now time.Time) bool {
	for day := -366; day <= 366; day++ {
		if midnight(minute(now.Unix()/60)+minute(day*24*60), s.Zone)%60 != 0 {
			return true
		}
	}
	return false
}

// midnight returns the first minute of a minute's day. If clocks are set forward at
// midnight there is no 0:00, and the day begins later.
func midnight(latest minute, zone *time.Location) minute {
	date := func(m minute) [3]int {
		year, month, day := time.Unix(int64(m)*60, 0).In(zone).Date()
		return [3]int{year, int(month), day}
	}
	today := date(latest)
	back := sort.Search(int(LongestDay/time.Minute), func(i int) bool { return date(latest-minute(i)) != today })
	return latest - minute(back) + 1
}

// lastHour returns the spans of the last 60 minutes, including the one under way.
func lastHour(latest minute) []store.Span {
	return []store.Span{{Width: store.Minute, From: int32(latest) - 59, Until: int32(latest) + 1, Factor: 1}}
}

// recentMinutes is the length of a page's history.
const recentMinutes = 30

// Recent returns the view of the last half hour, a span a minute, for the history of one page.
func Recent() View {
	return View{Name: "history", spans: func(latest minute) (spans []store.Span) {
		for m := latest - recentMinutes + 1; m <= latest; m++ {
			spans = append(spans, store.Span{Width: store.Minute, From: int32(m), Until: int32(m) + 1, Factor: 1})
		}
		return spans
	}}
}

// rising returns spans whose sum is a day at the last hour's pace, less the 24 hours
// before that hour: an always popular page does not rise.
func rising(latest minute) []store.Span {
	begun := (latest - 59).hour()
	return []store.Span{
		{Width: store.Minute, From: int32(latest) - 59, Until: int32(latest) + 1, Factor: 24},
		{Width: store.Hour, From: begun - 24, Until: begun, Factor: -1},
	}
}

const (
	// millionth is the unit of factors that are no whole numbers.
	factorDigits = 6
	// lives is the number of half-lives after which a visit no longer counts: it
	// would be 0.4%.
	maxHalfLives = 8
)

// fading counts a visit half after each half-life. Those of this hour and the one before
// are counted by minute, others as if they had been made in the last minute of their hour.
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
