package up

import (
	"context"

	"weir/ops/internal/opsconn"
)

// noteLeftovers announces the cleanup after an earlier reassignment, which is not a step of the plan.
func (r *repairRun) noteLeftovers(ctx context.Context) error {
	if r.flags.certificates || !r.changes.Any() && !r.planned.PhasesDue {
		return nil
	}
	s, err := r.UnverifiedSession(ctx)
	if err != nil {
		return err
	}
	defer s.Close()
	r.noteThrottles(ctx, s)
	return nil
}

// noteThrottles reports whether an earlier reassignment has left throttles or cordons.
func (r *repairRun) noteThrottles(ctx context.Context, s *opsconn.Session) bool {
	left := r.MoveRecord(ctx, s)
	if len(left.Throttles) > 0 {
		r.Console.Note("unless replicas are still moving, the repair removes " + left.Leftovers())
	}
	return len(left.Throttles) > 0
}

// clearLeftovers also covers the brokers that were restarted without weir. It precedes the comparison of the topics' settings,
// which would otherwise depend on the broker that responds.
func (r *repairRun) clearLeftovers(ctx context.Context) error {
	if r.flags.certificates || r.clusterErr != nil {
		return nil
	}
	if err := r.GuardUpdate(ctx); err != nil {
		return err
	}
	s, err := opsconn.Open(ctx, r.cluster, r.Connection())
	if err == nil {
		defer s.Close()
		err = s.ClearLeftovers(ctx, r.Console.Warn)
	}
	return r.warnIfFailed(ctx, err, "a recreated topic may have the settings of a deleted one; to check, run `ops verify`")
}
