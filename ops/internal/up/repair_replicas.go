package up

import (
	"context"
	"fmt"

	"weir/ops/internal/machines"
	"weir/provision/message/phrase"
)

// rebuildReplicas must follow clearLeftovers, because a leftover setting would empty the new replicas again.
func (r *repairRun) rebuildReplicas(ctx context.Context) error {
	if r.flags.certificates {
		return nil
	}
	s, err := r.Session(ctx)
	if err != nil {
		return r.warnIfFailed(ctx, err, "the replicas were not compared with their leaders; to check them, run `ops verify`")
	}
	defer s.Close()
	return machines.RebuildGaps(ctx, r.App, s, r.flags.Consent, func(machine string, replicas int) {
		r.repairedDirectly = true
		fmt.Fprintf(r.Console.Out, "kafka on %s: rebuilt %s\n", machine, phrase.Count(replicas, "replica"))
	})
}
