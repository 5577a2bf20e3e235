package postgres

import (
	"context"
	"fmt"
	"time"

	"github.com/jackc/pgx/v5"

	"weir/jobs/behavior"
	"weir/jobs/popularity/store"
)

// ranked returns a query that sums source by page and selects the most popular pages. Weights are in units of
// 1e-9 and stays in 1e-9 minutes, so counts are multiplied by 1e9 to match. The numeric arithmetic is exact.
func ranked(source string) string {
	return `SELECT page, sum(n)::bigint, sum(clicks)::bigint, sum(stay_nano)::text, sum(likes)::bigint
		FROM (` + source + `) s GROUP BY page
		ORDER BY sum(clicks) * 1000000000 * $2::bigint + sum(stay_nano) * $3::bigint + sum(likes) * 1000000000 * $4::bigint DESC, page
		LIMIT $1`
}

// Top implements store.Ranker. It scans all totals, which takes a few seconds for millions of pages.
func (s *Store) Top(
	ctx context.Context, k int, weights behavior.Weights, w store.Width, buckets int32, now time.Time,
) (pages []store.PageSums, offsets map[int32]int64, err error) {
	offsets = map[int32]int64{}
	options := pgx.TxOptions{IsoLevel: pgx.RepeatableRead, AccessMode: pgx.ReadOnly} // read totals and offsets from one snapshot
	err = pgx.BeginTxFunc(ctx, s.pool, options, func(tx pgx.Tx) error {
		rows, err := tx.Query(ctx, `SELECT partition, (position->>'next')::bigint, (position->>'latest')::bigint FROM weir_partition`)
		if err != nil {
			return err
		}
		var partition int32
		var next, latest, last int64
		if _, err = pgx.ForEachRow(rows, []any{&partition, &next, &latest}, func() error {
			offsets[partition], last = next, max(last, latest)
			return nil
		}); err != nil {
			return err
		}
		clicks, stay, like := weights.Nano()
		source, arguments := `SELECT page, n, clicks, stay_nano, likes FROM weir_page`, []any{k, clicks, stay, like}
		if buckets > 0 {
			until := int32(store.End(last, now)/w.Duration().Milliseconds()) + 1
			source = `SELECT page, n, clicks, stay_nano, likes FROM ` + ofBuckets
			arguments = append(arguments, bucketsOf([]store.Span{{Width: w, From: until - buckets, Until: until}}, offsets)...)
		}
		source, arguments = s.visible(source, arguments)
		pages, err = collect(ctx, tx, ranked(source), arguments)
		return err
	})
	return pages, offsets, s.wrapErr("rank pages", err)
}

// visible restricts a query to the pages that are not hidden.
func (s *Store) visible(source string, arguments []any) (string, []any) {
	if s.Hidden.Expression() == "" {
		return source, arguments
	}
	return fmt.Sprintf("%s WHERE page !~ $%d", source, len(arguments)+1), append(arguments, s.Hidden.Expression())
}

func collect(ctx context.Context, tx pgx.Tx, query string, arguments []any) (pages []store.PageSums, err error) {
	rows, err := tx.Query(ctx, query, arguments...)
	if err != nil {
		return nil, err
	}
	var page string
	var row sums
	_, err = pgx.ForEachRow(rows, append([]any{&page}, row.columns()...), func() error {
		err := row.finish()
		pages = append(pages, store.PageSums{Page: page, Sums: row.Sums})
		return err
	})
	return pages, err
}

// rankBy returns a ranking query over a source whose rows each have a factor f. The results are in units of
// 1e-18, like behavior.Popularity.
func rankBy(source string) string {
	const clicks, stay, likes = "sum(clicks * f) * 1000000000 * $2::bigint", "sum(stay_nano * f) * $3::bigint", "sum(likes * f) * 1000000000 * $4::bigint"
	const counts = "sum(n * (f > 0)::int)::bigint, sum(clicks * (f > 0)::int)::bigint"
	return `SELECT page, (` + clicks + `)::text, (` + stay + `)::text, (` + likes + `)::text, ` + counts + `
		FROM (` + source + `) s
		GROUP BY page ORDER BY ` + clicks + ` + ` + stay + ` + ` + likes + ` DESC, page LIMIT $1`
}

