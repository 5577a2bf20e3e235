package view

import (
	"errors"
	"math"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"
	"time"
	_ "time/tzdata" // test hosts may have no time zone database

	"weir/jobs/behavior"
	"weir/jobs/popularity/store"
)

func zone(t *testing.T, name string) *time.Location {
	t.Helper()
	z, err := time.LoadLocation(name)
	if err != nil {
		t.Fatal(err)
	}
	return z
}

// sumViaBuckets scores visits the way the calculator does: it groups them into buckets and then applies the
// view's spans.
func sumViaBuckets(t *testing.T, v View, latest time.Time, visits []time.Time) int64 {
	t.Helper()
	type key struct {
		width  store.Width
		bucket int32
	}
	buckets := map[key]int64{}
	for _, at := range visits {
		buckets[key{store.Minute, int32(at.Unix() / 60)}]++
		buckets[key{store.Quarter, int32(at.Unix() / 900)}]++
		buckets[key{store.Hour, int32(at.Unix() / 3600)}]++
	}
	spans, err := v.Plan(latest)(store.Kept{
		Latest:       latest.UnixMilli(),
		MinutesFrom:  int32(latest.Add(-2*time.Hour).Unix()/60) + 1,
		QuartersFrom: int32(latest.Add(-LongestDay).Unix()/900) + 1,
		HoursFrom:    int32(latest.Add(-80*time.Hour).Unix()/3600) + 1,
	})
	if err != nil {
		t.Fatal(err)
	}
	if len(spans) == 0 {
		return int64(len(visits))
	}
	sum := int64(0)
	for _, s := range spans {
		for b := s.From; b < s.Until; b++ {
			sum += s.Factor * buckets[key{s.Width, b}]
		}
	}
	return sum
}

// counts maps each view to a reference function that computes a visit's weight directly from its timestamp.
var counts = map[string]func(s Settings, latest, at time.Time) float64{
	"all-time": func(Settings, time.Time, time.Time) float64 { return 1 },
	"today": func(s Settings, latest, at time.Time) float64 {
		return when(at.In(s.Zone).Format(time.DateOnly) == latest.In(s.Zone).Format(time.DateOnly))
	},
	"hour": func(_ Settings, latest, at time.Time) float64 {
		return when(latest.Truncate(time.Minute).Sub(at.Truncate(time.Minute)) < time.Hour)
	},
	"half-life": func(s Settings, latest, at time.Time) float64 {
		recent := latest.Truncate(time.Hour).Add(-time.Hour)
		if at.Before(recent) {
			at = at.Truncate(time.Hour).Add(59 * time.Minute)
		}
		if latest.Truncate(time.Hour).Sub(at.Truncate(time.Hour)) >= 8*s.HalfLife {
			return 0
		}
		age := latest.Truncate(time.Minute).Sub(at.Truncate(time.Minute))
		return math.Round(1_000_000 * math.Pow(0.5, age.Hours()/s.HalfLife.Hours()))
	},
	"rising": func(_ Settings, latest, at time.Time) float64 {
		begun := latest.Truncate(time.Minute).Add(-59 * time.Minute)
		before := begun.Truncate(time.Hour).Sub(at.Truncate(time.Hour))
		return 24*when(!at.Before(begun)) - when(before > 0 && before <= 24*time.Hour)
	},
}

func when(b bool) float64 {
	if b {
		return 1
	}
	return 0
}

