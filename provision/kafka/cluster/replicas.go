package cluster

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"

	"github.com/IBM/sarama"

	"weir/provision/kafka/client/adminapi"
	"weir/provision/kafka/client/rawrequest"
	"weir/provision/message/hint"
	"weir/provision/remote/parallel"
)

// debuggingReplica is the replica ID that makes a broker return the offsets of its local log even if it is not
// the leader (ListOffsetsRequest.DEBUGGING_REPLICA_ID, since 0.8).
const debuggingReplica = -2

// LastKnown is like [Admin.View], but falls back to the state stored in ZooKeeper if no broker responds or none
// reports a topic. Brokers that just started have no topics until a controller is elected. A cluster that never
// ran has no partitions.
func (a *Admin) LastKnown(ctx context.Context) (View, error) {
	v, err := a.View(ctx)
	_, unreachable := errors.AsType[*UnreachableError](err)
	if a.ensemble == nil || !unreachable && (err != nil || len(v.Partitions) > 0) {
		return v, err
	}
	return a.ensemble.View(ctx)
}

// Copy holds the offset range [First, End) of one replica of a partition.
type Copy struct {
	First, End int64
	// Epoch is the leader epoch of the last record, or -1 if it is unknown. Only the replica's files have it.
	Epoch int32
}

// Compare orders replicas by how recent their logs are. The leader epoch comes first, as in KIP-966, because a former leader can
// have a longer log that ends with records that were never committed. A log that never had a record has no meaningful epoch.
func (c Copy) Compare(other Copy) int {
	if min(c.Epoch, other.Epoch) < 0 || min(c.End, other.End) == 0 {
		return cmp.Compare(c.End, other.End)
	}
	return cmp.Or(cmp.Compare(c.Epoch, other.Epoch), cmp.Compare(c.End, other.End))
}

// Records returns an upper bound on the number of records, since compaction may have removed some.
func (c Copy) Records() int64 { return c.End - c.First }

// ReplicaLogs returns the offset range of every replica of the given partitions, whether in sync or not, by
// partition and broker ID. unreachable holds the error for each broker that did not respond.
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
	ids := slices.Sorted(maps.Keys(byBroker))
	copies, errs := parallel.Try(ids, func(id int32) (map[string]Copy, error) {
		if address, registered := v.Brokers[id]; registered {
			return a.brokerLogs(ctx, address, byBroker[id])
		}
		return nil, cmp.Or(err, errors.New("the broker is not running"))
	})
	for i, id := range ids {
		if errs[i] != nil {
			unreachable[id] = errs[i]
		}
		for p, c := range copies[i] {
			held[p][id] = c
		}
	}
	return held, unreachable
}

// brokerLogs queries one broker over a dedicated connection, because the shared connections are busy.
func (a *Admin) brokerLogs(ctx context.Context, address string, partitions []Partition) (map[string]Copy, error) {
	return adminapi.WithConn(ctx, a.config(ctx), address, func(b *sarama.Broker) (map[string]Copy, error) {
		first, err := a.offsets(b, partitions, sarama.OffsetOldest)
		end, failed := a.offsets(b, partitions, sarama.OffsetNewest)
		all := map[string]Copy{}
		for p := range end {
			all[p] = Copy{first[p], end[p], -1}
		}
		return all, errors.Join(err, failed)
	})
}

// ProbeLeaders reports, for each broker that leads a partition, whether it responds to a direct request. The
// metadata keeps listing a dead broker as leader until its session expires.
func (a *Admin) ProbeLeaders(ctx context.Context, v View) map[int32]bool {
	all := map[int32]bool{}
	for _, p := range v.Partitions {
		if !p.Offline() {
			all[p.Leader] = false
		}
	}
	ids := slices.Collect(maps.Keys(all))
	_, errs := parallel.Try(ids, func(id int32) (map[string]Copy, error) { return a.brokerLogs(ctx, v.Brokers[id], nil) })
	for i, id := range ids {
		all[id] = errs[i] == nil
	}
	return all
}

// replicaRequest returns an empty ListOffsets request that followers also serve.
func (a *Admin) replicaRequest() *sarama.OffsetRequest {
	request := sarama.NewOffsetRequest(a.access.Version)
	request.SetReplicaID(debuggingReplica)
	return request
}

func (a *Admin) offsets(b *sarama.Broker, partitions []Partition, when int64) (map[string]int64, error) {
	found, failed, err := rawrequest.Offsets(b, a.replicaRequest(), keys(partitions), when)
	all := map[string]int64{}
	for p, offset := range found {
		all[p.String()] = offset
	}
	return all, cmp.Or(err, rawrequest.JoinErrors(failed))
}

func keys(partitions []Partition) (all []rawrequest.Partition) {
	for _, p := range partitions {
		all = append(all, p.Key())
	}
	return all
}

// AskEligible queries the broker at address (host:port) for the eligible leader replicas of every partition
// below min.insync.replicas. No others have any (KIP-966), so a healthy cluster gets no request. The cluster must be in KRaft mode.
func (v *View) AskEligible(ctx context.Context, access adminapi.Access, address string) error {
	var topics []string
	for _, p := range v.With(Partition.UnderMinISR) {
		topics = append(topics, p.Topic)
	}
	if len(topics) == 0 {
		return nil
	}
	all, err := access.EligibleLeaders(ctx, address, slices.Compact(topics))
	if err != nil {
		return fmt.Errorf("fetching eligible leader replicas: %w", err)
	}
	for i, p := range v.Partitions {
		v.Partitions[i].SetEligible(all[p.Topic][p.ID])
	}
	return nil
}

