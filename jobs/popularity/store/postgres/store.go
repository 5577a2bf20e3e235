// Package postgres stores the calculator's state in PostgreSQL (--store postgres://user@host/database), which
// lets several instances share the input partitions.
//
// Each commit is one transaction, and it succeeds only if this instance still owns every partition in it.
// Ownership is tracked by an epoch in the partition's row: an instance increments the epoch when it acquires
// the partition, and every commit checks it. A suspended instance whose partitions were taken over is therefore
// fenced. It detects this and starts over from the stored state.
//
// Each instance acquires an equal share of the partitions, and takes over from any instance that has not
// renewed its lease for 10 s, measured by the database's clock. The lease only affects partition assignment,
// not correctness. An instance that is named with --instance gets its partitions back immediately after a
// crash. If the database, the schema or a privilege is missing, the calculator exits and prints the SQL
// statements that fix the problem.
//
// Each schema holds one state; select it with search_path in the URL. A rebuild deletes the state, so back up
// the database first. The following relations can be queried and have stable columns:
//
//   - weir_popularity is a view with each page, its exact popularity, and the contributions of clicks, stay and
//     likes. It uses the weights of the most recently started instance.
//   - weir_page has one row per partition and page, with n (messages), clicks, stay_nano (in units of 1e-9
//     minutes) and likes (likes minus dislikes).
//   - weir_bucket has the same totals by width (minute, quarter or hour) and bucket, numbered from the Unix
//     epoch.
//
// For example:
//
//	SELECT page, popularity FROM weir_popularity ORDER BY popularity DESC, page LIMIT 10;
//
// This package is not part of weir's public API.
package postgres

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"sync/atomic"
	"time"

	"github.com/jackc/pgx/v5"
	"github.com/jackc/pgx/v5/pgxpool"

	"weir/jobs/behavior"
	"weir/jobs/popularity/store"
)

// maxConnections allows for commits, the outbox and the heartbeat to run concurrently with the loading of two
// partitions.
const maxConnections = 5

// maxViewers is the number of connections for web page queries. Additional queries wait for a free connection.
const maxViewers = 2

// Store implements store.Store on PostgreSQL. It is safe for concurrent use.
type Store struct {
	pool *pgxpool.Pool
	// viewers is a separate pool, so that web page queries never delay commits or heartbeats.
	viewers *pgxpool.Pool
	// instance is this process's name in the weir_member table.
	instance    string
	location    location
	tablesExist bool // whether the schema statements succeeded
	// known is the identity that this instance has last read or written, or nil.
	known atomic.Pointer[store.Identity]
	ownership
	heartbeat heartbeat
	// Hidden selects the pages that Top and Rank omit. It must be set before they are called.
	Hidden store.Hidden
}

// Open connects to a postgres:// URL and creates any missing tables. If replace is true, it deletes the
// existing state, which can then only be recovered from a PostgreSQL backup.
func Open(ctx context.Context, url, instance string, replace bool) (*Store, error) {
	return open(ctx, url, instance, replace, readTimeout)
}

func open(ctx context.Context, url, instance string, replace bool, limit time.Duration) (*Store, error) {
	config, err := pgxpool.ParseConfig(url)
	if err != nil {
		return nil, fmt.Errorf("invalid --store: %w", err)
	}
	config.AfterConnect = setIdleTimeout
	config.ConnConfig.DialFunc = withReadTimeout(config.ConnConfig.DialFunc, limit)
	config.PingTimeout = lease // otherwise each dead idle connection would take the full read timeout in turn
	s := &Store{instance: instance, location: locationOf(config), ownership: newOwnership()}
	if s.pool, err = connect(ctx, config, maxConnections); err != nil {
		return nil, err
	}
	if s.viewers, err = connect(ctx, config, maxViewers); err != nil {
		s.pool.Close()
		return nil, err
	}
	err = s.transaction(ctx, func(tx pgx.Tx) error {
		if err := lock(ctx, tx); err != nil {
			return err
		}
		_, err := tx.Exec(ctx, schema)
		s.tablesExist = err == nil
		if err != nil || !replace {
			return err
		}
		_, err = tx.Exec(ctx, truncateAll)
		return err
	})
	if err != nil {
		s.disconnect()
		return nil, s.wrapErr("open state", err)
	}
	s.heartbeat.start(s.beat)
	return s, nil
}

