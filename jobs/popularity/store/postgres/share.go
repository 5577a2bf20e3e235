package postgres

import (
	"context"
	"encoding/json"
	"fmt"
	"maps"
	"slices"
	"sync"
	"time"

	"github.com/jackc/pgx/v5"

	"weir/jobs/popularity/store"
)

// lease limits how long an instance keeps its partitions without renewing them. It
// is above the pauses of a busy machine, and below the time that people wait for
// results. Exactness does not depend on it: the epochs ensure that.
const lease = 10 * time.Second

// blockedLimit limits how long another session may keep an instance from taking free
// partitions: it belongs to their last owner, which has not renewed its lease.
const blockedTimeout = lease / 2

// ownership holds the partitions that this instance owns, and the epochs under
// which it took them.
type ownership struct {
	mu    sync.Mutex
	owned map[int32]int64
}

func newOwnership() ownership { return ownership{owned: map[int32]int64{}} }

// partitions returns the owned partitions in ascending order; never nil, which
// would be NULL in a query.
func (o *ownership) partitions() []int32 {
	o.mu.Lock()
	defer o.mu.Unlock()
	owned := slices.AppendSeq([]int32{}, maps.Keys(o.owned))
	slices.Sort(owned)
	return owned
}

// epoch returns the epoch under which a partition is owned; false if it is not.
func (o *ownership) epoch(partition int32) (int64, bool) {
	o.mu.Lock()
	defer o.mu.Unlock()
	epoch, ok := o.owned[partition]
	return epoch, ok
}

