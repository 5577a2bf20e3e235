package recovery

import (
	"context"
	"fmt"
	"slices"
	"time"

	"weir/provision/fleet/rollout"
	"weir/provision/kafka/data/topics"
	"weir/provision/kafka/internal/leftover"
	"weir/provision/message/hint"
	"weir/provision/remote/timeout"
)

// leftoversTimeout limits the attempts to clear the settings of deleted topics. A failure does not stop a recovery.
const leftoversTimeout = time.Minute

// holdCleanup keeps the starting nodes from applying the settings of deleted topics.
func (r *run) holdCleanup(ctx context.Context, starting []*NodeState) {
	l := topics.Leftovers{Admin: r.admin, Warn: r.Warn}
	for _, n := range starting {
		if !slices.ContainsFunc(l.Machines, func(m leftover.Machine) bool { return m.On.Machine() == n.Machine }) {
			l.Machines = append(l.Machines, leftover.Machine{On: n.disk.Machine, Required: true})
		}
		if r.Phase != RestoreQuorum { // the interrupted run may have left a hold, for which `ops up` would restart the broker
			r.admin.Machines().SetHeld(n.disk.Machine, true)
		}
	}
	r.warnOfLeftovers(ctx, l.BeforeStart(ctx))
}

// clearLeftovers finishes the work of holdCleanup once the quorum has a leader.
func (r *run) clearLeftovers(ctx context.Context) error {
	l := topics.Leftovers{Admin: r.admin, Warn: r.Warn}
	r.warnOfLeftovers(ctx, rollout.Wait(ctx, timeout.Scaled(ctx, leftoversTimeout), l.AfterStart, nil))
	return ctx.Err()
}

func (r *run) warnOfLeftovers(ctx context.Context, err error) {
	if cause, _ := hint.Split(fmt.Sprint(err)); err != nil && ctx.Err() == nil {
		r.Warn(fmt.Sprintf("a recreated topic may have the settings of a deleted one: %s\n%s", cause, hint.Line("run "+hint.DirectRepair+" after the recovery")))
	}
}