// SetEligible records Kafka's eligible leader replicas, without the brokers that are no longer replicas and so have no data.
func (p *Partition) SetEligible(e adminapi.Eligible) {
	removed := func(id int32) bool { return !slices.Contains(p.Replicas, id) }
	p.ELR, p.LastKnownELR = slices.DeleteFunc(slices.Clone(e.Leaders), removed), slices.DeleteFunc(slices.Clone(e.LastKnown), removed)
	p.StaleELR = len(p.ELR) < len(e.Leaders)
}

// ElectUnclean makes the replica in each partition's Leader field the leader, even if it is out of sync.
// Records that this replica lacks are lost. Only offline partitions are affected. Replicas must be in the order
// that the cluster reports.
func (a *Admin) ElectUnclean(ctx context.Context, partitions []Partition) error {
	return a.electChosen(ctx, "running an unclean leader election", sarama.UncleanElection, partitions)
}

// HandOver is like [Admin.ElectUnclean] for in-sync replicas of partitions that have a leader. It fails during a reassignment, whose target it would replace.
func (a *Admin) HandOver(ctx context.Context, partitions []Partition) error {
	moving, err := a.Reassigning(ctx)
	if i := slices.IndexFunc(partitions, func(p Partition) bool { return slices.Contains(moving, p.String()) }); i >= 0 {
		err = fmt.Errorf("partition %s is being reassigned", partitions[i])
	}
	if err != nil {
		return err
	}
	return a.electChosen(ctx, "electing intact leaders", sarama.PreferredElection, partitions)
}

func (a *Admin) electChosen(ctx context.Context, what string, kind sarama.ElectionType, partitions []Partition) error {
	var original, reordered []Partition
	for _, p := range partitions {
		// The controller elects the first live replica, however far behind it is (offlinePartitionLeaderElection). A broker
		// that is down now may be live by then.
		if p.Replicas[0] != p.Leader {
			original = append(original, p)
			p.Replicas = slices.Insert(slices.DeleteFunc(slices.Clone(p.Replicas), func(id int32) bool { return id == p.Leader }), 0, p.Leader)
			reordered = append(reordered, p)
		}
	}
	results, err := a.Reorder(ctx, reordered)
	if err != nil {
		return err
	}
	if err = a.checkElectable(ctx, original, results); err == nil {
		err = a.do(ctx, what, func(client sarama.Client, _ sarama.ClusterAdmin) error {
			return adminapi.Elect(client, kind, IDsByTopic(partitions))
		})
	}
	var restore []Partition
	for i, p := range original {
		if results[i] == nil {
			restore = append(restore, p)
		}
	}
	return errors.Join(err, a.reorderReplicas(ctx, restore))
}

// checkElectable returns an error if a partition was not reordered, unless Kafka cannot accept its assignment and would
// elect the same leader anyway.
func (a *Admin) checkElectable(ctx context.Context, partitions []Partition, results adminapi.PartitionErrors) error {
	if results.Err() == nil {
		return nil
	}
	v, err := a.View(ctx)
	if err != nil {
		return err
	}
	for i, p := range partitions {
		firstLive := slices.IndexFunc(p.Replicas, func(id int32) bool { return v.Brokers[id] != "" })
		switch invalid := errors.Is(results[i], sarama.ErrInvalidReplicaAssignment); {
		case results[i] == nil, invalid && firstLive == slices.Index(p.Replicas, p.Leader):
		case invalid:
			return hint.Wrap(fmt.Errorf("kafka: reordering replicas: %w", results[i]),
				"Kafka rejects an assignment with a cordoned or unregistered broker; use kafka-reassign-partitions.sh to replace that broker and to list the new leader first, then try again")
		default:
			return fmt.Errorf("kafka: reordering replicas: %w", results[i])
		}
	}
	return nil
}

// reorderReplicas is like [Admin.Reorder], but joins all errors.
func (a *Admin) reorderReplicas(ctx context.Context, partitions []Partition) error {
	results, err := a.Reorder(ctx, partitions)
	if err == nil && results.Err() != nil {
		return fmt.Errorf("kafka: reordering replicas: %w", results.Err())
	}
	return err
}

// Reorder changes the order of the partitions' replicas, and returns the result for each. No data moves, so the controller
// applies it immediately, even if a replica is down.
func (a *Admin) Reorder(ctx context.Context, partitions []Partition) (adminapi.PartitionErrors, error) {
	if len(partitions) == 0 {
		return nil, nil
	}
	return query(ctx, a, "reordering replicas", func(_ sarama.Client, admin sarama.ClusterAdmin) (adminapi.PartitionErrors, error) {
		controller, err := admin.Controller()
		if err != nil {
			return nil, err
		}
		var assignments []adminapi.Assignment
		for _, p := range partitions {
			assignments = append(assignments, adminapi.Assignment{Topic: p.Topic, Partition: p.ID, Replicas: p.Replicas})
		}
		return a.access.Reassign(ctx, controller.Addr(), assignments)
	})
}
