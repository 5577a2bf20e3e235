package up

import (
	"context"
	"fmt"

	"weir/infra/stack"
	"weir/ops/internal/app"
	"weir/ops/internal/topics"
)

// internalReplicas returns the replication factor that the internal topics can have once the brokers have joined, or 0 if
// that is no more than before, or if the stack file forbids reassignments.
func internalReplicas(s *app.OpenedStack, joined []int32) int {
	if len(joined) == 0 || s.Config.Kafka.Balance == stack.NeverBalance {
		return 0
	}
	brokers := len(s.Config.Inventory(s.Project.Root).Kafka.Brokers)
	if brokers-len(joined) >= topics.InternalReplicas {
		return 0
	}
	return min(brokers, topics.InternalReplicas)
}

// noteInternalReplicas adds the step of [run.replicateInternal] to a plan.
func (a commands) noteInternalReplicas(s *app.OpenedStack, joined []int32) {
	if n := internalReplicas(s, joined); n > 0 {
		a.Console.Note(fmt.Sprintf("once the new brokers have joined, the replication factor of the internal topics is raised to %d; %s", n, topics.InternalWritePause))
	}
}

// replicateInternal precedes the health checks, which fail for an internal topic with too few replicas.
func (r *run) replicateInternal(ctx context.Context) error {
	if r.clusterErr != nil || internalReplicas(r.stack, r.joined) == 0 {
		return nil
	}
	return r.warnIfMoveFailed(ctx, topics.ReplicateInternal(ctx, r.App), "the internal topics may still have too few replicas; to retry, run `ops up`")
}
