package restartgate

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"

	"weir/provision/fleet/health"
	"weir/provision/fleet/rollout"
	"weir/provision/kafka"
	"weir/provision/kafka/cluster"
	"weir/provision/kafka/data/storage"
	"weir/provision/kafka/procedure/internal/loss"
	"weir/provision/kafka/procedure/remedy"
	"weir/provision/machine/unit"
	"weir/provision/message/hint"
)

// MayStart returns an error if the brokers cannot start safely with the data on their machines. Any replica
// that the cluster considers in sync can become leader, and the others are then truncated to match it. A broker
// that comes back empty could therefore erase the partition.
//
// later lists the machines that may start only after the others are serving. The cluster is queried only if a
// broker will start without its data.
func (r Roll) MayStart(ctx context.Context, starts []rollout.Start) (later []string, err error) {
	if r.Mode == ManagedVoters {
		later, err = r.mayForm(ctx, starts)
	} else {
		later, err = r.losses().MayStart(ctx, starts)
	}
	if err != nil {
		return nil, err
	}
	return r.losses().AfterOthers(ctx, starts, later)
}

// mayForm is MayStart for combined mode. If no node has metadata yet, no topic can be lost. If no broker
// responds, the brokers that have their data start first, and the rest are evaluated afterward.
func (r Roll) mayForm(ctx context.Context, starts []rollout.Start) (later []string, err error) {
	nodes, err := r.Nodes().Dirs(ctx, starts...)
	if err != nil {
		return nil, &rollout.QueryError{Err: err}
	}
	f, err := r.Nodes().Form(nodes)
	if err == nil && !f.HasMetadata || errors.Is(err, storage.ErrControllersLost) { // a departing controller may have the metadata
		err = cmp.Or(r.mayBegin(ctx), err)
	}
	if err != nil || !f.HasMetadata {
		return nil, err
	}
	if err := errors.Join(r.checkStaticRemoval(ctx, nodes, starts), r.mayUpgrade(ctx)); err != nil {
		return nil, err
	}
	blank, err := r.awaitingQuorum(ctx, starts, nodes)
	if err != nil {
		return nil, err
	}
	later, err = r.mayReturn(ctx, starts, nil, f.Unformatted, func() (bool, error) { return r.Nodes().CheckMajority(nodes) })
	return union(later, blank), err
}

// awaitingQuorum returns the waiting voters that have kept their identity but lost their metadata log, unless the quorum has a leader
// from which they can fetch it. Their votes could otherwise elect a voter that is missing committed metadata.
func (r Roll) awaitingQuorum(ctx context.Context, starts []rollout.Start, nodes []storage.Observation) (blank []string, _ error) {
	intact := 0
	for _, n := range nodes {
		switch {
		case slices.Contains(r.BrokerOnly, n.Machine):
		case n.Records:
			intact++
		case n.Formatted && slices.ContainsFunc(starts, func(s rollout.Start) bool { return s.Waiting && s.Machine == n.Machine }):
			blank = append(blank, n.Machine)
		}
	}
	if len(blank) == 0 {
		return nil, nil
	}
	if _, err := r.Admin.View(ctx); err == nil {
		return nil, nil
	}
	if 2*intact <= len(r.Brokers)-len(r.BrokerOnly) {
		return nil, remedy.For(remedy.RecoverQuorum, blank...).Wrap(fmt.Errorf("the controllers cannot form a majority: the metadata log is missing on %s", strings.Join(blank, ", ")))
	}
	return blank, nil
}

func union(a, b []string) []string {
	return append(a, slices.DeleteFunc(b, func(s string) bool { return slices.Contains(a, s) })...)
}

