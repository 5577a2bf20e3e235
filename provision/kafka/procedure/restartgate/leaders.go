package restartgate

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/IBM/sarama"
	"github.com/cenkalti/backoff/v5"
	"github.com/twmb/franz-go/pkg/kmsg"

	"weir/provision/fleet/rollout"
	"weir/provision/kafka"
	"weir/provision/kafka/client/adminapi"
	"weir/provision/kafka/cluster"
	"weir/provision/kafka/procedure/safety"
	"weir/provision/message/phrase"
	"weir/provision/remote/parallel"
	"weir/provision/remote/timeout"
)

const (
	// firstElectionBatch is the number of partitions in the first election. A broker takes over a batch one partition at a
	// time, slowly while its JVM is cold, and the producers' retries back off exponentially in the meantime.
	firstElectionBatch = 8
	// electionBatch is the limit up to which the batches double. It is Cruise Control's limit for one broker.
	electionBatch = 250
	// electionPause lets the clients find the new leaders of one batch before the next batch moves.
	electionPause = 500 * time.Millisecond
	// electionTimeout is how long a failing request is retried. It allows for a change of the active controller.
	electionTimeout = 15 * time.Second
	// maxNamedPartitions limits the partitions in a message.
	maxNamedPartitions = 5

	offsetsTopic = "__consumer_offsets"
)

// RestoreLeaders runs preferred elections for the brokers that are in sync, unless they stop next. It returns nil
// once they lead their partitions and the group coordinators respond. The error is permanent if an election keeps failing.
func (r Roll) RestoreLeaders(ctx context.Context, stopping []string) error {
	var v cluster.View
	if err := retryBriefly(ctx, func(ctx context.Context) (err error) { v, err = r.Admin.View(ctx); return err }); err != nil {
		return err
	}
	displaced := r.displaced(v, stopping)
	if len(displaced) == 0 {
		return r.checkCoordinators(ctx, v)
	}
	d, err := safety.MayChangeLeaders(ctx, r.Admin, safety.ReturnLeaders, displaced)
	if err != nil {
		return err
	}
	if err := cmp.Or(electInBatches(ctx, canariesFirst(d.Allowed()), r.Admin.Elect), d.Err()); err != nil {
		return err
	}
	return fmt.Errorf("the preferred leader is being elected for %s", listPartitions(displaced))
}

// displaced returns the partitions to elect. A broker that still lags on any partition gets none, because serving
// clients would slow its catch-up. Neither does a stalled one, which would keep more followers out of the ISR.
func (r Roll) displaced(v cluster.View, stopping []string) []cluster.Partition {
	ready := map[int32]bool{}
	for machine, id := range r.Brokers {
		ready[id] = v.Registered(id) && !v.Demoted(id) && !r.stalled[id] && !slices.Contains(stopping, machine)
	}
	for _, p := range v.IgnoreStalled(r.stalled).With(cluster.Partition.UnderReplicated) {
		for _, id := range p.Missing() {
			ready[id] = false
		}
	}
	return v.With(func(p cluster.Partition) bool { return p.Displaced() && ready[p.Replicas[0]] })
}

// canariesFirst moves the canary topic's partitions to the front. The first write to a restarted broker is slow, because it
// loads the classes of the write path, so that write should not be a client's.
func canariesFirst(all []cluster.Partition) []cluster.Partition {
	var canaries, others []cluster.Partition
	for _, p := range all {
		if strings.HasPrefix(p.Topic, cluster.ReceiptPrefix) {
			canaries = append(canaries, p)
		} else {
			others = append(others, p)
		}
	}
	return append(canaries, others...)
}

func electInBatches(ctx context.Context, all []cluster.Partition, elect func(context.Context, map[string][]int32) error) error {
	for size := firstElectionBatch; len(all) > 0; size = min(2*size, electionBatch) {
		batch := all[:min(size, len(all))]
		all = all[len(batch):]
		if size > firstElectionBatch {
			if err := timeout.Pause(ctx, electionPause); err != nil {
				return err
			}
		}
		if err := retryBriefly(ctx, func(ctx context.Context) error { return elect(ctx, cluster.IDsByTopic(batch)) }); err != nil {
			return err
		}
	}
	return nil
}

// retryBriefly returns a permanent error if request fails for electionTimeout.
func retryBriefly(ctx context.Context, request func(context.Context) error) error {
	return backoff.Permanent(rollout.Wait(ctx, timeout.Scaled(ctx, electionTimeout), request, nil))
}

func listPartitions(all []cluster.Partition) string {
	names := make([]string, len(all))
	for i, p := range all {
		names[i] = p.String()
	}
	return phrase.JoinTruncated(names, maxNamedPartitions)
}

// checkCoordinators returns an error while a leader of the offsets topic has not loaded one of its partitions. It describes
// a nonexistent group of each partition. FindCoordinator would create the topic, and ListGroups succeeds on a broker that
// has not yet learned that it leads. A broker that fails the request is left to the gate before the next stop.
func (r Roll) checkCoordinators(ctx context.Context, v cluster.View) error {
	partitions := v.Of(offsetsTopic)
	if len(partitions) == 0 || !r.Admin.Version().Features.Has(kafka.AdminProtocol) {
		return nil
	}
	byLeader := map[int32]map[string]cluster.Partition{}
	for i, group := range groupPerPartition(len(partitions)) {
		if p := partitions[i]; v.Registered(p.Leader) {
			if byLeader[p.Leader] == nil {
				byLeader[p.Leader] = map[string]cluster.Partition{}
			}
			byLeader[p.Leader][group] = p
		}
	}
	err := parallel.Each(slices.Sorted(maps.Keys(byLeader)), func(id int32) error {
		if loading := r.unloaded(ctx, v.Brokers[id], byLeader[id]); len(loading) > 0 {
			return fmt.Errorf("the group coordinator on broker %d has not loaded %s", id, listPartitions(loading))
		}
		return nil
	})
	return errors.Join(err, ctx.Err())
}

// unloaded returns the partitions, which are keyed by one of their groups, that a broker does not coordinate yet.
func (r Roll) unloaded(ctx context.Context, address string, partitions map[string]cluster.Partition) (all []cluster.Partition) {
	request := &kmsg.DescribeGroupsRequest{Version: 3, Groups: slices.Sorted(maps.Keys(partitions))}
	response, err := adminapi.Call[*kmsg.DescribeGroupsResponse](ctx, r.Admin.Access(), address, request)
	if err != nil {
		return nil
	}
	notReady := []sarama.KError{sarama.ErrOffsetsLoadInProgress, sarama.ErrConsumerCoordinatorNotAvailable, sarama.ErrNotCoordinatorForConsumer}
	for _, g := range response.Groups {
		if p, requested := partitions[g.Group]; requested && slices.Contains(notReady, sarama.KError(g.ErrorCode)) {
			all = append(all, p)
		}
	}
	slices.SortFunc(all, func(a, b cluster.Partition) int { return int(a.ID - b.ID) })
	return all
}

// groupPerPartition returns a group ID for each partition of the offsets topic. Kafka assigns a group to the partition
// abs(groupId.hashCode()) % partitions.
func groupPerPartition(partitions int) []string {
	groups := make([]string, partitions)
	for n, missing := 0, partitions; missing > 0; n++ {
		group, hash := "weir-coordinator-check-"+strconv.Itoa(n), int32(0)
		for _, c := range group {
			hash = 31*hash + c
		}
		if i := int(max(hash, -hash, 0)) % partitions; groups[i] == "" {
			groups[i], missing = group, missing-1
		}
	}
	return groups
}
