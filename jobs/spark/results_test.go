package spark

import (
	"encoding/json"
	"maps"
	"net/http"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/jackc/pgx/v5"

	"weir/jobs/behavior"
	"weir/jobs/popularity/snapshot"
	"weir/jobs/popularity/web"
)

// stored returns the totals that the job wrote to PostgreSQL, keyed like page messages in the snapshot topic.
func stored(t *testing.T, url string) map[string]behavior.Sums {
	t.Helper()
	c, err := pgx.Connect(t.Context(), url)
	if err != nil {
		t.Fatal(err)
	}
	defer c.Close(t.Context())
	rows, err := c.Query(t.Context(), `SELECT partition, page, json_build_object('n', n, 'clicks', clicks, 'stayNano', stay_nano, 'like', likes)::text FROM weir_page`)
	if err != nil {
		t.Fatal(err)
	}
	all := map[string]behavior.Sums{}
	var partition int32
	var page, text string
	_, err = pgx.ForEachRow(rows, []any{&partition, &page, &text}, func() error {
		var sums behavior.Sums
		err := json.Unmarshal([]byte(text), &sums)
		all[snapshot.PageKey(partition, page)] = sums
		return err
	})
	if err != nil {
		t.Fatal(err)
	}
	return all
}

// total is a page's row in the Parquet output: its totals across all partitions and its popularity.
type total struct {
	Sums       behavior.Sums
	Popularity string
}

func totals(t *testing.T, sums map[string]behavior.Sums) map[string]total {
	t.Helper()
	all := map[string]total{}
	for key, s := range sums {
		_, page, _ := strings.Cut(key, "/")
		one := all[page]
		if err := one.Sums.Add(s); err != nil {
			t.Fatal(err)
		}
		one.Popularity = behavior.Article().Popularity(one.Sums).String()
		all[page] = one
	}
	return all
}

// written waits until the newest Parquet file has the expected number of visits, and returns its rows.
func written(t *testing.T, j job, want map[string]total) (rows map[string]total) {
	t.Helper()
	visits := func(all map[string]total) (n int64) {
		for _, one := range all {
			n += one.Sums.N
		}
		return n
	}
	last := ""
	waitFor(t, "Parquet has all visits", func() bool {
		files, err := filepath.Glob(j.dir + "/state/results/time=*/*.parquet")
		if err != nil || len(files) == 0 || slices.Max(files) == last {
			return false
		}
		last = slices.Max(files)
		rows = map[string]total{}
		lines := json.NewDecoder(strings.NewReader(run(t, "java", "-XX:TieredStopAtLevel=1", "-cp", j.home+"/jars/*", "testdata/PrintParquet.java", last)))
		for lines.More() {
			var row struct {
				Page string
				total
			}
			if err := lines.Decode(&row); err != nil {
				t.Fatal(err)
			}
			popularity, ok := behavior.PopularityOf(row.Popularity)
			if !ok {
				t.Fatalf("page %q has popularity %s", row.Page, row.Popularity)
			}
			row.Popularity = popularity.String()
			rows[row.Page] = row.total
		}
		return visits(rows) == visits(want)
	})
	return rows
}

// wantEqual compares two maps and reports the first few differences.
func wantEqual[V comparable](t *testing.T, what string, got, want map[string]V) {
	t.Helper()
	all := maps.Clone(got)
	maps.Copy(all, want)
	const maxReported = 10
	different := 0
	for _, key := range slices.Sorted(maps.Keys(all)) {
		if got[key] == want[key] {
			continue
		}
		if different++; different <= maxReported {
			t.Errorf("%s: %q is %v, want %v", what, key, got[key], want[key])
		}
	}
	if different > maxReported {
		t.Errorf("%s: %d of %d are different", what, different, len(all))
	}
}

// fetchTop returns the top ten pages of a view from the Go calculator's API, or nil if they are not available
// yet.
func fetchTop(t *testing.T, address, view string) []web.Page {
	t.Helper()
	r, err := http.Get("http://" + address + "/v1/top?view=" + view)
	if err != nil {
		t.Fatal(err)
	}
	defer r.Body.Close()
	var top web.Top
	if err := json.NewDecoder(r.Body).Decode(&top); err != nil {
		t.Fatal(err)
	}
	return top.Pages
}
