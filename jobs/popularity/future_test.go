package popularity

import (
	"reflect"
	"testing"
	"time"

	"weir/jobs/fetch"
	"weir/jobs/fetch/fetchtest"
	"weir/jobs/popularity/store"
	"weir/jobs/popularity/store/postgres"
	"weir/jobs/popularity/view"
)

// The visit from the future is on the next day, and would also expire the oldest buckets of the half-life view.
func TestRank_FutureVisitChangesNoView(t *testing.T) {
	now := time.Date(2026, 10, 25, 23, 30, 0, 0, time.UTC)
	shared, err := postgres.Open(t.Context(), server.URL(t), "a", false)
	if err != nil {
		t.Fatal(err)
	}
	defer shared.Close(t.Context())
	id := store.Identity{Format: store.Format, State: "s", Topic: "t"}
	if err := shared.Begin(t.Context(), id, nil); err != nil {
		t.Fatal(err)
	}
	keep := Retention{Minutes: 2 * time.Hour, Hours: 48 * time.Hour}
	l, err := take(t.Context(), shared, id, keep, func() time.Time { return now }, 0)
	if err != nil {
		t.Fatal(err)
	}
	send := func(value string, ahead time.Duration) {
		next := l.Shard(0).Next()
		chunk, err := fetch.Parse(fetchtest.Values(next, now.Add(ahead).UnixMilli(), value).Bytes(), next)
		if err != nil {
			t.Fatal(err)
		}
		apply(t, l, 0, chunk)
		commit(t, l)
	}
	leaders := func() map[string]store.Scored {
		all := map[string]store.Scored{}
		for _, v := range view.All(view.Settings{Zone: time.UTC, HalfLife: 6 * time.Hour}) {
			r, err := l.Rank(1, testWeights, v.Plan(now))
			if err != nil || len(r.Pages) != 1 {
				t.Fatalf("%s: got %v and %v, want a page", v.Name, r.Pages, err)
			}
			all[v.Name] = r.Pages[0]
		}
		return all
	}
	send("/best|5|0|0", -5*time.Hour)
	send("/best|600|0|0", -59*time.Minute)
	send("/best|51|0|0", 0)
	before := leaders()
	for name, got := range before {
		want := store.Counts{Visits: 3, Clicks: 656}
		if name == "hour" || name == "rising" {
			want = store.Counts{Visits: 2, Clicks: 651}
		}
		if got.Counts != want {
			t.Errorf("%s: got %+v, want %+v", name, got.Counts, want)
		}
	}

	send("/early|1|0|0", 59*time.Minute)
	if after := leaders(); !reflect.DeepEqual(after, before) {
		t.Errorf("got %+v, want %+v", after, before)
	}
	if got := top(t, l, 9, time.Hour); len(got) != 1 || got[0].Sums.Clicks != 651 {
		t.Errorf("window: got %+v, want only /best with 651 clicks", got)
	}
	got, _, err := shared.Top(t.Context(), 9, testWeights, store.Minute, 60, now)
	if err != nil || len(got) != 1 || got[0].Clicks != 651 {
		t.Errorf("window in PostgreSQL: got %+v and %v, want only /best with 651 clicks", got, err)
	}

	now = now.Add(time.Hour)
	if got := leaders()["today"].Page; got != "/early" {
		t.Errorf("an hour later: got %s, want /early", got)
	}
}