// Share implements store.Store. It renews this instance's lease, makes rows for new
// partitions, and takes free ones up to its part: with seven partitions and three
// members 3, 2 and 2, in the order of the members' names.
func (s *Store) Share(ctx context.Context, partitions []int32) (taken map[int32]store.Position, surplus []int32, err error) {
	taken = map[int32]store.Position{}
	err = s.transaction(ctx, func(tx pgx.Tx) error {
		if err := lock(ctx, tx); err != nil {
			return err
		}
		quota, err := s.join(ctx, tx, partitions)
		if err != nil {
			return err
		}
		if err := s.stillOwned(ctx, tx); err != nil {
			return err
		}
		owned := s.partitions()
		if len(owned) > quota {
			surplus = owned[quota:]
		} else if err := s.take(ctx, tx, quota-len(owned), taken); err != nil {
			return err
		}
		return s.disown(ctx, tx, taken)
	})
	if err != nil {
		return nil, nil, s.wrapErr("share the partitions", err)
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	for partition, position := range taken {
		s.owned[partition] = position.Epoch
	}
	return taken, surplus, nil
}

// join renews this member and returns its part of the partitions.
func (s *Store) join(ctx context.Context, tx pgx.Tx, partitions []int32) (int, error) {
	var state string
	if err := tx.QueryRow(ctx, `SELECT identity->>'state' FROM weir_state`).Scan(&state); err != nil {
		return 0, fmt.Errorf("the state is gone: %w", err)
	}
	first, err := json.Marshal(store.Position{})
	if err == nil {
		_, err = tx.Exec(ctx, `INSERT INTO weir_partition (partition, state, epoch, position)
			SELECT p, $2, 0, $3 FROM unnest($1::int[]) p ON CONFLICT DO NOTHING`, partitions, state, first)
	}
	if err == nil {
		_, err = tx.Exec(ctx, `INSERT INTO weir_member (name, seen) VALUES ($1, clock_timestamp())
			ON CONFLICT (name) DO UPDATE SET seen = clock_timestamp()`, s.instance)
	}
	if err == nil {
		_, err = tx.Exec(ctx, `DELETE FROM weir_member WHERE seen < clock_timestamp() - $1::interval`, lease)
	}
	if err != nil {
		return 0, err
	}
	var members, rank, all int
	err = tx.QueryRow(ctx, `SELECT count(*), count(*) FILTER (WHERE name < $1), (SELECT count(*) FROM weir_partition) FROM weir_member`,
		s.instance).Scan(&members, &rank, &all)
	if err != nil {
		return 0, err
	}
	return (all + members - 1 - rank) / members, nil
}

// stillOwned returns an error if another instance took a partition of ours.
func (s *Store) stillOwned(ctx context.Context, tx pgx.Tx) error {
	rows, err := tx.Query(ctx, `SELECT partition, epoch FROM weir_partition WHERE owner = $1`, s.instance)
	if err != nil {
		return err
	}
	stored := map[int32]int64{}
	var partition int32
	var epoch int64
	if _, err := pgx.ForEachRow(rows, []any{&partition, &epoch}, func() error { stored[partition] = epoch; return nil }); err != nil {
		return err
	}
	for _, partition := range s.partitions() {
		if ours, _ := s.epoch(partition); stored[partition] != ours {
			return fenced(partition)
		}
	}
	return nil
}

func fenced(partition int32) error {
	return &store.LostError{Reason: fmt.Sprintf("another instance has taken partition %d, as nothing was heard of this one for %s", partition, lease)}
}

// Owns implements store.Owner.
func (s *Store) Owns(ctx context.Context, partition int32) error {
	epoch, _ := s.epoch(partition)
	var owned bool
	err := s.pool.QueryRow(ctx, `SELECT count(*) > 0 FROM weir_partition WHERE partition = $1 AND owner = $2 AND epoch = $3`,
		partition, s.instance, epoch).Scan(&owned)
	if err == nil && !owned {
		err = fenced(partition)
	}
	return s.wrapErr("ask whose a partition is", err)
}

// take takes up to so many free partitions: those of members whose lease has ended,
// and those of an earlier process of this name.
func (s *Store) take(ctx context.Context, tx pgx.Tx, limit int, taken map[int32]store.Position) error {
	if limit <= 0 {
		return nil
	}
	unblock := time.AfterFunc(blockedTimeout, func() { s.unblock(ctx, tx.Conn().PgConn().PID()) })
	defer unblock.Stop()
	rows, err := tx.Query(ctx, `UPDATE weir_partition SET owner = $1, epoch = epoch + 1
		WHERE partition IN (
			SELECT partition FROM weir_partition
			WHERE partition <> ALL($2::int[]) AND (owner IS NULL OR owner = $1 OR owner NOT IN (SELECT name FROM weir_member))
			ORDER BY partition LIMIT $3)
		RETURNING partition, epoch, position`, s.instance, s.partitions(), limit)
	if err != nil {
		return err
	}
	var partition int32
	var epoch int64
	var text []byte
	_, err = pgx.ForEachRow(rows, []any{&partition, &epoch, &text}, func() error {
		var p store.Position
		err := json.Unmarshal(text, &p)
		p.Epoch = epoch
		taken[partition] = p
		return err
	})
	return err
}

// unblock ends the sessions that a session waits for. An instance that was suspended in
// the middle of a commit holds the rows of partitions that are not its own any more; the
// server waits for the rest of a statement for as long as that takes.
func (s *Store) unblock(ctx context.Context, pid uint32) {
	ctx, cancel := context.WithTimeout(ctx, lease)
	defer cancel()
	_, _ = s.pool.Exec(ctx, `SELECT pg_terminate_backend(blocking) FROM unnest(pg_blocking_pids($1)) AS blocking`, int32(pid))
}

// disown frees partitions of an earlier process of this name that are beyond our
// part: to others it looks as if we counted them.
func (s *Store) disown(ctx context.Context, tx pgx.Tx, taken map[int32]store.Position) error {
	ours := slices.AppendSeq(s.partitions(), maps.Keys(taken))
	_, err := tx.Exec(ctx, `UPDATE weir_partition SET owner = NULL WHERE owner = $1 AND partition <> ALL($2::int[])`, s.instance, ours)
	return err
}

// Release implements store.Store.
func (s *Store) Release(ctx context.Context, partition int32) error {
	epoch, ok := s.epoch(partition)
	if !ok {
		return nil
	}
	_, err := s.pool.Exec(ctx, `UPDATE weir_partition SET owner = NULL WHERE partition = $1 AND owner = $2 AND epoch = $3`,
		partition, s.instance, epoch)
	s.mu.Lock()
	defer s.mu.Unlock()
	delete(s.owned, partition)
	return s.wrapErr("release a partition", err)
}

// leave gives everything back.
func (s *Store) leave(ctx context.Context) error {
	for _, partition := range s.partitions() {
		if err := s.Release(ctx, partition); err != nil {
			return err
		}
	}
	_, err := s.pool.Exec(ctx, `DELETE FROM weir_member WHERE name = $1`, s.instance)
	return s.wrapErr("leave", err)
}
