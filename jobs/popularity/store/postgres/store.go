// Package postgres keeps the calculator's state in PostgreSQL (--store
// postgres://user@host/database), where several instances share the input's partitions.
//
// What a commit is given becomes durable completely or not at all, in one transaction, and only
// while this instance owns all partitions it is about. Ownership is an epoch in the partition's row:
// an instance that takes a partition raises it, and each commit names the epoch it was made under.
// An instance that was suspended, and whose partitions others took, finds another epoch and can
// commit nothing. It notices that and starts over from what is stored.
//
// Each instance takes its share of the partitions, and takes over those of an instance that was not
// heard of for 10 s, by the database's clock. That only decides who counts what. --instance names an
// instance, which then gets its partitions back at once after a crash. If the database, the schema or
// a right is missing, the calculator ends and prints the statements that help.
//
// One schema holds one state: choose it with search_path in the URL. A rebuild deletes the state, so
// back the database up first. These can be queried, and keep their columns:
//
//   - weir_popularity, a view: page, its exact popularity by the weights of the instance that was
//     started last, and what clicks, stay and likes add to it;
//   - weir_page: by partition and page, n messages, clicks, stay_nano in 1e-9 minutes, and likes
//     minus dislikes;
//   - weir_bucket: the same by width (minute, quarter of an hour, or hour) and bucket, how many of
//     them since 1970.
//
// For example:
//
//	SELECT page, popularity FROM weir_popularity ORDER BY popularity DESC, page LIMIT 10;
package postgres

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"time"

	"github.com/jackc/pgx/v5"
	"github.com/jackc/pgx/v5/pgxpool"

	"weir/jobs/behavior"
	"weir/jobs/popularity/store"
)

// maxConnections is enough for commits, the outbox and the heartbeat beside them, and
// a restore of two partitions at a time.
const maxConnections = 5

// maxViewers is the number of connections for the web page, whose questions wait for each other.
const maxViewers = 2

// Store is an open state. Its methods may be called concurrently.
type Store struct {
	pool *pgxpool.Pool
	// viewers has connections of its own, so that no commit and no heartbeat waits for the web page.
	viewers *pgxpool.Pool
	// instance is this process's name among the members.
	instance    string
	location    location
	tablesExist bool // the tables are there
	ownership
	heartbeat heartbeat
}

// Open connects to a postgres:// URL and creates missing tables. With replace it
// deletes an existing state, which only PostgreSQL's own backups can restore.
func Open(ctx context.Context, url, instance string, replace bool) (*Store, error) {
	return open(ctx, url, instance, replace, readTimeout)
}

func open(ctx context.Context, url, instance string, replace bool, limit time.Duration) (*Store, error) {
	config, err := pgxpool.ParseConfig(url)
	if err != nil {
		return nil, fmt.Errorf("--store: %w", err)
	}
	config.AfterConnect = setIdleTimeout
	config.ConnConfig.DialFunc = withReadTimeout(config.ConnConfig.DialFunc, limit)
	config.PingTimeout = lease // else each idle connection would have the whole limit, one after the other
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
		return nil, s.wrapErr("open the state", err)
	}
	s.heartbeat.start(s.beat)
	return s, nil
}

// connect returns a pool that makes up to so many connections, each when it is first needed.
func connect(ctx context.Context, config *pgxpool.Config, maxConns int32) (*pgxpool.Pool, error) {
	config = config.Copy()
	config.MaxConns = maxConns
	return pgxpool.NewWithConfig(ctx, config)
}

func (s *Store) disconnect() {
	s.viewers.Close()
	s.pool.Close()
}

// letGo makes the server end a transaction that is idle for as long as the lease: an
// instance that is suspended while it shares partitions would otherwise block all others.
// It is no parameter of the URL, as poolers refuse parameters that they do not know.
func setIdleTimeout(ctx context.Context, c *pgx.Conn) error {
	_, err := c.Exec(ctx, fmt.Sprintf(`SET idle_in_transaction_session_timeout = %d`, lease.Milliseconds()))
	return err
}