// connect returns a pool that lazily opens up to maxConns connections.
func connect(ctx context.Context, config *pgxpool.Config, maxConns int32) (*pgxpool.Pool, error) {
	config = config.Copy()
	config.MaxConns = maxConns
	return pgxpool.NewWithConfig(ctx, config)
}

func (s *Store) disconnect() {
	s.viewers.Close()
	s.pool.Close()
}

// setIdleTimeout makes the server abort transactions that stay idle for a whole lease. Otherwise an instance
// that is suspended during a rebalance would block all others. The setting is not passed as a startup
// parameter, because connection poolers reject unknown parameters.
func setIdleTimeout(ctx context.Context, c *pgx.Conn) error {
	_, err := c.Exec(ctx, fmt.Sprintf(`SET idle_in_transaction_session_timeout = %d`, lease.Milliseconds()))
	return err
}

// Close releases all partitions, so that other instances do not have to wait for the lease to expire.
func (s *Store) Close(ctx context.Context) error {
	s.heartbeat.stop()
	err := s.leave(ctx)
	s.disconnect()
	return err
}

// transaction runs f in a transaction and commits if f returns nil.
func (s *Store) transaction(ctx context.Context, f func(pgx.Tx) error) error {
	return pgx.BeginFunc(ctx, s.pool, f)
}

// wrapErr wraps a database error in a *DeniedError if an operator must fix it, and otherwise in a
// *store.LostError, because the in-memory totals may now differ from the stored ones.
func (s *Store) wrapErr(what string, err error) error {
	if err == nil {
		return nil
	}
	var already *store.LostError
	if errors.As(err, &already) {
		return err
	}
	if denied := s.denied(what, err); denied != nil {
		return denied
	}
	return &store.LostError{Reason: "PostgreSQL: " + what, Err: err}
}

// Identity implements store.Store.
func (s *Store) Identity(ctx context.Context) (id store.Identity, found bool, err error) {
	err = s.pool.QueryRow(ctx, `SELECT identity FROM weir_state`).Scan(&id)
	if errors.Is(err, pgx.ErrNoRows) {
		return store.Identity{}, false, nil
	}
	if err == nil {
		s.known.Store(&id)
	}
	return id, err == nil, s.wrapErr("read state identity", err)
}

// checkIdentity returns a *store.LostError if another instance has given the state a new ID, or has deleted it, since
// this one last read or wrote the identity. Otherwise two instances could publish under different IDs.
func (s *Store) checkIdentity(ctx context.Context, tx pgx.Tx) error {
	known := s.known.Load()
	if known == nil {
		return nil
	}
	var id store.Identity
	err := tx.QueryRow(ctx, `SELECT identity FROM weir_state`).Scan(&id)
	if err != nil && !errors.Is(err, pgx.ErrNoRows) {
		return err
	}
	if id.State != known.State || id.Published() != known.Published() {
		return &store.LostError{Reason: "another instance changed the state concurrently"}
	}
	return nil
}

// Begin implements store.Store. If several instances create a state concurrently, the first one wins; the
// others get a *store.LostError and load its state when they start over.
//
// Existing partitions in positions are marked as unpublished. Their owners are fenced and start over, because
// they hold the old values in memory. The counted offsets are not modified, because only a partition's owner
// may change them.
func (s *Store) Begin(ctx context.Context, id store.Identity, positions map[int32]store.Position) error {
	err := s.transaction(ctx, func(tx pgx.Tx) error { return s.begin(ctx, tx, id, positions) })
	if err == nil {
		s.known.Store(&id)
	}
	return s.wrapErr("initialize state", err)
}

