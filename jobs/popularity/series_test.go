package popularity

import (
	"context"
	"fmt"
	"maps"
	"math/rand/v2"
	"strings"
	"testing"
	"time"

	"weir/jobs/popularity/store"
)

const (
	minute = int64(time.Minute / time.Millisecond)
	hour   = int64(time.Hour / time.Millisecond)
)

// ledgerAt opens a ledger with the given retention and a fixed clock. Close it before reopening the same
// directory.
func ledgerAt(t *testing.T, dir string, keep Retention, now int64) *Ledger {
	t.Helper()
	l, err := openKeeping(dir, keep, func() time.Time { return time.UnixMilli(now) }, 0, 1)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = l.store.Close(context.Background()) })
	return l
}

// counts returns the message count per page and bucket for one bucket width.
func counts(l *Ledger, width store.Width) map[string]int64 {
	shard := l.Shard(0)
	found := map[string]int64{}
	for b, pages := range shard.seriesFor(width).buckets {
		for slot, sums := range pages {
			found[fmt.Sprintf("%s@%d", shard.names.of(slot), b)] = sums.N
		}
	}
	return found
}

// recountBuckets computes the expected counts directly from the retention rule: only the last keep buckets,
// ending at the latest visit, are retained.
func recountBuckets(all []visit, width int64, keep int64) map[string]int64 {
	latest := int64(0)
	for _, v := range all {
		latest = max(latest, v.time/width)
	}
	found := map[string]int64{}
	for _, v := range all {
		if b := v.time / width; b > latest-keep {
			found[fmt.Sprintf("%s@%d", v.page, b)]++
		}
	}
	return found
}

func TestBuckets_MatchRecountWithOutOfOrderTimestamps(t *testing.T) {
	rng := rand.New(rand.NewPCG(1, 2))
	for _, c := range []struct {
		name string
		// late is the maximum age of a visit, and step the maximum amount by which the clock advances per
		// visit.
		late, step int64
	}{
		{"in order", 1, 7_000},
		{"a little out of order", 90_000, 5_000},
		{"far out of order", 5 * hour, 60_000},
		{"catching up", 3 * hour, 10 * minute},
	} {
		t.Run(c.name, func(t *testing.T) {
			dir := t.TempDir()
			keep := Retention{Minutes: 7 * time.Minute, Quarters: time.Hour, Hours: 3 * time.Hour}
			var all []visit
			clock := 10 * hour
			for range 4 { // process restarts
				l := ledgerAt(t, dir, keep, clock+1000*hour)
				for range 5 { // commits per run
					var some []visit
					for range 40 {
						clock += rng.Int64N(c.step)
						some = append(some, visit{clock - rng.Int64N(c.late), fmt.Sprintf("p%d", rng.IntN(4))})
					}
					apply(t, l, 0, visits(t, int64(len(all)), some...))
					all = append(all, some...)
					commit(t, l)
					for width, keep := range map[store.Width]int64{store.Minute: 7, store.Quarter: 4, store.Hour: 3} {
						want := recountBuckets(all, width.Duration().Milliseconds(), keep)
						if got := counts(l, width); !maps.Equal(got, want) {
							t.Fatalf("%ss after %d visits: got %v, want %v", width, len(all), got, want)
						}
					}
				}
				if err := l.store.Close(context.Background()); err != nil {
					t.Fatal(err)
				}
			}
			stored := ledgerAt(t, dir, keep, clock+1000*hour)
			if got, want := counts(stored, store.Minute), recountBuckets(all, minute, 7); !maps.Equal(got, want) {
				t.Errorf("after the last start: got %v, want %v", got, want)
			}
		})
	}
}

func TestBuckets_RetentionCanChangeBetweenRuns(t *testing.T) {
	dir := t.TempDir()
	next := int64(0)
	for _, c := range []struct {
		name           string
		keep           Retention
		time           int64 // timestamp of the single visit
		minutes, hours string
	}{
		{"hours only", Retention{Hours: 2 * time.Hour}, 5 * hour, "map[]", "map[p@5:1]"},
		{"minutes too, starting with the next minute", Retention{Minutes: 3 * time.Minute, Hours: 2 * time.Hour}, 5*hour + minute, "map[p@301:1]", "map[p@5:2]"},
		{"fewer minutes", Retention{Minutes: time.Minute, Hours: 2 * time.Hour}, 5*hour + 2*minute, "map[p@302:1]", "map[p@5:3]"},
		{"no buckets", Retention{}, 6 * hour, "map[]", "map[]"},
		{"hours again, except the partially counted hour", Retention{Hours: 2 * time.Hour}, 6*hour + 1, "map[]", "map[]"},
		{"the next hour", Retention{Hours: 2 * time.Hour}, 7 * hour, "map[]", "map[p@7:1]"},
	} {
		l := ledgerAt(t, dir, c.keep, c.time)
		apply(t, l, 0, visits(t, next, visit{c.time, "p"}))
		next++
		commit(t, l)
		if minutes, hours := fmt.Sprint(counts(l, store.Minute)), fmt.Sprint(counts(l, store.Hour)); minutes != c.minutes || hours != c.hours {
			t.Errorf("%s: minutes %s, hours %s; want %s, %s", c.name, minutes, hours, c.minutes, c.hours)
		}
		if all := pagesOf(l, 0)["p"].N; all != next {
			t.Errorf("%s: %d messages of all time, want %d", c.name, all, next)
		}
		if err := l.store.Close(context.Background()); err != nil {
			t.Fatal(err)
		}
	}
}

