package cluster

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"

	"weir/provision/kafka/client/adminapi"
	"weir/provision/kafka/client/rawrequest"
	"weir/provision/kafka/startcheck"
	"weir/provision/remote/parallel"
)

// LostRecords returns the checkpoints whose committed records the leaders are missing, with End set to the first lost offset. Offsets prove
// nothing, because a leader reuses them, so it asks where each checkpoint's leader epoch ends. It skips the partitions whose
// leader is not among the brokers, which are addresses by ID.
func (a *Admin) LostRecords(ctx context.Context, brokers map[int32]string, partitions []Partition, checkpoints []startcheck.Checkpoint) ([]startcheck.Checkpoint, error) {
	topicIDs, err := a.TopicIDs(ctx)
	if err != nil {
		return nil, err
	}
	byName := map[string]Partition{}
	for _, p := range partitions {
		byName[p.String()] = p
	}
	var lost []startcheck.Checkpoint
	byLeader := map[int32][]startcheck.Checkpoint{}
	for _, c := range checkpoints {
		switch p, exists := byName[c.Name()]; {
		case !exists || p.Expendable() || c.TopicID != topicIDs[c.Topic]:
		case c.Lost:
			lost = append(lost, c)
		case brokers[p.Leader] != "":
			byLeader[p.Leader] = append(byLeader[p.Leader], c)
		}
	}
	found, errs := parallel.Try(slices.Sorted(maps.Keys(byLeader)), func(id int32) ([]startcheck.Checkpoint, error) {
		return a.lostOnLeader(ctx, brokers[id], byLeader[id])
	})
	return mergeLosses(append(lost, slices.Concat(found...)...)), errors.Join(errs...)
}

// lostOnLeader needs several requests if a partition has checkpoints of several epochs.
func (a *Admin) lostOnLeader(ctx context.Context, address string, pending []startcheck.Checkpoint) (lost []startcheck.Checkpoint, _ error) {
	key := func(c startcheck.Checkpoint) rawrequest.Partition {
		return rawrequest.Partition{Topic: c.Topic, ID: c.Partition}
	}
	for len(pending) > 0 {
		epochs := map[rawrequest.Partition]int32{}
		for _, c := range pending {
			epochs[key(c)] = c.Epoch
		}
		ends, err := adminapi.EpochEnds(ctx, a.access, address, epochs)
		if err != nil {
			return lost, fmt.Errorf("reading the leader epochs from %s: %w", address, err)
		}
		asked := func(c startcheck.Checkpoint) bool { return epochs[key(c)] == c.Epoch }
		for _, c := range pending {
			// The offset is negative if a quorum recovery has returned the partition to an earlier epoch.
			if c.End = ends[key(c)].Offset; asked(c) && c.End >= 0 && c.End < c.Committed {
				lost = append(lost, c)
			}
		}
		pending = slices.DeleteFunc(pending, asked)
	}
	return lost, nil
}

// mergeLosses keeps the highest of the checkpoints that describe the same loss. Among equal ones, it keeps the latest, because the records
// survived the earlier outages.
func mergeLosses(all []startcheck.Checkpoint) []startcheck.Checkpoint {
	slices.SortFunc(all, func(a, b startcheck.Checkpoint) int {
		return cmp.Or(cmp.Compare(a.Topic, b.Topic), cmp.Compare(a.Partition, b.Partition), cmp.Compare(a.End, b.End), cmp.Compare(b.Committed, a.Committed), b.Time.Compare(a.Time))
	})
	return slices.CompactFunc(all, func(a, b startcheck.Checkpoint) bool { return a.Name() == b.Name() && a.End == b.End })
}
