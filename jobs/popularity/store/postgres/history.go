package postgres

import (
	"context"
	"fmt"

	"github.com/jackc/pgx/v5"

	"weir/jobs/behavior"
	"weir/jobs/popularity/store"
)

// History implements store.Ranker. It looks up one row per partition and bucket.
func (s *Store) History(ctx context.Context, page string, weights behavior.Weights, plan store.Plan) (h store.History, err error) {
	var planErr error
	options := pgx.TxOptions{IsoLevel: pgx.RepeatableRead, AccessMode: pgx.ReadOnly}
	err = pgx.BeginTxFunc(ctx, s.viewers, options, func(tx pgx.Tx) error {
		offsets, kept, err := kept(ctx, tx)
		if err != nil {
			return err
		}
		if h.Spans, planErr = plan(kept); planErr != nil {
			return planErr
		}
		h.Popularities, err = history(ctx, tx, page, weights, h.Spans, offsets)
		return err
	})
	if planErr != nil {
		return h, planErr
	}
	return h, s.wrapErr("read page history", err)
}

// historyQuery sums one page's buckets per span, in units of 1e-18. It uses numeric because a busy minute's
// clicks overflow bigint in these units. The subquery forces a primary key lookup per bucket. With a join, the
// planner may choose a sequential scan because it estimates a thousand index lookups to be more expensive.
const historyQuery = `SELECT place, coalesce(sum(factor * (
		SELECT clicks::numeric * 1000000000 * $2::bigint + stay_nano * $3::bigint + likes::numeric * 1000000000 * $4::bigint
		FROM weir_bucket b WHERE (b.width, b.partition, b.bucket, b.page) = (asked.width, asked.partition, asked.bucket, $1))), 0)::text
	FROM ` + requestedBuckets + ` GROUP BY place`

func history(ctx context.Context, tx pgx.Tx, page string, weights behavior.Weights, spans []store.Span, partitions map[int32]int64) ([]behavior.Popularity, error) {
	clicks, stay, like := weights.Nano()
	rows, err := tx.Query(ctx, historyQuery, append([]any{page, clicks, stay, like}, bucketsOf(spans, partitions)...)...)
	if err != nil {
		return nil, err
	}
	all := make([]behavior.Popularity, len(spans))
	var spanIndex int64
	var units string
	_, err = pgx.ForEachRow(rows, []any{&spanIndex, &units}, func() error {
		p, ok := behavior.PopularityOf(units)
		if !ok {
			return fmt.Errorf("page %q: %w", page, behavior.ErrOverflow)
		}
		all[spanIndex] = p
		return nil
	})
	return all, err
}
