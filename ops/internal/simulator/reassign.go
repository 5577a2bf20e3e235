package simulator

import (
	"context"
	"fmt"
	"maps"
	"slices"
	"strings"

	"weir/ops/internal/app"
	"weir/ops/internal/topics"
	"weir/ops/internal/topics/reassign"
	"weir/provision/hint"
	"weir/provision/inventory"
	"weir/provision/kafka/procedure"
)

// balance is `ops balance --yes`.
func balance(ctx context.Context, r *run) error { return r.ops(ctx, "balance", "--yes") }

// drain is `ops topic reassign --yes --remove-broker` for the last broker.
func drain(ctx context.Context, r *run) error {
	return r.ops(ctx, "topic", "reassign", "--yes", "--remove-broker", fmt.Sprint(slices.Max(r.applied.brokers)))
}

// drainLeaving is the first step of ops up, for an operator who confirms the drain. As there, a failure is only a warning,
// because the update refuses to remove a broker that has replicas.
func (r *run) drainLeaving(ctx context.Context, declared inventory.Cluster) {
	if r.cluster.Kafka == nil {
		return
	}
	leaving := slices.DeleteFunc(slices.Sorted(maps.Values(r.cluster.Kafka.Brokers)), func(id int32) bool { return slices.Contains(r.file.brokers, int(id)) })
	if len(leaving) == 0 {
		return
	}
	err := procedure.Facts{Applied: r.cluster, Update: r.resource.state().Attempt(false)}.CheckDrain(procedure.LayoutOf(declared))
	if err == nil {
		err = r.withApp(func(a *app.App) error {
			return topics.Drain(ctx, a, leaving, func(reassign.Document, int64) (bool, error) { return true, nil })
		})
	}
	r.warnOf(err)
}

// cleanUpReassignment is the step of ops up that removes the throttles of a killed run.
func (r *run) cleanUpReassignment(ctx context.Context) {
	if len(r.record) > 0 {
		r.warnOf(r.withApp(func(a *app.App) error { return topics.CleanUpReassignment(ctx, a) }))
	}
}

func (r *run) warnOf(err error) {
	if err != nil {
		r.warn(hint.Message(err))
	}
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
