package cluster

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"sync"

	"github.com/IBM/sarama"

	"weir/provision/broker"
)

// debuggingReplica has a broker tell the offsets of its own log, although it does
// not lead the partition (ListOffsetsRequest.DEBUGGING_REPLICA_ID; so since 0.8).
const debuggingReplica = -2

// LastKnown is View, and where no broker answers, or none knows a topic, what the
// ensemble has kept of the cluster: brokers that have just started know none until
// there is a controller. A cluster that was never there has no partitions.
func (a *Admin) LastKnown(ctx context.Context) (View, error) {
	v, err := a.View(ctx)
	_, unreachable := errors.AsType[*UnreachableError](err)
	if a.ensemble == nil || !unreachable && (err != nil || len(v.Partitions) > 0) {
		return v, err
	}
	return a.ensemble.View(ctx)
}

// Copy has the offsets of one replica of a partition, from First until before End.
type Copy struct{ First, End int64 }

// Records returns the greatest possible number of records: compaction removes some.
func (c Copy) Records() int64 { return c.End - c.First }

// Copies asks each broker that is to have one of the partitions what it holds of it, in
// sync or not: by partition and broker. Silent are those that do not tell.
func (a *Admin) ReplicaLogs(ctx context.Context, partitions []Partition) (held map[string]map[int32]Copy, unreachable map[int32]error) {
	held, unreachable = map[string]map[int32]Copy{}, map[int32]error{}
	byBroker := map[int32][]Partition{}
	for _, p := range partitions {
		held[p.String()] = map[int32]Copy{}
		for _, id := range p.Replicas {
			byBroker[id] = append(byBroker[id], p)
		}
	}
	v, err := a.LastKnown(ctx)
	var mu sync.Mutex
	var wg sync.WaitGroup
	for _, id := range slices.Sorted(maps.Keys(byBroker)) {
		wg.Go(func() {
			copies, failed := map[string]Copy(nil), err
			if address, registered := v.Brokers[id]; registered {
				copies, failed = a.brokerLogs(ctx, address, byBroker[id])
			} else if failed == nil {
				failed = errors.New("it does not run")
			}
			mu.Lock()
			defer mu.Unlock()
			if failed != nil {
				unreachable[id] = failed
			}
			for p, c := range copies {
				held[p][id] = c
			}
		})
	}
	wg.Wait()
	return held, unreachable
}

// copies asks one broker over a connection of its own, as those of others are busy.
func (a *Admin) brokerLogs(ctx context.Context, address string, partitions []Partition) (map[string]Copy, error) {
	return broker.WithConn(ctx, a.config(ctx), address, func(b *sarama.Broker) (map[string]Copy, error) {
		first, err := a.offsets(b, partitions, sarama.OffsetOldest)
		end, failed := a.offsets(b, partitions, sarama.OffsetNewest)
		all := map[string]Copy{}
		for p := range end {
			all[p] = Copy{first[p], end[p]}
		}
		return all, errors.Join(err, failed)
	})
}

// Leading says of each broker that leads something whether it answers itself: one that
// died leads on, by the cluster's word, until its session ends.
func (a *Admin) ProbeLeaders(ctx context.Context, v View) map[int32]bool {
	all := map[int32]bool{}
	for _, p := range v.Partitions {
		if !p.Offline() {
			all[p.Leader] = false
		}
	}
	var mu sync.Mutex
	var wg sync.WaitGroup
	for _, id := range slices.Collect(maps.Keys(all)) {
		wg.Go(func() {
			_, err := a.brokerLogs(ctx, v.Brokers[id], nil)
			mu.Lock()
			defer mu.Unlock()
			all[id] = err == nil
		})
	}
	wg.Wait()
	return all
}

