package reclaim

import (
	"context"
	"errors"
	"fmt"
	"slices"

	"weir/provision/kafka/client/adminapi"
	"weir/provision/kafka/cluster"
	"weir/provision/kafka/data/storage"
)

// Stray is a stray directory, compared with the rest of the cluster.
type Stray struct {
	storage.Stray
	// Kept is the reason why it must not be deleted, or nil.
	Kept error
}

// The reasons for which a stray directory must be kept.
var (
	errNoTopicID       = errors.New("it has no topic id, so it may be the last copy")
	errNoDeletion      = errors.New("the metadata has neither its partition nor a deletion of its topic, so it may be the last copy")
	errUnderReplicated = errors.New("its partition is offline or under-replicated")
	errUnreadable      = errors.New("its last batch cannot be read")
	errDiverged        = errors.New("it has records that the leader does not have")
	errNotRunning      = errors.New("the broker is not running")
)

// queryStrays returns the broker's stray directories, and checks each against the cluster.
func (b Broker) queryStrays(ctx context.Context, v cluster.View) (all []Stray, _ error) {
	found, err := b.disk().DescribeStrays(ctx)
	for _, s := range found {
		all = append(all, Stray{s, checkStray(s, v, func(p cluster.Partition) (bool, error) {
			return adminapi.HasLog(ctx, b.Session.Access(), v.Brokers[p.Leader], p.Key(), s.Epoch, s.End)
		})})
	}
	return all, err
}

// checkStray returns an error unless the directory is obsolete, or a healthy partition has all its records.
func checkStray(s storage.Stray, v cluster.View, leaderHasLog func(cluster.Partition) (bool, error)) error {
	i := slices.IndexFunc(v.Partitions, func(p cluster.Partition) bool { return p.TopicID == s.TopicID && p.ID == s.Partition })
	switch {
	case s.Bytes == 0, s.TopicDeleted && i < 0:
		return nil
	case s.TopicID == [16]byte{}:
		return errNoTopicID
	case i < 0:
		return errNoDeletion
	case v.Partitions[i].Offline() || v.Partitions[i].UnderReplicated():
		return errUnderReplicated
	case s.End == 0:
		return errUnreadable
	}
	has, err := leaderHasLog(v.Partitions[i])
	if err != nil {
		return fmt.Errorf("cannot compare it with the leader: %w", err)
	}
	if !has {
		return errDiverged
	}
	return nil
}

func deletable(strays []Stray) (all storage.Strays) {
	for _, s := range strays {
		if s.Kept == nil {
			all = append(all, s.Stray)
		}
	}
	return all
}

// StrayDeletions returns the stray directories to delete.
func (p Plan) StrayDeletions() storage.Strays { return deletable(p.Strays) }

// deleteStrays checks the planned directories again, and deletes them. A broker loads them while it starts, so it must be
// registered unless the caller has stopped it.
func (b Broker) deleteStrays(ctx context.Context, planned storage.Strays, stopped bool) error {
	v, err := b.Gates.Admin.View(ctx)
	if err != nil {
		return err
	}
	if !stopped && !v.Registered(b.id()) {
		return fmt.Errorf("machine %s: nothing was deleted: %w", b.Machine, errNotRunning)
	}
	now, err := b.queryStrays(ctx, v)
	if err != nil {
		return err
	}
	var checked storage.Strays
	for _, s := range now {
		if !slices.ContainsFunc(planned, func(p storage.Stray) bool { return p.Path() == s.Path() }) {
			continue
		}
		if s.Kept != nil {
			return fmt.Errorf("machine %s: nothing was deleted: %s: %w", b.Machine, s.Path(), s.Kept)
		}
		checked = append(checked, s.Stray)
	}
	return b.disk().DeleteStrays(ctx, checked)
}
