package rolling

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"time"

	"github.com/cenkalti/backoff/v5"

	"weir/provision/broker"
	"weir/provision/kafka/cluster"
	"weir/provision/kafka/storage"
)

// RemoveVote takes a controller out of the quorum, where it is a voter.
func (r Roll) RemoveVote(ctx context.Context, v cluster.View, id int32) error {
	if v.Quorum == nil {
		return nil
	}
	for _, voter := range v.Quorum.Voters {
		if voter.ID == id {
			return r.Admin.RemoveVoter(ctx, v, voter)
		}
	}
	return nil
}

// RemoveLost takes the votes of controllers that leave and do not follow. A lost one would count for the majority, for
// which the restart of each other one waits. New ones get their votes before.
func (r Roll) RemoveLost(ctx context.Context, v cluster.View) error {
	joins := func(id int32) bool { return !v.Votes(id) }
	if v.Quorum == nil || !v.HasDirectoryIDs() || slices.ContainsFunc(slices.Collect(maps.Keys(r.voters())), joins) {
		return nil
	}
	for _, voter := range v.Quorum.Voters {
		if cluster.CaughtUp(voter) || !r.leavesForGood(voter.ID) {
			continue
		}
		if err := r.Admin.RemoveVoter(ctx, v, voter); err != nil {
			return err
		}
	}
	return nil
}

// parts says that a node leaves, and that none takes its place.
func (r Roll) leavesForGood(id int32) bool {
	for _, l := range r.Leaving {
		if l.ID == id && !l.Replaced {
			return true
		}
	}
	return false
}

// CheckVoters fails until the declared controllers, and no others, are voters and follow the leader.
func (r Roll) CheckVoters(ctx context.Context) error {
	v, err := r.Admin.View(ctx)
	if err != nil {
		return err
	}
	return v.CheckQuorum(r.Machines()).Err()
}

// GiveVotes makes the declared controllers voters.
func (r Roll) EnsureVoters(ctx context.Context, v cluster.View) error {
	var errs []error
	declared := r.Machines()
	for _, id := range slices.Sorted(maps.Keys(declared)) {
		errs = append(errs, r.EnsureVoter(ctx, v, declared[id], maxRejoinLag))
	}
	return errors.Join(errs...)
}

// returned is the longest lag at which a controller counts as returned from a restart. A
// restart takes longer, so only fetches after it count.
const maxRejoinLag = 900 * time.Millisecond

// Elected fails where others vote than the declared controllers, as in the middle of the end
// of a migration.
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
			return fmt.Errorf("controller %d votes, and is not declared: run ops up, which takes its vote away", voter.ID)
		}
	}
	return nil
}

func errNoVote(id int32, machine string) error {
	return fmt.Errorf("node %d on %s has no vote: run ops up, which gives it one", id, machine)
}

// GiveVote makes a machine's controller a voter, where it is none with its present directory: a lost
// disk had the directory id by which it was one. The machine is asked for the one
// that it has, as the leader counts a controller that is gone for seconds more. It must have
// asked the leader for more within the time that is given.
func (r Roll) EnsureVoter(ctx context.Context, v cluster.View, machine string, within time.Duration) error {
	disk, known := r.Disks[machine]
	if v.Quorum == nil || !known || r.Formats == nil && v.HasDedicated() {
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
	case r.Formats == nil:
		return backoff.Permanent(errNoVote(n.ID, machine))
	}
	for _, g := range stale {
		if err := r.Admin.RemoveVoter(ctx, v, g); err != nil {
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
	return r.Admin.AddVoter(ctx, v, *promote, r.Formats[machine].Listener, host, port)
}

// votesOf says which votes under a node's id are no longer its own, and who is to vote in
// their place; comes is nil where it votes already. The error is what is waited for.
func voterChanges(q broker.Quorum, n storage.MetadataDir, within time.Duration) (stale []broker.QuorumReplica, promote *broker.QuorumReplica, err error) {
	votes := false
	for _, voter := range q.Voters {
		switch {
		case voter.ID != n.ID:
		case voter.Directory != (broker.DirectoryID{}) && voter.Directory.String() != n.Directory: // one of a fixed list has none
			stale = append(stale, voter)
		case voter.Behind < 0 || voter.Behind > within:
			return nil, nil, fmt.Errorf("node %d on %s does not follow the controllers' leader yet", n.ID, n.Machine)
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
	return nil, nil, fmt.Errorf("node %d on %s does not follow the controllers' leader yet", n.ID, n.Machine)
}

// resign takes the vote of a controller that leaves, right before it is stopped: it would
// count for the majority for ever. One that is replaced keeps it for the machine in its place,
// unless there are two: the other one alone would have no majority to give it on.
func (r Roll) resign(ctx context.Context, v cluster.View, machine string) error {
	two := v.Quorum != nil && len(v.Quorum.Voters) <= 2 && v.HasDirectoryIDs()
	if r.Leaving[machine].Replaced && !two {
		return nil
	}
	return r.RemoveVote(ctx, v, r.Leaving[machine].ID)
}

// SetVoters makes the declared controllers the voters, and no others.
func (r Roll) SetVoters(ctx context.Context) error {
	if r.Formats == nil {
		return nil
	}
	v, err := r.Admin.View(ctx)
	if err != nil {
		return err
	}
	declared := r.Machines()
	errs := []error{r.EnsureVoters(ctx, v)}
	for _, voter := range v.Quorum.Voters {
		if _, stays := declared[voter.ID]; !stays {
			errs = append(errs, r.Admin.RemoveVoter(ctx, v, voter))
		}
	}
	return errors.Join(errs...)
}
