package safety

import (
	"context"
	"errors"
	"fmt"
	"slices"

	"weir/provision/kafka/cluster"
	"weir/provision/kafka/data/storage"
)

// Copies describes the other replicas of the partitions on the broker's disks at one moment.
type Copies struct {
	Broker int32
	View   cluster.View
	// Partitions is keyed by name. Logs holds the offsets of each replica that has responded.
	Partitions map[string]cluster.Partition
	Logs       map[string]map[int32]cluster.Copy
	// Committed holds the high watermarks that the broker last wrote to its disks.
	Committed map[string]int64
}

// ObserveCopies queries the metadata, and then every broker that has one of the replicas.
func ObserveCopies(ctx context.Context, admin *cluster.Admin, broker int32, disk storage.Disk, replicas []storage.Replica) (c Copies, err error) {
	c = Copies{Broker: broker, Partitions: map[string]cluster.Partition{}}
	if c.Committed, err = disk.HighWatermarks(ctx); err != nil {
		return c, err
	}
	if c.View, err = admin.View(ctx); err != nil {
		return c, fmt.Errorf("cannot check the other replicas: %w", err)
	}
	for _, p := range c.View.Partitions {
		c.Partitions[p.String()] = p
	}
	onDisk := map[string]bool{}
	for _, r := range replicas {
		onDisk[r.Name] = true
	}
	// A broker that fails is missing from the logs, and then does not count as a copy.
	c.Logs, _ = admin.ReplicaLogs(ctx, c.View.With(func(p cluster.Partition) bool { return onDisk[p.String()] }))
	return c, nil
}

// InSync returns the other brokers that are in the partition's ISR, respond, and have every record that this broker knows
// to be committed.
func (c Copies) InSync(partition string) []int32 {
	return slices.DeleteFunc(slices.Clone(c.Partitions[partition].ISR), func(id int32) bool {
		log, responded := c.Logs[partition][id]
		return id == c.Broker || !responded || log.End < c.Committed[partition]
	})
}

// The reasons for which a replica must be kept.
var (
	errUnknown  = errors.New("the cluster does not have the partition, so this may be the last copy")
	errLastCopy = errors.New("no other in-sync replica has all its committed records")
	errEligible = errors.New("the partition is below min.insync.replicas, and Kafka may elect this replica")
	errInSync   = errors.New("the replica is in sync")
)

// CheckSpare returns an error unless the cluster has the partition's records without this broker's replica. It allows a broker
// that has crashed, but has not left the ISR yet.
func (c Copies) CheckSpare(partition string) error {
	p, known := c.Partitions[partition]
	_, serves := c.Logs[partition][c.Broker]
	switch {
	case !known:
		return errUnknown
	case !slices.Contains(c.InSync(partition), p.Leader):
		if p.Leader == c.Broker && serves {
			return errInSync
		}
		return errLastCopy
	case slices.Contains(p.ELR, c.Broker), slices.Contains(p.LastKnownELR, c.Broker):
		return errEligible
	case serves && slices.Contains(p.ISR, c.Broker):
		return errInSync
	}
	return nil
}

// CheckDeletable is the check after the broker has stopped. A broker that is neither registered nor electable can become a
// leader only by replicating the partition again, so from then on it is safe to start at any time. sources is [Decision.Sources].
func (c Copies) CheckDeletable(replicas []storage.Replica, sources map[string][]int32) error {
	if _, registered := c.View.Brokers[c.Broker]; registered {
		return fmt.Errorf("broker %d is still registered", c.Broker)
	}
	for _, r := range replicas {
		if r.Deleted {
			continue
		}
		err := c.CheckSpare(r.Name)
		if err == nil && slices.Contains(c.Partitions[r.Name].Electable(), c.Broker) {
			err = errInSync
		}
		if err == nil && !slices.Contains(sources[r.Name], c.Partitions[r.Name].Leader) {
			err = errNoSource
		}
		if err != nil {
			return fmt.Errorf("partition %s: %w", r.Name, err)
		}
	}
	return nil
}