// Close gives the partitions back, so that others need not wait for the lease.
func (s *Store) Close(ctx context.Context) error {
	s.heartbeat.stop()
	err := s.leave(ctx)
	s.disconnect()
	return err
}

// transaction runs f in a transaction that is committed where f returns nil.
func (s *Store) transaction(ctx context.Context, f func(pgx.Tx) error) error {
	return pgx.BeginFunc(ctx, s.pool, f)
}

// lost returns an error after which the sums in memory may differ from the stored
// ones, or a *DeniedError.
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
	return &store.LostError{Reason: what + " in PostgreSQL", Err: err}
}

// Identity implements store.Store.
func (s *Store) Identity(ctx context.Context) (id store.Identity, found bool, err error) {
	err = s.pool.QueryRow(ctx, `SELECT identity FROM weir_state`).Scan(&id)
	if errors.Is(err, pgx.ErrNoRows) {
		return store.Identity{}, false, nil
	}
	return id, err == nil, s.wrapErr("read the identity", err)
}

// Begin implements store.Store. If several instances begin at the same time the first
// one wins; the others get a *store.LostError and find its state when they start over.
// For existing partitions, nothing counts as published any more. Their owners lose
// them and start over, as they have the old values in memory. The positions of these
// partitions stay: only their owners may change them.
func (s *Store) Begin(ctx context.Context, id store.Identity, positions map[int32]store.Position) error {
	return s.wrapErr("begin the state", s.transaction(ctx, func(tx pgx.Tx) error {
		if err := lock(ctx, tx); err != nil {
			return err
		}
		var state string
		err := tx.QueryRow(ctx, `INSERT INTO weir_state (identity) VALUES ($1)
			ON CONFLICT (one) DO UPDATE SET identity = $1 WHERE weir_state.identity->>'state' = $2
			RETURNING identity->>'state'`, id, id.State).Scan(&state)
		if errors.Is(err, pgx.ErrNoRows) {
			return &store.LostError{Reason: "another instance began the state at the same time"}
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
	}))
}

// Positions implements store.Store.
func (s *Store) Positions(ctx context.Context) (map[int32]store.Position, error) {
	positions := map[int32]store.Position{}
	rows, err := s.pool.Query(ctx, `SELECT partition, position FROM weir_partition`)
	if err != nil {
		return nil, s.wrapErr("read the positions", err)
	}
	var partition int32
	var text []byte
	_, err = pgx.ForEachRow(rows, []any{&partition, &text}, func() error {
		var p store.Position
		err := json.Unmarshal(text, &p)
		positions[partition] = p
		return err
	})
	return positions, s.wrapErr("read the positions", err)
}

// sums holds the sums of a row, as they are read.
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
		return s.wrapErr("read the pages", err)
	}
	var page string
	var changed int64
	var row sums
	var visitErr error // what is stored is there, and cannot be counted on
	_, err = pgx.ForEachRow(rows, append([]any{&page, &changed}, row.columns()...), func() error {
		if visitErr = row.finish(); visitErr == nil {
			visitErr = visit([]byte(page), row.Sums, changed)
		}
		return visitErr
	})
	return cmp.Or(visitErr, s.wrapErr("read the pages", err))
}

// Buckets implements store.Store.
func (s *Store) Buckets(ctx context.Context, w store.Width, partition int32, visit func(bucket int32, page []byte, sums behavior.Sums) error) error {
	rows, err := s.pool.Query(ctx, `SELECT bucket, page, n, clicks, stay_nano::text, likes FROM weir_bucket
		WHERE width = $1 AND partition = $2`, w.String(), partition)
	if err != nil {
		return s.wrapErr("read the buckets", err)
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
	return cmp.Or(visitErr, s.wrapErr("read the buckets", err))
}
