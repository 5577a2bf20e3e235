package postgres

import (
	"context"

	"github.com/jackc/pgx/v5"

	"weir/jobs/behavior"
)

// publicSchema creates the weir_weight table and the weir_popularity view for users and other programs. The
// view has the exact popularity of every page across all partitions, using the current weights. It multiplies
// by 1e-9 because numeric multiplication is exact and division is not. An existing view is left in place,
// because only its owner may replace it.
const publicSchema = `
CREATE TABLE IF NOT EXISTS weir_weight (
	one    boolean PRIMARY KEY DEFAULT true CHECK (one),
	click  numeric NOT NULL,
	minute numeric NOT NULL,
	liked  numeric NOT NULL
);
DO $$ BEGIN
	IF to_regclass('weir_popularity') IS NULL THEN
		CREATE VIEW weir_popularity AS
			SELECT page, clicks + stay + likes AS popularity, clicks, stay, likes FROM (
				SELECT page, sum(p.clicks) * w.click AS clicks, sum(p.stay_nano) * 0.000000001 * w.minute AS stay, sum(p.likes) * w.liked AS likes
				FROM weir_page p CROSS JOIN weir_weight w GROUP BY page, w.click, w.minute, w.liked
			) parts;
	END IF;
END $$`

// SetWeights sets the weights used by the weir_popularity view. It does not affect the stored totals.
func (s *Store) SetWeights(ctx context.Context, weights behavior.Weights) error {
	click, minute, like := weights.Nano()
	return s.wrapErr("create view weir_popularity", s.transaction(ctx, func(tx pgx.Tx) error {
		if err := lock(ctx, tx); err != nil {
			return err
		}
		if _, err := tx.Exec(ctx, publicSchema); err != nil {
			return err
		}
		_, err := tx.Exec(ctx, `INSERT INTO weir_weight (click, minute, liked)
			VALUES ($1::bigint * 0.000000001, $2::bigint * 0.000000001, $3::bigint * 0.000000001)
			ON CONFLICT (one) DO UPDATE SET click = excluded.click, minute = excluded.minute, liked = excluded.liked`, click, minute, like)
		return err
	}))
}
