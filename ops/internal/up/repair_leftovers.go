package up

import (
	"context"

	"weir/ops/internal/opsconn"
)

// clearLeftovers also covers the brokers that were restarted without weir. It precedes the comparison of the topics' settings,
// which would otherwise depend on the broker that responds.
func (r *repairRun) clearLeftovers(ctx context.Context) error {
	if r.flags.certificates || r.clusterErr != nil {
		return nil
	}
	s, err := opsconn.Open(ctx, r.cluster, r.Connection())
	if err == nil {
		defer s.Close()
		err = s.ClearLeftovers(ctx, r.Console.Warn)
	}
	return r.warnIfMoveFailed(ctx, err, "a recreated topic may have the settings of a deleted one; to check, run `ops verify`")
}
