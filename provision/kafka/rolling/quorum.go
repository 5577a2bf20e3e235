package rolling

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"time"

	"github.com/cenkalti/backoff/v5"

	"weir/provision/broker"
	"weir/provision/hint"
	"weir/provision/kafka/cluster"
	"weir/provision/kafka/procedure"
	"weir/provision/kafka/storage"
)

// RemoveVoter removes a controller from the quorum if it is a voter.
func (r Roll) RemoveVoter(ctx context.Context, v cluster.View, id int32) error {
	if v.Quorum == nil {
		return nil
	}
	for _, voter := range v.Quorum.Voters {
		if voter.ID == id {
			return r.RemoveReplica(ctx, v, voter)
		}
	}
	return nil
}

// RemoveLost removes departing controllers that are not caught up from the quorum. They would otherwise count
// toward the majority that every other restart waits for. It does nothing until all new controllers have become
// voters.
func (r Roll) RemoveLost(ctx context.Context, v cluster.View) error {
	joins := func(id int32) bool { return !v.Votes(id) }
	if v.Quorum == nil || !v.HasDirectoryIDs() || slices.ContainsFunc(slices.Collect(maps.Keys(r.voters())), joins) {
		return nil
	}
	for _, voter := range v.Quorum.Voters {
		if cluster.CaughtUp(voter) || !r.leavesForGood(voter.ID) {
			continue
		}
		if err := r.RemoveReplica(ctx, v, voter); err != nil {
			return err
		}
	}
	return nil
}

// CheckDepartures returns an error if a broker is removed or a running one is replaced, and a procedure of the same run
// does not allow that.
func (r Roll) CheckDepartures(during procedure.Kind) error {
	var replaced, removed error
	if len(r.ReplacedInPlace) > 0 {
		replaced = procedure.Check(during, procedure.Replacement)
	}
	for _, l := range r.Leaving {
		switch {
		case l.NeverCreated:
		case !l.Replaced:
			removed = procedure.Check(during, procedure.Removal)
		case !l.Down || !procedure.AllowsRepair(during):
			replaced = procedure.Check(during, procedure.Replacement)
		}
	}
	return cmp.Or(replaced, removed)
}

// IsReplaced reports whether another machine takes over a broker's ID.
func (r Roll) IsReplaced(id int32) bool {
	return slices.ContainsFunc(slices.Collect(maps.Values(r.Leaving)), func(l DepartingBroker) bool { return l.ID == id && l.Replaced })
}

// leavesForGood reports whether a node is leaving without a replacement that takes over its vote.
func (r Roll) leavesForGood(id int32) bool {
	brokerOnly := r.Mode == ManagedVoters && slices.Contains(r.BrokerOnly, r.Machines()[id])
	for _, l := range r.Leaving {
		if l.ID == id && (!l.Replaced || brokerOnly) {
			return true
		}
	}
	return false
}

// CheckVoters returns an error unless the voters are exactly the declared controllers and all are caught up.
func (r Roll) CheckVoters(ctx context.Context) error {
	r.TrackCatchUp(ctx)
	v, err := r.Admin.View(ctx)
	if err != nil {
		return err
	}
	return v.CheckQuorum(r.members()).Err()
}

// EnsureVoters makes all declared controllers voters.
func (r Roll) EnsureVoters(ctx context.Context, v cluster.View) error {
	var errs []error
	declared := r.members()
	for _, id := range slices.Sorted(maps.Keys(declared)) {
		errs = append(errs, r.EnsureVoter(ctx, v, declared[id], maxRejoinLag))
	}
	return errors.Join(errs...)
}

// maxRejoinLag is the maximum lag at which a controller counts as having rejoined after a restart. A restart
// takes longer than this, so fetches from before it do not count.
const maxRejoinLag = 900 * time.Millisecond

// CheckVoterSet returns an error if the voters differ from the declared controllers, as they do while a
// migration is being finalized.
func (r Roll) CheckVoterSet(ctx context.Context) error {
	v, err := r.Admin.View(ctx)
	if err != nil || v.Quorum == nil {
		return err
	}
	want := cluster.ExpectedVoters(*v.Quorum, r.voters())
	for _, id := range slices.Sorted(maps.Keys(want)) {
		if !v.Votes(id) {
			return errNoVote(id, want[id])
		}
	}
	for _, voter := range v.Quorum.Voters {
		if _, declared := want[voter.ID]; !declared {
			return fmt.Errorf("controller %d is a voter, but the last finished update did not declare it; make the declared controllers the voters with `ops up`", voter.ID)
		}
	}
	return nil
}