func (a *Admin) offsets(broker *sarama.Broker, partitions []Partition, when int64) (map[string]int64, error) {
	request := sarama.NewOffsetRequest(a.access.Version)
	request.SetReplicaID(debuggingReplica)
	for _, p := range partitions {
		request.AddBlock(p.Topic, p.ID, when, 1)
	}
	res, err := broker.GetAvailableOffsets(request)
	if err != nil {
		return nil, err
	}
	all := map[string]int64{}
	for _, p := range partitions {
		switch block := res.GetBlock(p.Topic, p.ID); {
		case block == nil || block.Err == sarama.ErrNoError && len(block.Offsets) == 0:
			err = errors.Join(err, fmt.Errorf("partition %s: %w", p, sarama.ErrIncompleteResponse))
		case block.Err != sarama.ErrNoError:
			err = errors.Join(err, fmt.Errorf("partition %s: %w", p, block.Err))
		default:
			all[p.String()] = block.Offsets[0]
		}
	}
	return all, err
}

// askEligible fills in the eligible leader replicas. Only partitions with fewer replicas in sync
// than min.insync.replicas have any (KIP-966), so a healthy cluster is not asked.
func (a *Admin) fetchEligible(ctx context.Context, address string, v *View) error {
	if !a.version.UsesKRaft() {
		return nil
	}
	return v.AskEligible(ctx, a.access, address)
}

// AskEligible asks the broker at an address, host:port, which replicas may lead although they are
// not in sync, for all partitions that lack replicas in sync. The cluster must be in KRaft mode.
func (v *View) AskEligible(ctx context.Context, access broker.Access, address string) error {
	var topics []string
	for _, p := range v.With(Partition.UnderMinISR) {
		topics = append(topics, p.Topic)
	}
	if len(topics) == 0 {
		return nil
	}
	all, err := access.EligibleLeaders(ctx, address, slices.Compact(topics))
	if err != nil {
		return fmt.Errorf("asking for the eligible leader replicas: %w", err)
	}
	for i, p := range v.Partitions {
		is := all[p.Topic][p.ID]
		v.Partitions[i].ELR, v.Partitions[i].LastKnownELR = is.Leaders, is.LastKnown
	}
	return nil
}

// ElectUnclean has each partition led by the replica that its Leader names, in sync or not:
// records that this replica does not have are lost. It is for partitions without a leader;
// others are left as they are. Replicas must have the order that the cluster has.
func (a *Admin) ElectUnclean(ctx context.Context, partitions []Partition) error {
	elect := map[string][]int32{}
	var first, restore []Partition
	for _, p := range partitions {
		elect[p.Topic] = append(elect[p.Topic], p.ID)
		if p.Leader != p.Replicas[0] {
			// Of the replicas that are alive the controller takes the first
			// (offlinePartitionLeaderElection), however little it has.
			restore = append(restore, p)
			p.Replicas = slices.Insert(slices.DeleteFunc(slices.Clone(p.Replicas), func(id int32) bool { return id == p.Leader }), 0, p.Leader)
			first = append(first, p)
		}
	}
	if err := a.reorderReplicas(ctx, first); err != nil {
		return err
	}
	err := a.do(ctx, "electing leaders that are not in sync", func(client sarama.Client, _ sarama.ClusterAdmin) error {
		return broker.Elect(client, sarama.UncleanElection, elect)
	})
	return errors.Join(err, a.reorderReplicas(ctx, restore))
}

// arrange has the replicas of partitions in another order. That moves no data, and
// the controller does it at once.
func (a *Admin) reorderReplicas(ctx context.Context, partitions []Partition) error {
	if len(partitions) == 0 {
		return nil
	}
	return a.do(ctx, "ordering replicas", func(_ sarama.Client, admin sarama.ClusterAdmin) error {
		controller, err := admin.Controller()
		if err != nil {
			return err
		}
		var assignments []broker.Assignment
		for _, p := range partitions {
			assignments = append(assignments, broker.Assignment{Topic: p.Topic, Partition: p.ID, Replicas: p.Replicas})
		}
		results, err := a.access.Reassign(ctx, controller.Addr(), assignments)
		return errors.Join(err, results.Err())
	})
}
