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

// lease is how long an instance keeps its partitions without renewing. It is longer than the pauses of a busy
// machine and shorter than users are willing to wait for results. Correctness relies on epochs, not on the
// lease.
const lease = 10 * time.Second

// blockedTimeout is how long another session may block the acquisition of free partitions before it is
// terminated. That session belongs to the previous owner, whose lease has expired.
const blockedTimeout = lease / 2

// ownership tracks the partitions that this instance owns and the epoch at which it acquired each.
type ownership struct {
	mu    sync.Mutex
	owned map[int32]int64
}

func newOwnership() ownership { return ownership{owned: map[int32]int64{}} }

// partitions returns the owned partitions in ascending order. The result is never nil, which would be encoded
// as SQL NULL.
func (o *ownership) partitions() []int32 {
	o.mu.Lock()
	defer o.mu.Unlock()
	owned := slices.AppendSeq([]int32{}, maps.Keys(o.owned))
	slices.Sort(owned)
	return owned
}

// epoch returns the ownership epoch of a partition, or false if this instance does not own it.
func (o *ownership) epoch(partition int32) (int64, bool) {
	o.mu.Lock()
	defer o.mu.Unlock()
	epoch, ok := o.owned[partition]
	return epoch, ok
}

// Share implements store.Store. It renews this instance's lease, inserts rows for new partitions, and acquires
// free partitions up to its quota. Quotas are assigned in order of member name: seven partitions and three
// members give 3, 2 and 2.
func (s *Store) Share(ctx context.Context, partitions []int32) (taken map[int32]store.Position, surplus []int32, err error) {
	taken = map[int32]store.Position{}
	err = s.transaction(ctx, func(tx pgx.Tx) error {
		if err := lock(ctx, tx); err != nil {
			return err
		}
		if err := s.checkIdentity(ctx, tx); err != nil {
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
		return nil, nil, s.wrapErr("rebalance partitions", err)
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	for partition, position := range taken {
		s.owned[partition] = position.Epoch
	}
	return taken, surplus, nil
}

// join renews this instance's membership and returns the number of partitions that it should own.
func (s *Store) join(ctx context.Context, tx pgx.Tx, partitions []int32) (int, error) {
	var state string
	if err := tx.QueryRow(ctx, `SELECT identity->>'state' FROM weir_state`).Scan(&state); err != nil {
		return 0, fmt.Errorf("read state identity: %w", err)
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

// stillOwned returns a *store.LostError if another instance has taken over one of our partitions.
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
	return &store.LostError{Reason: fmt.Sprintf("another instance took over partition %d because this instance did not renew its lease within %s", partition, lease)}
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
	return s.wrapErr("check partition ownership", err)
}

// take acquires up to limit free partitions. These include partitions whose owner's lease has expired and
// partitions held by an earlier process with the same instance name.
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

// unblock terminates the sessions that are blocking the backend pid. An instance that was suspended in the
// middle of a commit holds row locks on partitions that it no longer owns, and the server waits indefinitely
// for the rest of a statement.
func (s *Store) unblock(ctx context.Context, pid uint32) {
	ctx, cancel := context.WithTimeout(ctx, lease)
	defer cancel()
	_, _ = s.pool.Exec(ctx, `SELECT pg_terminate_backend(blocking) FROM unnest(pg_blocking_pids($1)) AS blocking`, int32(pid))
}

// disown frees partitions that an earlier process with the same instance name held beyond our quota. Other
// instances would otherwise assume that we are counting them.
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
	return s.wrapErr("release partition", err)
}

// leave releases all partitions and removes this instance from the members.
func (s *Store) leave(ctx context.Context) error {
	for _, partition := range s.partitions() {
		if err := s.Release(ctx, partition); err != nil {
			return err
		}
	}
	_, err := s.pool.Exec(ctx, `DELETE FROM weir_member WHERE name = $1`, s.instance)
	return s.wrapErr("deregister instance", err)
}