// mayBegin returns an error if a new cluster would be formed because the only machines with the existing
// metadata are leaving.
func (r Roll) mayBegin(ctx context.Context) error {
	for _, machine := range slices.Sorted(maps.Keys(r.Leaving)) {
		disk, known := r.Disks[machine]
		if !known {
			continue
		}
		if n, err := disk.Observe(ctx, r.Leaving[machine].ID); err != nil || n.Records {
			next := "keep it in the stack file with the new machines (without replaces), run `ops up`, reassign its replicas, then remove it"
			if disk.Unit == kafka.ControllerUnit { // only a running quorum can hand its metadata over to other dedicated controllers
				next = "revert this change, start the cluster with `ops up`, then apply the change again"
			} else if voters := len(r.Brokers) - len(r.BrokerOnly); err == nil && r.Leaving[machine].Replaced && voters > 2 { // a majority survives one replacement
				next = "add " + machine + " back to the stack file, run `ops up`, then replace one machine at a time"
			}
			return hint.Wrap(fmt.Errorf("cannot remove machine %s: none of the remaining machines has the cluster metadata", machine), "%s", next)
		}
	}
	return nil
}

// mayReturn is [loss.Check.MayStart] for a cluster that has metadata. If the cluster's state is unavailable,
// brokers without their data are deferred until the others can report it. It fails instead if majority, which
// is [storage.Nodes.CheckMajority] for the controllers, is certain that no quorum can form. controllers holds
// the other starts that may restore the quorum.
func (r Roll) mayReturn(ctx context.Context, starts, controllers []rollout.Start, unformatted []string, majority func() (certain bool, err error)) (later []string, err error) {
	later, err = r.losses().MayStart(ctx, starts)
	if _, noResponse := errors.AsType[*rollout.QueryError](err); !noResponse {
		return later, err
	}
	if err := r.checkMajority(starts, majority); err != nil {
		return nil, err
	}
	return postponed(err, slices.Concat(starts, controllers), append(r.losses().WithoutData(ctx, starts), unformatted...), func() bool { return r.othersRun(ctx, starts) })
}

// checkMajority returns an error if the controllers certainly lack a majority, and warns if they may.
func (r Roll) checkMajority(starts []rollout.Start, majority func() (certain bool, err error)) error {
	certain, err := majority()
	if certain {
		return err
	}
	if err != nil && r.Warn != nil {
		r.Warn(starts[0].Machine, health.Findings{{Subject: "cluster metadata", Found: err.Error()}})
	}
	return nil
}

// postponed returns the brokers without data that must wait for other nodes that are starting with theirs or
// are about to respond. It fails if brokers respond but have no quorum, because the waiting brokers cannot
// provide the missing majority.
func postponed(noResponse error, starts []rollout.Start, empty []string, othersRun func() bool) (later []string, err error) {
	for _, s := range starts {
		if s.New || slices.Contains(empty, s.Machine) {
			later = append(later, s.Machine)
		}
	}
	_, unreachable := errors.AsType[*cluster.UnreachableError](noResponse)
	switch {
	case len(later) == 0:
		return nil, noResponse
	case len(later) < len(starts) || unreachable && othersRun():
		return later, nil
	case !unreachable:
		noResponse = hint.Wrap(fmt.Errorf("%w; a majority of the controllers must have their metadata", noResponse),
			"start any machines that are down, or %s", remedy.For(remedy.RecoverQuorum, later...))
	}
	return nil, noResponse
}

// othersRun reports whether another broker's service is running, and so may respond soon. After a crash, a
// broker recovers its logs before it responds.
func (r Roll) othersRun(ctx context.Context, starts []rollout.Start) bool {
	for _, machine := range slices.Sorted(maps.Keys(r.Brokers)) {
		disk, known := r.Disks[machine]
		if !known || slices.ContainsFunc(starts, func(s rollout.Start) bool { return s.Machine == machine }) {
			continue
		}
		if is, err := unit.Inspect(ctx, disk.Machine, kafka.Unit); err == nil && is.Runs() {
			return true
		}
	}
	return false
}

// losses returns the data loss check for these brokers.
func (r Roll) losses() loss.Check {
	replaced := map[string]int32{}
	for machine, l := range r.Leaving {
		if l.Replaced {
			replaced[machine] = l.ID
		}
	}
	return loss.Check{
		Admin: r.Admin, Brokers: r.Brokers, Replaced: replaced, Disks: r.Disks, Elect: r.Mode.votersAreMembers() && r.Admin.Version().UsesKRaft(), BrokerOnly: r.BrokerOnly,
		AcceptDataLoss: r.AcceptDataLoss, Stack: r.Stack, Warn: r.Warn,
	}
}
