package simulator

import (
	"context"
	"fmt"
	"slices"
	"strings"
)

// balance is `ops balance --yes`.
func balance(ctx context.Context, r *run) error { return r.ops(ctx, "balance", "--yes") }

// drain is `ops drain --yes` for the last broker.
func drain(ctx context.Context, r *run) error {
	return r.ops(ctx, "drain", "--yes", fmt.Sprint(slices.Max(r.applied.brokers)))
}

// checkRepaired is like checkHealth, but also requires that no throttle or cordon is left.
func (s *session) checkRepaired() error {
	if err := s.checkHealth(); err != nil {
		return err
	}
	if left := s.world.Throttles(); len(left) > 0 {
		return fmt.Errorf("these settings are left over: %s", strings.Join(left, ", "))
	}
	return nil
}