func errNoVote(id int32, machine string) error {
	return fmt.Errorf("node %d on %s is not a voter; add it to the quorum with `ops repair`", id, machine)
}

// EnsureVoter makes a machine's controller a voter if it is not one with its current directory ID, which
// changes when a disk is replaced. It reads the directory ID from the machine, because the leader keeps
// reporting a stopped controller for a few seconds. The controller must have fetched from the leader within the
// given duration.
func (r Roll) EnsureVoter(ctx context.Context, v cluster.View, machine string, within time.Duration) error {
	r.TrackCatchUp(ctx)
	disk, known := r.Disks[machine]
	if v.Quorum == nil || !known || slices.Contains(r.BrokerOnly, machine) || r.Mode != ManagedVoters && v.HasDedicated() {
		return nil
	}
	n, err := disk.Metadata(ctx, r.Brokers[machine])
	if err != nil {
		return err
	}
	stale, promote, err := voterChanges(*v.Quorum, n, within)
	switch {
	case err != nil || promote == nil && len(stale) == 0:
		return err
	case r.Mode != ManagedVoters:
		return backoff.Permanent(errNoVote(n.ID, machine))
	}
	for _, g := range stale {
		if err := r.RemoveReplica(ctx, v, g); err != nil {
			return err
		}
	}
	if promote == nil {
		return nil
	}
	host, port, err := r.Formats[machine].Endpoint()
	if err != nil {
		return backoff.Permanent(err)
	}
	if err := r.Admin.AddVoter(ctx, v, *promote, r.Formats[machine].Listener, host, port); err != nil {
		return err
	}
	r.reportVoter(promote.ID, true)
	return nil
}

// voterChanges returns the stale voters that have the node's ID but an old directory ID, and the observer to
// promote in their place. promote is nil if the node is already a voter. An error means that the caller must
// wait and retry.
func voterChanges(q broker.Quorum, n storage.MetadataDir, within time.Duration) (stale []broker.QuorumReplica, promote *broker.QuorumReplica, err error) {
	votes := false
	for _, voter := range q.Voters {
		switch {
		case voter.ID != n.ID:
		case voter.Directory != (broker.DirectoryID{}) && voter.Directory.String() != n.Directory: // voters in a static quorum have no directory ID
			stale = append(stale, voter)
		case voter.Behind < 0 || voter.Behind > within:
			return nil, nil, fmt.Errorf("node %d on %s has not caught up with the quorum leader yet", n.ID, n.Machine)
		default:
			votes = true
		}
	}
	if votes {
		return stale, nil, nil
	}
	for _, o := range q.Observers {
		if o.ID == n.ID && o.Directory.String() == n.Directory && cluster.CaughtUp(o) {
			return stale, &o, nil
		}
	}
	return nil, nil, fmt.Errorf("node %d on %s has not caught up with the quorum leader yet", n.ID, n.Machine)
}

// resign removes a departing controller from the quorum just before it is stopped, because it would otherwise
// count toward the majority forever. A controller that is being replaced stays a voter until its replacement
// takes over, unless there are only two voters: the remaining one would have no majority to make the swap.
func (r Roll) resign(ctx context.Context, v cluster.View, machine string) error {
	two := v.Quorum != nil && len(v.Quorum.Voters) <= 2 && v.HasDirectoryIDs()
	if r.Leaving[machine].Replaced && !two {
		return nil
	}
	return r.RemoveVoter(ctx, v, r.Leaving[machine].ID)
}

// SetVoters makes the voters exactly the declared controllers. A working voter stays until all of those have joined.
func (r Roll) SetVoters(ctx context.Context) error {
	if r.Mode != ManagedVoters {
		return nil
	}
	v, err := r.Admin.View(ctx)
	if err != nil {
		return err
	}
	declared := r.members()
	errs := []error{r.EnsureVoters(ctx, v)}
	for _, voter := range v.Quorum.Voters {
		if _, stays := declared[voter.ID]; !stays && (errs[0] == nil || !cluster.CaughtUp(voter)) {
			errs = append(errs, r.RemoveReplica(ctx, v, voter))
		}
	}
	return errors.Join(errs...)
}

// NeedsQuorum adds the next step to the error of a change that has to query the quorum before it starts any node.
func NeedsQuorum(err error) error {
	return hint.Wrap(err, "if nodes are stopped, start them as they are with `ops exec --root -- systemctl start --all 'weir-kafka*'`; "+
		"they can take minutes to start, so try again once `ops status` shows a serving broker; if most controllers have lost their disks, see %s", storage.RecoveryManual)
}