// Every view must match a per-visit count, including on days with unusual time zone transitions.
func TestViews_MatchPerVisitCount(t *testing.T) {
	rng := rand.New(rand.NewPCG(4, 2))
	for _, c := range []struct{ name, zone, day string }{
		{"an ordinary day", "Asia/Shanghai", "2026-05-05"},
		{"23 hours", "Europe/Berlin", "2026-03-29"},
		{"25 hours", "Europe/Berlin", "2026-10-25"},
		{"a day that begins at 1:00", "America/Havana", "2026-03-08"},
		{"the day after a day without 0:00", "Asia/Beirut", "2026-03-30"},
		{"half an hour", "Asia/Kolkata", "2026-05-05"},
		{"three quarters of an hour", "Asia/Kathmandu", "2026-05-05"},
		{"clocks that are set back by half an hour", "Australia/Lord_Howe", "2026-04-05"},
		{"the day after a skipped day", "Pacific/Apia", "2011-12-31"},
		{"a fractional negative UTC offset", "America/St_Johns", "2026-03-08"},
	} {
		t.Run(c.name, func(t *testing.T) {
			s := Settings{Zone: zone(t, c.zone), HalfLife: time.Duration(1+rng.IntN(9)) * time.Hour}
			day, err := time.ParseInLocation(time.DateTime, c.day+" 12:00:00", s.Zone)
			if err != nil {
				t.Fatal(err)
			}
			for range 60 {
				latest := day.Add(time.Duration(rng.Int64N(int64(28*time.Hour))) - 14*time.Hour)
				var visits []time.Time
				for range 400 {
					back := time.Duration(rng.Int64N(int64(30 * time.Hour)))
					if rng.IntN(3) == 0 {
						back /= 20 // bias toward recent visits
					}
					visits = append(visits, latest.Add(-back))
				}
				for _, v := range All(s) {
					want := 0.0
					for _, at := range visits {
						want += counts[v.Name](s, latest, at)
					}
					if got := sumViaBuckets(t, v, latest, visits); got != int64(want) {
						t.Fatalf("%s at %s, half-life %s: got %d, want %.0f", v.Name, latest.In(s.Zone), s.HalfLife, got, want)
					}
				}
			}
		})
	}
}

func TestPlan_FailsIfBucketsAreNotRetained(t *testing.T) {
	latest := time.Date(2026, 5, 5, 12, 30, 0, 0, time.UTC)
	hour, minute := int32(latest.Unix()/3600), int32(latest.Unix()/60)
	for _, c := range []struct {
		zone                     string
		minutes, quarters, hours int32 // number of retained buckets
		refused                  string
	}{
		{"UTC", 120, 0, 48, ""},
		{"UTC", 120, 0, 12, "today half-life rising"},
		{"UTC", 30, 0, 48, "hour half-life rising"},
		{"Asia/Kolkata", 120, 104, 48, ""}, // midnight is on a half hour in UTC
		{"Asia/Kolkata", 120, 71, 48, "today"},
		{"Asia/Kolkata", 25 * 60, 0, 48, ""}, // minute buckets can substitute for quarter-hour buckets
	} {
		var refused []string
		for _, v := range All(Settings{Zone: zone(t, c.zone), HalfLife: 6 * time.Hour}) {
			_, err := v.Plan(latest)(store.Kept{
				Latest: latest.UnixMilli(), MinutesFrom: minute - c.minutes + 1, QuartersFrom: minute/15 - c.quarters + 1, HoursFrom: hour - c.hours + 1,
			})
			var missing *MissingError
			if errors.As(err, &missing) && strings.Contains(err.Error(), v.Name) && strings.Contains(err.Error(), "--keep-") {
				refused = append(refused, v.Name)
			} else if err != nil {
				t.Error(err)
			}
		}
		if got := strings.Join(refused, " "); got != c.refused {
			t.Errorf("%+v: refused are %q", c, got)
		}
	}
}

func TestSplitsUTCHour(t *testing.T) {
	now := time.Date(2026, 12, 20, 0, 0, 0, 0, time.UTC)
	for name, want := range map[string]bool{
		"UTC": false, "Asia/Shanghai": false, "Europe/Berlin": false, "America/Havana": false,
		"Asia/Kolkata": true, "Asia/Kathmandu": true, "America/St_Johns": true,
		"Australia/Lord_Howe": true, // only for half of the year
	} {
		if got := (Settings{Zone: zone(t, name)}).SplitsUTCHour(now); got != want {
			t.Errorf("%s: got %v, want %v", name, got, want)
		}
	}
}

func TestFilter_RisingKeepsOnlyPositivePages(t *testing.T) {
	ranked := []store.Scored{{Page: "up", Popularity: popularity(1)}, {Page: "level"}, {Page: "down", Popularity: popularity(-1)}}
	for _, v := range All(Settings{Zone: time.UTC, HalfLife: time.Hour}) {
		want := 3
		if v.Name == "rising" {
			want = 1
		}
		if got := v.Filter(ranked); !slices.Equal(got, ranked[:want]) {
			t.Errorf("%s shows %v, want the first %d", v.Name, got, want)
		}
	}
}

func popularity(likes int64) behavior.Popularity {
	return behavior.Article().Popularity(behavior.Sums{N: 1, Like: likes})
}
