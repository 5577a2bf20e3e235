package restartgate

import (
	"context"
	"errors"
	"fmt"
	"slices"

	"github.com/cenkalti/backoff/v5"

	"weir/provision/fleet/rollout"
	"weir/provision/kafka"
	"weir/provision/kafka/cluster"
	"weir/provision/kafka/data/storage"
	"weir/provision/message/hint"
)

// clusterIsStatic reports whether the running cluster has a static quorum.
func (r Roll) clusterIsStatic(ctx context.Context, v cluster.View) (bool, error) {
	if v.Quorum == nil || len(v.Brokers) == 0 || v.HasDirectoryIDs() {
		return false, nil
	}
	const noBroker = -1
	f, err := r.Admin.Access().Features(ctx, v.AnyBroker(noBroker))
	if err != nil {
		return false, fmt.Errorf("checking whether the quorum is static: %w", err)
	}
	return f.Finalised[kafka.KRaftVersion] == 0, nil
}

// convertsQuorum reports whether the change converts a static quorum to a dynamic one.
func (r Roll) convertsQuorum(ctx context.Context, v cluster.View) (bool, error) {
	if !r.Mode.managesQuorum() || r.declaresStatic() {
		return false, nil
	}
	return r.clusterIsStatic(ctx, v)
}

// dynamicQuorumLevel is the feature level that converts a static quorum to a dynamic one. Raising it cannot be
// undone.
var dynamicQuorumLevel = kafka.Level{Feature: kafka.KRaftVersion, Is: 0, Can: 1}

// checkConversion reports whether the change converts the quorum, and returns an error if that is unsupported
// or unconfirmed.
func (r Roll) checkConversion(ctx context.Context, v cluster.View) (moves bool, err error) {
	if moves, err = r.convertsQuorum(ctx, v); err != nil || !moves {
		return false, err
	}
	switch may := kafka.ConvertQuorum.SupportedBy(r.Admin.Version()) && !r.Upgraded; {
	case !may:
		return true, backoff.Permanent(fmt.Errorf("%w; you can switch to a dynamic quorum once all brokers run Kafka %s", errStaticQuorum, kafka.ConvertQuorum.Versions()))
	case !r.Finalize:
		return true, backoff.Permanent(fmt.Errorf("%w, or switch to a dynamic quorum, which is irreversible, with `ops up --yes-finalize`", errStaticQuorum))
	}
	return true, nil
}

// CheckQuorumConversion returns, before any restart, the error that a disallowed quorum conversion would cause
// later.
func (r Roll) CheckQuorumConversion(ctx context.Context) error {
	if !r.Mode.managesQuorum() || r.declaresStatic() {
		return nil
	}
	v, err := r.Admin.View(ctx)
	if err == nil {
		_, err = r.checkConversion(ctx, v)
	}
	return err
}

// checkStaticAllowed returns an error if a static voter list would be added to a node of a dynamic quorum,
// because weir could then no longer add or remove controllers.
func (r Roll) checkStaticAllowed(ctx context.Context, v cluster.View, machine string) error {
	disk, known := r.Disks[machine]
	if !known || v.Quorum == nil || !r.declaresStatic() || !v.HasDirectoryIDs() {
		return nil
	}
	id, _ := r.ID(machine)
	if n, err := disk.Observe(ctx, id); err != nil || n.StaticQuorum || !n.Installed {
		return err
	}
	return backoff.Permanent(hint.Wrap(errors.New("the cluster has a dynamic quorum, which cannot be made static"),
		"remove %s from kafka.config", kafka.VotersKey))
}

// convertQuorum makes the quorum dynamic before a broker restarts without the static voter list, so that the
// broker can still find the controllers.
func (r Roll) convertQuorum(ctx context.Context, v cluster.View) error {
	moves, err := r.checkConversion(ctx, v)
	if err != nil || !moves {
		return err
	}
	const noBroker = -1
	if err := r.Admin.Access().Raise(ctx, v.AnyBroker(noBroker), map[string]int16{dynamicQuorumLevel.Feature: dynamicQuorumLevel.Can}); err != nil {
		return fmt.Errorf("converting the static quorum to a dynamic quorum: %w", err)
	}
	if r.OnRaised != nil {
		r.OnRaised([]kafka.Level{dynamicQuorumLevel})
	}
	return nil
}

var errStaticQuorum = fmt.Errorf("the nodes are configured with a static quorum; add %s back to kafka.config", kafka.VotersKey)

// checkStaticRemoval returns an error if stopped brokers would start without their static voter list, unless
// the cluster reports a dynamic quorum. They would find no controller. Running brokers are checked right before
// their restart.
func (r Roll) checkStaticRemoval(ctx context.Context, nodes []storage.Observation, starts []rollout.Start) error {
	dropsVoterList := func(s rollout.Start) bool {
		return !s.Runs && slices.ContainsFunc(nodes, func(n storage.Observation) bool { return n.Machine == s.Machine && n.StaticQuorum })
	}
	if r.declaresStatic() || !slices.ContainsFunc(starts, dropsVoterList) {
		return nil
	}
	v, err := r.Admin.View(ctx)
	if err != nil {
		return fmt.Errorf("%w (could not check whether the quorum has already been converted: %w)", errStaticQuorum, err)
	}
	if in, err := r.clusterIsStatic(ctx, v); err != nil || in {
		return errors.Join(err, errStaticQuorum)
	}
	return nil
}

// declaresStatic reports whether the desired configuration has a static voter list.
func (r Roll) declaresStatic() bool {
	return r.Mode.managesQuorum() && r.StaticQuorum()
}
