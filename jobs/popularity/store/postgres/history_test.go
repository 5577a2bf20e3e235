package postgres

import (
	"context"
	"errors"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/jackc/pgx/v5"

	"weir/jobs/behavior"
	"weir/jobs/popularity/store"
	"weir/jobs/popularity/view"
)

func TestHistory_LargeTotalsDoNotOverflow(t *testing.T) {
	s, _ := newStore(t, "a")
	share(t, s, 0)
	const now, clicks = 100, 1e12
	c := s.NewCommit()
	if err := errors.Join(c.Position(0, store.Position{Next: 1, Latest: now * 60_000}),
		c.Bucket(store.Minute, 0, now, []byte("p"), behavior.Sums{N: 1, Clicks: clicks, Like: -clicks}), c.Apply(t.Context())); err != nil {
		t.Fatal(err)
	}
	h, err := s.History(t.Context(), "p", behavior.Article(), view.Recent().Plan(time.Now()))
	if err != nil {
		t.Fatal(err)
	}
	if got := h.Popularities[len(h.Popularities)-1].String(); got != "-200000000000.0" {
		t.Errorf("its last minute has %s, want -200000000000.0", got)
	}
}

// The query plan depends on table statistics, so check it both before and after ANALYZE.
func TestHistory_UsesIndexLookup(t *testing.T) {
	s, _ := newStore(t, "a")
	exec := func(sql string) {
		t.Helper()
		if _, err := s.pool.Exec(t.Context(), sql); err != nil {
			t.Fatal(err)
		}
	}
	exec(`INSERT INTO weir_bucket SELECT 'minute', partition, bucket, 'page' || page, 1, 1, 1, 1
		FROM generate_series(0, 9) partition, generate_series(1, 120) bucket, generate_series(1, 50) page`)
	partitions := map[int32]int64{}
	for partition := range int32(10) {
		partitions[partition] = 0
	}
	spans := []store.Span{{Width: store.Minute, From: 91, Until: 121, Factor: 1}}
	for _, statistics := range []string{"", "ANALYZE"} {
		exec(statistics)
		rows, err := s.pool.Query(t.Context(), `EXPLAIN `+historyQuery, append([]any{"page7", 1, 1, 1}, bucketsOf(spans, partitions)...)...)
		if err != nil {
			t.Fatal(err)
		}
		lines, err := pgx.CollectRows(rows, pgx.RowTo[string])
		if err != nil {
			t.Fatal(err)
		}
		const want = "Index Cond: ((width = asked.width) AND (partition = asked.partition) AND (bucket = asked.bucket) AND (page = "
		if plan := strings.Join(lines, "\n"); !strings.Contains(plan, want) || strings.Contains(plan, "Seq Scan") {
			t.Errorf("after %q the plan is\n%s\nwant %s", statistics, plan, want)
		}
	}
}

func TestWebQueries_DoNotBlockCommits(t *testing.T) {
	s, url := newStore(t, "a")
	share(t, s, 0)
	busy, err := pgx.Connect(t.Context(), url)
	if err == nil {
		_, err = busy.Exec(t.Context(), `BEGIN; LOCK TABLE weir_bucket`)
	}
	if err != nil {
		t.Fatal(err)
	}
	var viewers sync.WaitGroup
	defer viewers.Wait()
	defer busy.Close(context.Background())
	for range 2 * maxConnections {
		viewers.Go(func() { _, _ = s.History(t.Context(), "p", behavior.Article(), view.Recent().Plan(time.Now())) })
		viewers.Go(func() { _, _ = s.Rank(t.Context(), 1, behavior.Article(), view.Recent().Plan(time.Now())) })
	}
	for waiting := 0; waiting < maxViewers; time.Sleep(time.Millisecond) {
		if err := busy.QueryRow(t.Context(), `SELECT count(*) FROM pg_locks WHERE relation = 'weir_bucket'::regclass AND NOT granted`).Scan(&waiting); err != nil {
			t.Fatal(err)
		}
	}
	ctx, cancel := context.WithTimeout(t.Context(), lease)
	defer cancel()
	c := s.NewCommit()
	if err := errors.Join(c.Position(0, store.Position{Next: 1}), c.Apply(ctx)); err != nil {
		t.Error(err)
	}
	if _, _, err := s.Share(ctx, []int32{0}); err != nil {
		t.Error(err)
	}
}
