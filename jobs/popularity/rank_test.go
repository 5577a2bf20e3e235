package popularity

import (
	"fmt"
	"math/big"
	"math/rand/v2"
	"reflect"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/jackc/pgx/v5"

	"weir/jobs/behavior"
	"weir/jobs/fetch"
	"weir/jobs/fetch/fetchtest"
	"weir/jobs/popularity/store"
	"weir/jobs/popularity/store/disk"
	"weir/jobs/popularity/store/postgres"
	"weir/jobs/popularity/view"
)

// The in-memory ledger and the shared database must produce identical results for every view. The "today" view
// is also checked against a direct count.
func TestRank_MemoryMatchesDatabase(t *testing.T) {
	keep := Retention{Minutes: 3 * time.Hour, Quarters: view.LongestDay, Hours: 60 * time.Hour}
	india := time.FixedZone("India", int((5*time.Hour + 30*time.Minute).Seconds())) // midnight falls inside a UTC hour
	latest := time.Date(2026, 10, 25, 13, 20, 0, 0, india)
	clock := func() time.Time { return latest }
	onDisk, err := disk.Open(t.TempDir(), false, discardLogger())
	if err != nil {
		t.Fatal(err)
	}
	url := server.URL(t)
	shared, err := postgres.Open(t.Context(), url, "a", false)
	if err != nil {
		t.Fatal(err)
	}
	var ledgers []*Ledger
	for _, s := range []store.Store{onDisk, shared} {
		id := store.Identity{Format: store.Format, State: "s", Topic: "t"}
		if err := s.Begin(t.Context(), id, nil); err != nil {
			t.Fatal(err)
		}
		l, err := take(t.Context(), s, id, keep, clock, 0, 1)
		if err != nil {
			t.Fatal(err)
		}
		t.Cleanup(func() { _ = s.Close(t.Context()) })
		ledgers = append(ledgers, l)
	}
	today := map[string]*big.Rat{}
	rng := rand.New(rand.NewPCG(5, 5))
	for partition := range int32(2) {
		chunk := randomChunk(t, rng, latest, today)
		for _, l := range ledgers {
			apply(t, l, partition, chunk)
			commit(t, l)
		}
	}
	for _, v := range view.All(view.Settings{Zone: india, HalfLife: 6 * time.Hour}) {
		ours, err := ledgers[0].Rank(20, testWeights, v.Plan(latest))
		if err != nil {
			t.Fatal(err)
		}
		theirs, err := shared.Rank(t.Context(), 20, testWeights, v.Plan(latest))
		if err != nil || !reflect.DeepEqual(ours, theirs) || len(ours.Pages) != 20 {
			t.Errorf("%s: the database has %v\n%+v, want\n%+v", v.Name, err, theirs, ours)
		}
		for _, p := range ours.Pages {
			if sum := sumDecimals(t, p.Clicks.String(), p.Stay.String(), p.Likes.String()); sum.Cmp(sumDecimals(t, p.Popularity.String())) != 0 {
				t.Errorf("%s: the parts of %+v are %s", v.Name, p, sum)
			}
		}
		if v.Name == "today" {
			wantRanked(t, ours.Pages, today)
		}
	}
	wantQueried(t, shared, url, ledgers[0])
	for i := range 30 {
		page := fmt.Sprintf("page%d", i)
		ours, err := ledgers[0].History(page, testWeights, view.Recent().Plan(latest))
		if err != nil {
			t.Fatal(err)
		}
		theirs, err := shared.History(t.Context(), page, testWeights, view.Recent().Plan(latest))
		if err != nil || !reflect.DeepEqual(ours, theirs) {
			t.Errorf("%s: the database has %v\n%+v, want\n%+v", page, err, theirs, ours)
		}
	}
}

