package rolling

import (
	"context"
	"errors"
	"fmt"
	"slices"

	"github.com/cenkalti/backoff/v5"

	"weir/provision/kafka"
	"weir/provision/kafka/cluster"
	"weir/provision/kafka/storage"
	"weir/provision/rollout"
)

// inFiles says that a cluster has the list of its controllers in its files alone.
func (r Roll) clusterIsStatic(ctx context.Context, v cluster.View) (bool, error) {
	if v.Quorum == nil || len(v.Brokers) == 0 || v.HasDirectoryIDs() {
		return false, nil
	}
	const noBroker = -1
	f, err := r.Admin.Access().Features(ctx, v.AnyBroker(noBroker))
	if err != nil {
		return false, fmt.Errorf("asking how the controllers know each other: %w", err)
	}
	return f.Finalised[kafka.KRaftVersion] == 0, nil
}

// moves says that a change takes the list out of the files.
func (r Roll) convertsQuorum(ctx context.Context, v cluster.View) (bool, error) {
	if r.Formats == nil && r.controllerFormats == nil || r.declaresStatic() {
		return false, nil
	}
	return r.clusterIsStatic(ctx, v)
}

// listMoved is the feature level that moves the list into the metadata. It cannot be
// undone.
var dynamicQuorumLevel = kafka.Level{Feature: kafka.KRaftVersion, Is: 0, Can: 1}

// mayMove says whether a change moves the list to the metadata, and why it must not.
func (r Roll) checkConversion(ctx context.Context, v cluster.View) (moves bool, err error) {
	if moves, err = r.convertsQuorum(ctx, v); err != nil || !moves {
		return false, err
	}
	switch may := r.Admin.Version().Features.Has(kafka.StaticQuorumUpgrade) && !r.Upgraded; {
	case !may:
		return true, backoff.Permanent(fmt.Errorf("%w; once all brokers run Kafka %s, the list can move to the metadata", errStaticQuorum, kafka.Newest))
	case !r.Finalise:
		return true, backoff.Permanent(fmt.Errorf("%w, or run ops up --yes-finish, which moves the list to the metadata for good", errStaticQuorum))
	}
	return true, nil
}

// MayMoveList says beforehand why restarts would stop at the list of controllers.
func (r Roll) CheckQuorumConversion(ctx context.Context) error {
	if r.Formats == nil && r.controllerFormats == nil || r.declaresStatic() {
		return nil
	}
	v, err := r.Admin.View(ctx)
	if err == nil {
		_, err = r.checkConversion(ctx, v)
	}
	return err
}

// mayList refuses to give a server a list that it did not have, where the metadata has it: for
// weir, no controller could come or leave then.
func (r Roll) checkStaticAllowed(ctx context.Context, v cluster.View, machine string) error {
	disk, known := r.Disks[machine]
	if !known || v.Quorum == nil || !r.declaresStatic() || !v.HasDirectoryIDs() {
		return nil
	}
	id, _ := r.ID(machine)
	if n, err := disk.Metadata(ctx, id); err != nil || n.StaticQuorum || !n.Installed {
		return err
	}
	return backoff.Permanent(fmt.Errorf("the controllers are a list in the cluster's metadata, for good: take %s out of kafka.config", kafka.VotersKey))
}

// moveList sees to it that a broker which is about to restart finds the controllers: where its
// file is not to name them any more, the metadata must.
func (r Roll) convertQuorum(ctx context.Context, v cluster.View) error {
	moves, err := r.checkConversion(ctx, v)
	if err != nil || !moves {
		return err
	}
	const noBroker = -1
	if err := r.Admin.Access().Raise(ctx, v.AnyBroker(noBroker), map[string]int16{dynamicQuorumLevel.Feature: dynamicQuorumLevel.Can}); err != nil {
		return fmt.Errorf("moving the list of controllers to the metadata: %w", err)
	}
	if r.Raised != nil {
		r.Raised([]kafka.Level{dynamicQuorumLevel})
	}
	return nil
}

var errStaticQuorum = fmt.Errorf("the controllers are a list in the brokers' files: put %s back under kafka.config", kafka.VotersKey)

// mayForget refuses to start brokers without the list that their machines' files have, unless
// the cluster says that it is in the metadata: they would find no controller. Those that run are
// judged before they are restarted.
func (r Roll) checkStaticRemoval(ctx context.Context, nodes []storage.MetadataDir, starts []rollout.Start) error {
	dropsVoterList := func(s rollout.Start) bool {
		return !s.Runs && slices.ContainsFunc(nodes, func(n storage.MetadataDir) bool { return n.Machine == s.Machine && n.StaticQuorum })
	}
	if r.declaresStatic() || !slices.ContainsFunc(starts, dropsVoterList) {
		return nil
	}
	v, err := r.Admin.View(ctx)
	if err != nil {
		return fmt.Errorf("%w; whether the metadata has it too is not known: %w", errStaticQuorum, err)
	}
	if in, err := r.clusterIsStatic(ctx, v); err != nil || in {
		return errors.Join(err, errStaticQuorum)
	}
	return nil
}

// listed reports whether the files name the controllers.
func (r Roll) declaresStatic() bool {
	return r.StaticQuorum() || storage.Formatting{Formats: r.controllerFormats}.StaticQuorum()
}
