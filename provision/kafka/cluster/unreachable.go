package cluster

import (
	"context"
	"errors"
	"fmt"
	"io"
	"maps"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/IBM/sarama"

	"weir/provision/fleet/rollout"
	"weir/provision/kafka/client/adminapi"
	"weir/provision/kafka/client/rawrequest"
	"weir/provision/remote"
	"weir/provision/remote/timeout"
)

// ControllerBy returns the controller ID as reported by the broker at address (host:port).
func (a *Admin) ControllerBy(ctx context.Context, address string) (int32, error) {
	resp, err := a.listBrokers(ctx, address)
	if err != nil {
		return -1, err
	}
	return resp.ControllerID, nil
}

// listBrokers returns the metadata without topics from the broker at address.
func (a *Admin) listBrokers(ctx context.Context, address string) (*sarama.MetadataResponse, error) {
	return adminapi.WithConn(ctx, a.config(ctx), address, func(b *sarama.Broker) (*sarama.MetadataResponse, error) {
		return b.GetMetadata(adminapi.MetadataWithoutTopics(a.access.Version))
	})
}

// CheckServes returns an error unless a registered broker responds to a request about all its replicas. A small request
// would succeed on a broker whose socket.request.max.bytes is too low for its followers' fetches. Kafka would keep that
// broker in every ISR, and remove the followers once it leads.
func (a *Admin) CheckServes(ctx context.Context, v View, id int32) error {
	replicas := keys(v.With(func(p Partition) bool { return slices.Contains(p.Replicas, id) }))
	if len(replicas) == 0 {
		_, err := a.listBrokers(ctx, v.Brokers[id])
		return err
	}
	_, err := adminapi.WithConn(ctx, a.config(ctx), v.Brokers[id], func(b *sarama.Broker) (any, error) {
		_, _, err := rawrequest.Offsets(b, a.replicaRequest(), replicas, sarama.OffsetOldest)
		return nil, err
	})
	if errors.Is(err, io.EOF) {
		return fmt.Errorf("it closed the connection after a request about its replicas: %w", err)
	}
	return err
}

// ExcludeUnreachable returns a copy of the view with unresponsive brokers removed from every ISR, and an error
// that names them. It does not probe broker id, which is about to stop. Kafka reports a killed broker as
// registered and in sync until its session expires, after 18 s by default.
func (a *Admin) ExcludeUnreachable(ctx context.Context, v View, id int32) (View, error) {
	ctx, cancel := timeout.Limit(ctx, ProbeTimeout)
	defer cancel()
	others := slices.DeleteFunc(slices.Sorted(maps.Keys(v.Brokers)), func(other int32) bool { return other == id })
	errs := make([]error, len(others))
	var wg sync.WaitGroup
	for i, other := range others {
		wg.Go(func() {
			if err := a.CheckServes(ctx, v, other); err != nil {
				errs[i] = fmt.Errorf("broker %d is unreachable: %w", other, timeout.Cause(ctx, err))
			}
		})
	}
	wg.Wait()
	err := errors.Join(errs...)
	if err == nil {
		return v, nil
	}
	unreachable := func(id int32) bool {
		i := slices.Index(others, id)
		return i >= 0 && errs[i] != nil
	}
	v.Partitions = slices.Clone(v.Partitions)
	for i, p := range v.Partitions {
		v.Partitions[i].ISR = slices.DeleteFunc(slices.Clone(p.ISR), unreachable)
	}
	return v, err
}

// UnreachableError is returned when no broker responds. It wraps sarama.ErrOutOfBrokers.
type UnreachableError struct {
	// Addresses lists the host:port addresses that were tried.
	Addresses []string
	// Err holds the error for each address.
	Err error
}

// Error lists each distinct cause once. Sarama's message repeats it for every broker and every route to that
// broker.
func (e *UnreachableError) Error() string {
	sample := slices.Compact(slices.Sorted(slices.Values(e.Addresses)))
	s := "no broker is reachable at " + strings.Join(sample, ", ")
	if why := remote.Reason(e.without(sarama.ErrOutOfBrokers)); why != "" {
		s += ": " + why
	}
	return s
}

func (e *UnreachableError) Unwrap() error { return e.Err }

// Starting reports whether every address refused the connection, as happens while brokers are starting.
func (e *UnreachableError) Starting() bool {
	return remote.AllRefused(e.without(sarama.ErrOutOfBrokers))
}

// without returns e.Err without the sentinel, which would only repeat this error's message.
func (e *UnreachableError) without(sentinel error) error {
	joined, ok := e.Err.(interface{ Unwrap() []error })
	if !ok {
		return e.Err
	}
	return errors.Join(slices.DeleteFunc(slices.Clone(joined.Unwrap()), func(err error) bool { return err == sentinel })...)
}