// wantQueried checks that the weir_popularity SQL view matches the in-memory ranking.
func wantQueried(t *testing.T, shared *postgres.Store, url string, l *Ledger) {
	t.Helper()
	for _, weights := range []string{"1,1,1", testWeights.String()} { // the most recently set weights apply
		w, err := behavior.ParseWeights(weights)
		if err == nil {
			err = shared.SetWeights(t.Context(), w)
		}
		if err != nil {
			t.Fatal(err)
		}
	}
	db, err := pgx.Connect(t.Context(), url)
	if err != nil {
		t.Fatal(err)
	}
	defer db.Close(t.Context())
	rows, err := db.Query(t.Context(), `SELECT page, popularity::text FROM weir_popularity ORDER BY popularity DESC, page LIMIT 20`)
	if err != nil {
		t.Fatal(err)
	}
	want := top(t, l, 20, 0)
	var page, popularity string
	i := 0
	if _, err := pgx.ForEachRow(rows, []any{&page, &popularity}, func() error {
		if want[i].Page != page || sumDecimals(t, popularity).Cmp(sumDecimals(t, want[i].Popularity.String())) != 0 {
			t.Errorf("place %d: the query has %s with %s, want %v", i+1, page, popularity, want[i])
		}
		i++
		return nil
	}); err != nil || i != 20 {
		t.Errorf("%d rows, %v", i, err)
	}
}

// randomChunk returns a chunk of visits from the last two and a half days, in random order. It adds the
// popularity of the last day's visits to today, by page.
func randomChunk(t *testing.T, rng *rand.Rand, latest time.Time, today map[string]*big.Rat) fetch.Chunk {
	t.Helper()
	batch := fetchtest.Batch{Last: 999}
	for offset := range int64(1000) {
		at := latest.Add(-time.Duration(rng.Int64N(int64(59 * time.Hour))))
		switch {
		case offset == 0:
			at = latest // fixes event time, and so the retention window, from the start
		case offset%3 == 0:
			at = latest.Add(-time.Duration(rng.Int64N(int64(time.Hour))))
		}
		page, clicks, stay, like := fmt.Sprintf("page%d", rng.IntN(30)), rng.IntN(6), rng.IntN(10_000), rng.IntN(3)-1
		batch.Records = append(batch.Records, fetchtest.Record{
			Offset: offset, Time: at.UnixMilli(), Value: fmt.Appendf(nil, "%s|%d|%d.%03d|%d", page, clicks, stay/1000, stay%1000, like),
		})
		if at.Format(time.DateOnly) == latest.Format(time.DateOnly) {
			if today[page] == nil {
				today[page] = new(big.Rat)
			}
			today[page].Add(today[page], big.NewRat(int64(800*clicks+1000*like)*1000+int64(800*stay), 1_000_000))
		}
	}
	chunk, err := fetch.Parse(batch.Bytes(), 0)
	if err != nil {
		t.Fatal(err)
	}
	return chunk
}

// sumDecimals returns the exact sum of decimal strings.
func sumDecimals(t *testing.T, decimals ...string) *big.Rat {
	t.Helper()
	sum := new(big.Rat)
	for _, text := range decimals {
		n, ok := new(big.Rat).SetString(text)
		if !ok {
			t.Fatalf("%q is no number", text)
		}
		sum.Add(sum, n)
	}
	return sum
}

// wantRanked checks that got is a prefix of the expected ranking.
func wantRanked(t *testing.T, got []store.Scored, want map[string]*big.Rat) {
	t.Helper()
	var pages []string
	for page := range want {
		pages = append(pages, page)
	}
	slices.SortFunc(pages, func(a, b string) int {
		if c := want[b].Cmp(want[a]); c != 0 {
			return c
		}
		return strings.Compare(a, b)
	})
	for i, p := range got {
		if p.Page != pages[i] || sumDecimals(t, p.Popularity.String()).Cmp(want[pages[i]]) != 0 {
			t.Errorf("place %d: got %s with %s, want %s with %s", i+1, p.Page, p.Popularity, pages[i], want[pages[i]].FloatString(9))
		}
	}
}
