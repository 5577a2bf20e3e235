package restartgate

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"

	"weir/provision/fleet/rollout"
	"weir/provision/kafka"
	"weir/provision/kafka/procedure/remedy"
	"weir/provision/message/hint"
)

// Partial holds the health gates for a change that skips some machines.
type Partial struct{ Roll }

// Excluding returns the gates for a change that skips the given machines, which may be down. The check before
// each restart still considers all replicas and controllers.
func (r Roll) Excluding(machines []string) Partial {
	r.unskipped, r.Brokers, r.partial, r.Finalize = r.Brokers, maps.Clone(r.Brokers), true, false
	maps.DeleteFunc(r.Brokers, func(name string, _ int32) bool { return slices.Contains(machines, name) })
	r.Logging, r.Peers.Endpoints = r.Logging.without(machines), r.Peers.Endpoints.Without(machines...)
	return Partial{r}
}

// CanStopNow is like CanStop, but never waits or changes anything. It fails for a broker that is not running,
// whose data may be older than that of the skipped machines.
func (r Roll) CanStopNow(ctx context.Context, machine string, runs bool) error {
	if !runs {
		return fmt.Errorf("its broker is not running, and its data cannot be confirmed as current without the other "+
			"machines; if its disk is intact, start it with `ops exec %s --root -- systemctl start %s`", machine, kafka.Unit)
	}
	v, err := r.Admin.View(ctx)
	if err != nil {
		return err
	}
	id, _ := r.ID(machine)
	v, unreachable := r.Admin.ExcludeUnreachable(ctx, v, id)
	if _, err = r.evaluateStop(v, machine); err == nil {
		r.Warn = nil // the gate before the stop warns
		err = r.checkVote(ctx, v, machine, id)
	}
	if err != nil {
		return errors.Join(err, unreachable)
	}
	return r.CheckData(ctx, []string{machine})
}

// errNoMetadata prevents forming a new cluster while the machines that have the metadata may be down.
var errNoMetadata = hint.Wrap(errors.New("no reachable machine has the cluster metadata; nothing was formatted"),
	"start the machines that are down; if they are permanently lost, see %s", remedy.RecoveryManual)

// MayStart extends [Roll.MayStart]. It also fails if the skipped machines may be the only ones with the
// metadata.
func (r Partial) MayStart(ctx context.Context, starts []rollout.Start) ([]string, error) {
	if r.Mode == ManagedVoters {
		dirs, err := r.Nodes().Dirs(ctx)
		if err != nil {
			return nil, err
		}
		if f, err := r.Nodes().Form(dirs); err != nil || !f.HasMetadata {
			return nil, errors.Join(err, errNoMetadata)
		}
	}
	return r.Roll.MayStart(ctx, starts)
}

// Healthy returns nil, because the replicas on the skipped machines cannot be in sync.
func (Partial) Healthy(context.Context) error { return nil }