func (s *Store) begin(ctx context.Context, tx pgx.Tx, id store.Identity, positions map[int32]store.Position) error {
	if err := lock(ctx, tx); err != nil {
		return err
	}
	if err := s.checkIdentity(ctx, tx); err != nil {
		return err
	}
	var state string
	err := tx.QueryRow(ctx, `INSERT INTO weir_state (identity) VALUES ($1)
			ON CONFLICT (one) DO UPDATE SET identity = $1 WHERE weir_state.identity->>'state' = $2
			RETURNING identity->>'state'`, id, id.State).Scan(&state)
	if errors.Is(err, pgx.ErrNoRows) {
		return &store.LostError{Reason: "another instance initialized the state concurrently"}
	}
	for partition, position := range positions {
		if err == nil {
			_, err = tx.Exec(ctx, `INSERT INTO weir_partition (partition, state, epoch, position) VALUES ($1, $2, $3, $4)
					ON CONFLICT (partition) DO UPDATE SET owner = NULL, epoch = weir_partition.epoch + 1,
						position = jsonb_set(weir_partition.position - 'announced', '{published}', weir_partition.position->'first')`,
				partition, id.State, position.Epoch, position)
		}
	}
	return err
}

// Positions implements store.Store.
func (s *Store) Positions(ctx context.Context) (map[int32]store.Position, error) {
	positions := map[int32]store.Position{}
	rows, err := s.pool.Query(ctx, `SELECT partition, position FROM weir_partition`)
	if err != nil {
		return nil, s.wrapErr("read positions", err)
	}
	var partition int32
	var text []byte
	_, err = pgx.ForEachRow(rows, []any{&partition, &text}, func() error {
		var p store.Position
		err := json.Unmarshal(text, &p)
		positions[partition] = p
		return err
	})
	return positions, s.wrapErr("read positions", err)
}

// sums is the scan target for the totals in a row.
type sums struct {
	behavior.Sums
	stay string
}

func (s *sums) columns() []any { return []any{&s.N, &s.Clicks, &s.stay, &s.Like} }

func (s *sums) finish() error { return s.StayNano.UnmarshalJSON([]byte(s.stay)) }

// Pages implements store.Store.
func (s *Store) Pages(ctx context.Context, partition int32, visit func(page []byte, sums behavior.Sums, changed int64) error) error {
	rows, err := s.pool.Query(ctx, `SELECT page, changed, n, clicks, stay_nano::text, likes FROM weir_page WHERE partition = $1`, partition)
	if err != nil {
		return s.wrapErr("read pages", err)
	}
	var page string
	var changed int64
	var row sums
	var visitErr error // a decoding or callback error, which starting over would not fix
	_, err = pgx.ForEachRow(rows, append([]any{&page, &changed}, row.columns()...), func() error {
		if visitErr = row.finish(); visitErr == nil {
			visitErr = visit([]byte(page), row.Sums, changed)
		}
		return visitErr
	})
	return cmp.Or(visitErr, s.wrapErr("read pages", err))
}

// Buckets implements store.Store.
func (s *Store) Buckets(ctx context.Context, w store.Width, partition int32, visit func(bucket int32, page []byte, sums behavior.Sums) error) error {
	rows, err := s.pool.Query(ctx, `SELECT bucket, page, n, clicks, stay_nano::text, likes FROM weir_bucket
		WHERE width = $1 AND partition = $2`, w.String(), partition)
	if err != nil {
		return s.wrapErr("read buckets", err)
	}
	var bucket int32
	var page string
	var row sums
	var visitErr error
	_, err = pgx.ForEachRow(rows, append([]any{&bucket, &page}, row.columns()...), func() error {
		if visitErr = row.finish(); visitErr == nil {
			visitErr = visit(bucket, []byte(page), row.Sums)
		}
		return visitErr
	})
	return cmp.Or(visitErr, s.wrapErr("read buckets", err))
}