// An older version without quarter-hour buckets omits QuartersFrom from the positions that it writes.
func TestBuckets_QuartersStartAtNextBoundaryAfterUpgrade(t *testing.T) {
	dir, keep := t.TempDir(), Retention{Hours: 2 * time.Hour, Quarters: time.Hour}
	l := ledgerAt(t, dir, keep, 5*hour)
	apply(t, l, 0, visits(t, 0, visit{5 * hour, "p"}))
	commit(t, l)
	older := l.Position(0)
	older.QuartersFrom = 0
	if err := l.store.Begin(t.Context(), l.identity, map[int32]store.Position{0: older}); err != nil {
		t.Fatal(err)
	}
	if err := l.store.Close(t.Context()); err != nil {
		t.Fatal(err)
	}
	l = ledgerAt(t, dir, keep, 5*hour)
	if got, want := l.kept().QuartersFrom, int32(5*4+1); got != want {
		t.Errorf("after an older program, quarters are kept from %d on, want %d", got, want)
	}
	apply(t, l, 0, visits(t, 1, visit{5*hour + 14*minute, "p"}, visit{5*hour + 15*minute, "p"}))
	commit(t, l)
	if got := fmt.Sprint(counts(l, store.Quarter)); got != "map[p@21:1]" {
		t.Errorf("quarters %s", got)
	}
}

func TestBuckets_FutureTimestampDoesNotExpireBuckets(t *testing.T) {
	l := ledgerAt(t, t.TempDir(), testKeep, 10*hour)
	apply(t, l, 0, visits(t, 0, visit{10 * hour, "p"}, visit{11*hour + 1, "future"}, visit{11 * hour, "ahead"}))
	done := commit(t, l)
	if got := fmt.Sprint(counts(l, store.Hour)); done.Future != 1 || got != "map[ahead@11:1 p@10:1]" {
		t.Errorf("%d records from the future, hours %s", done.Future, got)
	}
	if pagesOf(l, 0)["future"].N != 1 {
		t.Error("a record from the future does not count in the sums of all time")
	}
}

func TestBuckets_MissingTimestampUsesArrivalTime(t *testing.T) {
	l := ledgerAt(t, t.TempDir(), testKeep, 10*hour)
	chunk := visits(t, 0, visit{-1, "p"})
	apply(t, l, 0, chunk)
	commit(t, l)
	if got := fmt.Sprint(counts(l, store.Minute)); got != "map[p@600:1]" {
		t.Errorf("minutes %s", got)
	}
}

func TestTop_Window(t *testing.T) {
	l := ledgerAt(t, t.TempDir(), Retention{Minutes: 30 * time.Minute, Hours: 5 * time.Hour}, 10*hour)
	apply(t, l, 0, visits(t, 0, visit{9 * hour, "old"}, visit{9 * hour, "old"}, visit{10*hour - 2*minute, "p"}, visit{10 * hour, "q"}))
	apply(t, l, 1, visits(t, 0, visit{9*hour + 50*minute, "q"}))
	commit(t, l)
	for _, c := range []struct {
		window time.Duration
		want   string
	}{
		{0, "old=1.6 q=1.6 p=0.8"},
		{time.Minute, "q=0.8"},
		{3 * time.Minute, "p=0.8 q=0.8"},
		{11 * time.Minute, "q=1.6 p=0.8"},
		{2 * time.Hour, "old=1.6 q=1.6 p=0.8"},
	} {
		var got []string
		for _, r := range top(t, l, 9, c.window) {
			got = append(got, r.Page+"="+r.Popularity.String())
		}
		if strings.Join(got, " ") != c.want {
			t.Errorf("window %s: %v, want %s", c.window, got, c.want)
		}
	}
}
