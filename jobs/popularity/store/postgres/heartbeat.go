package postgres

import (
	"context"
	"sync"
	"time"
)

// heartbeat renews this instance's lease in the background, because loading or committing can take longer than
// the lease. Without it, other instances would take over the partitions, take just as long to load them, and
// lose them in turn.
type heartbeat struct {
	cancel context.CancelFunc
	done   sync.WaitGroup
}

func (h *heartbeat) start(beat func(context.Context)) {
	ctx, cancel := context.WithCancel(context.Background())
	h.cancel = cancel
	h.done.Go(func() {
		ticker := time.NewTicker(lease / 5)
		defer ticker.Stop()
		for {
			select {
			case <-ctx.Done():
				return
			case <-ticker.C:
				beat(ctx)
			}
		}
	})
}

func (h *heartbeat) stop() {
	h.cancel()
	h.done.Wait()
}

// beat renews this instance's lease. It does not revive an expired lease; the instance rejoins through Share.
// Errors are ignored, because Share and the next commit report them.
func (s *Store) beat(ctx context.Context) {
	ctx, cancel := context.WithTimeout(ctx, lease)
	defer cancel()
	_, _ = s.pool.Exec(ctx, `UPDATE weir_member SET seen = clock_timestamp()
		WHERE name = $1 AND seen >= clock_timestamp() - $2::interval`, s.instance, lease)
}
