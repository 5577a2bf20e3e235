package reclaim

import (
	"context"
	"errors"
	"fmt"
	"slices"

	"weir/provision/kafka/cluster"
	"weir/provision/kafka/data/storage"
)

// copies describes the other replicas of the partitions on the broker's disks at one moment.
type copies struct {
	broker int32
	view   cluster.View
	// partitions is keyed by name. logs holds the offsets of each replica that has responded.
	partitions map[string]cluster.Partition
	logs       map[string]map[int32]cluster.Copy
	// committed holds the high watermarks that the broker last wrote to its disks.
	committed map[string]int64
	// strays is set only for a plan.
	strays []Stray
}

// queryCopies queries the metadata, and then every broker that has one of the replicas.
func (b Broker) queryCopies(ctx context.Context, replicas []storage.Replica) (c copies, err error) {
	c = copies{broker: b.id(), partitions: map[string]cluster.Partition{}}
	if c.committed, err = b.disk().HighWatermarks(ctx); err != nil {
		return c, err
	}
	if c.view, err = b.Gates.Admin.View(ctx); err != nil {
		return c, fmt.Errorf("cannot check the other replicas: %w", err)
	}
	for _, p := range c.view.Partitions {
		c.partitions[p.String()] = p
	}
	onDisk := map[string]bool{}
	for _, r := range replicas {
		onDisk[r.Name] = true
	}
	// A broker that fails is missing from the logs, and then does not count as a copy.
	c.logs, _ = b.Gates.Admin.ReplicaLogs(ctx, c.view.With(func(p cluster.Partition) bool { return onDisk[p.String()] }))
	return c, nil
}

// inSync returns the other brokers that are in the partition's ISR, respond, and have every record that this broker knows
// to be committed.
func (c copies) inSync(partition string) []int32 {
	return slices.DeleteFunc(slices.Clone(c.partitions[partition].ISR), func(id int32) bool {
		log, responded := c.logs[partition][id]
		return id == c.broker || !responded || log.End < c.committed[partition]
	})
}

// The reasons for which a replica must be kept.
var (
	errUnknown  = errors.New("the cluster does not have the partition, so this may be the last copy")
	errLastCopy = errors.New("no other in-sync replica has all its committed records")
	errEligible = errors.New("the partition is below min.insync.replicas, and Kafka may elect this replica")
	errInSync   = errors.New("the replica is in sync")
)

// checkSpare returns an error unless the cluster has the partition's records without this broker's replica. It allows a broker
// that has crashed, but has not left the ISR yet.
func (c copies) checkSpare(partition string) error {
	p, known := c.partitions[partition]
	_, serves := c.logs[partition][c.broker]
	switch {
	case !known:
		return errUnknown
	case !slices.Contains(c.inSync(partition), p.Leader):
		if p.Leader == c.broker && serves {
			return errInSync
		}
		return errLastCopy
	case slices.Contains(p.ELR, c.broker), slices.Contains(p.LastKnownELR, c.broker):
		return errEligible
	case serves && slices.Contains(p.ISR, c.broker):
		return errInSync
	}
	return nil
}

// checkDeletable is the check after the broker has stopped. A broker that is neither registered nor electable can become a
// leader only by replicating the partition again, so from then on it is safe to start at any time.
func (c copies) checkDeletable(replicas []storage.Replica) error {
	if _, registered := c.view.Brokers[c.broker]; registered {
		return fmt.Errorf("broker %d is still registered", c.broker)
	}
	for _, r := range replicas {
		if r.Deleted {
			continue
		}
		err := c.checkSpare(r.Name)
		if err == nil && slices.Contains(c.partitions[r.Name].Electable(), c.broker) {
			err = errInSync
		}
		if err != nil {
			return fmt.Errorf("partition %s: %w", r.Name, err)
		}
	}
	return nil
}