// requestedBuckets is a table expression that lists individual buckets. bucketsOf returns its arguments.
const requestedBuckets = `unnest($5::text[], $6::int[], $7::int[], $8::bigint[], $9::int[]) AS asked(width, partition, bucket, factor, place)`

const ofBuckets = `weir_bucket JOIN ` + requestedBuckets + ` USING (width, partition, bucket)`

// bucketsOf expands spans into one row per bucket and partition, with the span's factor and index, and returns
// the columns. PostgreSQL can look up these rows by primary key, whereas a bucket range or an unspecified
// partition causes a sequential scan.
func bucketsOf(spans []store.Span, partitions map[int32]int64) []any {
	var widths []string
	var in, numbers, places []int32
	var factors []int64
	for place, span := range spans {
		for number := span.From; number < span.Until; number++ {
			for partition := range partitions {
				widths, in, numbers = append(widths, span.Width.String()), append(in, partition), append(numbers, number)
				factors, places = append(factors, span.Factor), append(places, int32(place))
			}
		}
	}
	return []any{widths, in, numbers, factors, places}
}

// Rank implements store.Ranker. It scans all totals that the plan covers, which takes a few seconds for
// millions of pages.
func (s *Store) Rank(ctx context.Context, k int, weights behavior.Weights, plan store.Plan) (r store.Ranking, err error) {
	var planErr error // the plan needs buckets that are not retained; not a database error
	options := pgx.TxOptions{IsoLevel: pgx.RepeatableRead, AccessMode: pgx.ReadOnly}
	err = pgx.BeginTxFunc(ctx, s.viewers, options, func(tx pgx.Tx) error {
		if r.Offsets, r.Kept, err = kept(ctx, tx); err != nil {
			return err
		}
		var spans []store.Span
		if spans, planErr = plan(r.Kept); planErr != nil {
			return planErr
		}
		clicks, stay, like := weights.Nano()
		source := `SELECT page, n, clicks, stay_nano, likes, 1::numeric AS f FROM weir_page`
		arguments := []any{k, clicks, stay, like}
		if len(spans) > 0 {
			source = `SELECT page, n, clicks, stay_nano, likes, factor::numeric AS f FROM ` + ofBuckets
			arguments = append(arguments, bucketsOf(spans, r.Offsets)...)
		}
		source, arguments = s.visible(source, arguments)
		r.Pages, err = scored(ctx, tx, rankBy(source), arguments)
		return err
	})
	if planErr != nil {
		return r, planErr
	}
	return r, s.wrapErr("rank pages", err)
}

// kept returns the next offset of each partition and the time buckets that are available in all of them.
func kept(ctx context.Context, tx pgx.Tx) (offsets map[int32]int64, k store.Kept, err error) {
	offsets = map[int32]int64{}
	rows, err := tx.Query(ctx, `SELECT partition, position FROM weir_partition`)
	if err != nil {
		return nil, k, err
	}
	var partition int32
	var p store.Position
	_, err = pgx.ForEachRow(rows, []any{&partition, &p}, func() error {
		offsets[partition] = p.Next
		k.Add(p)
		p = store.Position{} // fields omitted from the next row's JSON must be zero
		return nil
	})
	return offsets, k, err
}

func scored(ctx context.Context, tx pgx.Tx, query string, arguments []any) (pages []store.Scored, err error) {
	rows, err := tx.Query(ctx, query, arguments...)
	if err != nil {
		return nil, err
	}
	var page string
	var parts [3]string
	var counts store.Counts
	columns := []any{&page, &parts[0], &parts[1], &parts[2], &counts.Visits, &counts.Clicks}
	_, err = pgx.ForEachRow(rows, columns, func() error {
		p := store.Scored{Page: page, Counts: counts}
		fits := true
		for i, part := range []*behavior.Popularity{&p.Clicks, &p.Stay, &p.Likes} {
			var read, added bool
			*part, read = behavior.PopularityOf(parts[i])
			p.Popularity, added = p.Popularity.Plus(*part)
			fits = fits && read && added
		}
		if !fits {
			return fmt.Errorf("page %q: %w", page, behavior.ErrOverflow)
		}
		pages = append(pages, p)
		return nil
	})
	return pages, err
}
