package restartgate

import (
	"cmp"
	"context"
	"errors"
	"slices"

	"github.com/cenkalti/backoff/v5"

	"weir/provision/fleet/health"
	"weir/provision/kafka/data/orphan"
	"weir/provision/remote"
	"weir/provision/zookeeper"
)

// CheckZooKeeper returns a permanent error if a restarted broker or a new controller would read wrong metadata from ZooKeeper. It
// only warns if it cannot tell, because an external ensemble may be closed to weir.
func (r Roll) CheckZooKeeper(ctx context.Context, machine string) error {
	found, unlisted := orphan.Find(ctx, r.Admin)
	err := zookeeper.CheckAgreement(ctx, r.Admin.Access().Dialer, found.Ensemble)
	if errors.Is(err, zookeeper.ErrDiverged) { // first, because the topics were read from any member
		return backoff.Permanent(err)
	}
	if i := slices.IndexFunc(found.Topics, orphan.Topic.Served); i >= 0 {
		return backoff.Permanent(found.Topics[i].Err())
	}
	if errors.As(unlisted, new(*remote.ConnectError)) { // the other gates deal with unreachable machines
		unlisted = nil
	}
	if err = cmp.Or(unlisted, err); err != nil && ctx.Err() == nil && r.Warn != nil {
		r.Warn(machine, health.Findings{{Subject: "topics", Found: "not compared with ZooKeeper: " + err.Error()}})
	}
	return ctx.Err()
}