// ProbeTimeout is the timeout for probing brokers before a change. A running broker responds within
// milliseconds.
const ProbeTimeout = 3 * time.Second

// fetchPause is how long a replica may take to catch up with its leader, and joinPause is how long the leader
// may then take to add it to the ISR. Healthy brokers need less than a second for each, and the wait ends as
// soon as they are done.
const (
	fetchPause = time.Second
	joinPause  = 5 * time.Second
)

// StalledLeaders returns the IDs of the leaders that keep fully caught-up replicas out of the ISR.
//
// In ZooKeeper mode, a leader asks the controller to expand the ISR. If that request is in flight when the
// KRaft controllers take over, it is lost with the connection, and the broker sends no more until it restarts
// (NodeToControllerRequestThread.maybeResetNetworkClient and DefaultAlterPartitionManager in 3.9). This happens
// when a broker rejoins at that moment, because the controllers take over as soon as all brokers have
// registered.
func (a *Admin) StalledLeaders(ctx context.Context, v View) (map[int32]bool, error) {
	var sample []Partition // one partition per leader
	for _, p := range v.Partitions {
		sameLeader := func(other Partition) bool { return other.Leader == p.Leader }
		if len(v.Lagging(p)) > 0 && !slices.ContainsFunc(sample, sameLeader) {
			sample = append(sample, p)
		}
	}
	if len(sample) == 0 {
		return nil, nil
	}
	before, _ := a.ReplicaLogs(ctx, sample) // unreachable brokers are absent from the result
	if joined, err := a.waitForISR(ctx, v, sample, fetchPause); err != nil || joined {
		return nil, err
	}
	after, _ := a.ReplicaLogs(ctx, sample)
	if joined, err := a.waitForISR(ctx, v, sample, joinPause); err != nil || joined {
		return nil, err
	}
	now, err := a.View(ctx)
	if err != nil {
		return nil, err
	}
	all := map[int32]bool{}
	for _, p := range sample {
		leader, responded := before[p.String()][p.Leader]
		for _, id := range v.Lagging(p) {
			copied, found := after[p.String()][id]
			if responded && found && copied.End >= leader.End && now.stillLagging(p, id) {
				all[p.Leader] = true
			}
		}
	}
	return all, nil
}

// waitForISR waits up to the given duration until none of the replicas that were lagging in view was is still
// kept out of the ISR by the same leader. It reports whether that happened in time.
func (a *Admin) waitForISR(ctx context.Context, was View, sample []Partition, within time.Duration) (bool, error) {
	err := rollout.Wait(ctx, within, func(context.Context) error {
		now, err := a.View(ctx) // use the outer context, because canceling a slow request would only repeat it
		if err != nil {
			return err
		}
		for _, p := range sample {
			if slices.ContainsFunc(was.Lagging(p), func(id int32) bool { return now.stillLagging(p, id) }) {
				return errors.New("partition " + p.String() + " is under-replicated")
			}
		}
		return nil
	}, nil)
	if _, over := errors.AsType[*rollout.WaitError](err); over {
		return false, nil
	}
	return err == nil, err
}

// Lagging returns the replicas of a partition that are on registered brokers but not in the ISR.
func (v View) Lagging(p Partition) (all []int32) {
	for _, id := range p.Replicas {
		if _, registered := v.Brokers[id]; registered && !p.Offline() && !slices.Contains(p.ISR, id) {
			all = append(all, id)
		}
	}
	return all
}

// stillLagging reports whether replica id is still out of the ISR under the same leader.
func (v View) stillLagging(was Partition, id int32) bool {
	return slices.ContainsFunc(v.Partitions, func(p Partition) bool {
		return p.String() == was.String() && p.Leader == was.Leader && slices.Contains(v.Lagging(p), id)
	})
}

// IgnoreStalled returns a copy of the view in which all replicas are in sync for the partitions of the given
// leaders.
func (v View) IgnoreStalled(leaders map[int32]bool) View {
	if len(leaders) == 0 {
		return v
	}
	v.Partitions = slices.Clone(v.Partitions)
	for i, p := range v.Partitions {
		if leaders[p.Leader] {
			v.Partitions[i].ISR = p.Replicas
		}
	}
	return v
}

// Starting reports whether err may be caused by brokers that are still starting: either none is
// reachable, or fewer are up than the replication factor requires, although enough are declared.
func Starting(err error) bool {
	return errors.Is(err, sarama.ErrOutOfBrokers) || errors.Is(err, sarama.ErrInvalidReplicationFactor)
}
