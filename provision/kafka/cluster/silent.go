package cluster

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/IBM/sarama"

	"weir/provision/broker"
	"weir/provision/remote"
	"weir/provision/rollout"
	"weir/provision/timeout"
)

// ControllerBy returns the controller's id according to the broker at an address, host:port.
func (a *Admin) ControllerBy(ctx context.Context, address string) (int32, error) {
	resp, err := broker.WithConn(ctx, a.config(ctx), address, func(b *sarama.Broker) (*sarama.MetadataResponse, error) {
		return b.GetMetadata(sarama.NewMetadataRequest(a.access.Version, nil))
	})
	if err != nil {
		return -1, err
	}
	return resp.ControllerID, nil
}

// ExcludeSilent returns the view without the brokers that do not answer among the replicas in sync;
// the broker id, which is to stop, is not asked. Kafka counts a broker that was killed as registered and
// in sync until its session ends, 18 s by default. The error says which do not answer.
func (a *Admin) ExcludeUnreachable(ctx context.Context, v View, id int32) (View, error) {
	ctx, cancel := timeout.Limit(ctx, ProbeTimeout)
	defer cancel()
	others := slices.DeleteFunc(slices.Sorted(maps.Keys(v.Brokers)), func(other int32) bool { return other == id })
	errs := make([]error, len(others))
	var wg sync.WaitGroup
	for i, other := range others {
		wg.Go(func() {
			_, err := broker.WithConn(ctx, a.config(ctx), v.Brokers[other], func(b *sarama.Broker) (*sarama.MetadataResponse, error) {
				return b.GetMetadata(sarama.NewMetadataRequest(a.access.Version, []string{}))
			})
			if err != nil {
				errs[i] = fmt.Errorf("broker %d does not answer: %w", other, timeout.Why(ctx, err))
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

// SilentError says that no broker answers. It wraps sarama.ErrOutOfBrokers.
type UnreachableError struct {
	// Asked are the addresses that were tried, host:port.
	Asked []string
	// Err has the reason for each of them.
	Err error
}

// Error has each reason once: sarama's own text repeats it for each broker, and
// within that for each way to it.
func (e *UnreachableError) Error() string {
	sample := slices.Compact(slices.Sorted(slices.Values(e.Asked)))
	s := "no broker answers at " + strings.Join(sample, ", ")
	if why := remote.Reason(e.without(sarama.ErrOutOfBrokers)); why != "" {
		s += ": " + why
	}
	return s
}

func (e *UnreachableError) Unwrap() error { return e.Err }

// Starting says that all addresses refuse connections, as while brokers start.
func (e *UnreachableError) Starting() bool {
	return remote.AllRefused(e.without(sarama.ErrOutOfBrokers))
}

// without leaves out the sentinel, which says what this error says already.
func (e *UnreachableError) without(sentinel error) error {
	joined, ok := e.Err.(interface{ Unwrap() []error })
	if !ok {
		return e.Err
	}
	return errors.Join(slices.DeleteFunc(slices.Clone(joined.Unwrap()), func(err error) bool { return err == sentinel })...)
}

// AskLimit bounds what brokers are asked before a change: one that runs answers in milliseconds.
const ProbeTimeout = 3 * time.Second

// How long a replica may take to fetch what its leader has, and a leader to have one that
// is level with it taken in sync: healthy brokers need less than a second for either, and are
// not waited for longer.
const (
	fetchPause = time.Second
	joinPause  = 5 * time.Second
)

// StalledLeaders returns the brokers, by id, that keep replicas out of sync although these have all
// records.
//
// Brokers of ZooKeeper's mode ask the controller to take a replica in sync. What one has asked
// when KRaft's controllers take over is lost with its connection, and it asks for nothing more
// until it restarts (NodeToControllerRequestThread.maybeResetNetworkClient and
// DefaultAlterPartitionManager of 3.9). It happens where a broker comes back just then: the
// controllers wait for all brokers, and take over at that moment.
func (a *Admin) StalledLeaders(ctx context.Context, v View) (map[int32]bool, error) {
	var sample []Partition // one of each leader
	for _, p := range v.Partitions {
		sameLeader := func(other Partition) bool { return other.Leader == p.Leader }
		if len(v.Lagging(p)) > 0 && !slices.ContainsFunc(sample, sameLeader) {
			sample = append(sample, p)
		}
	}
	if len(sample) == 0 {
		return nil, nil
	}
	before, _ := a.ReplicaLogs(ctx, sample) // who does not answer has nothing here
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

// join waits until no leader keeps a replica of these partitions out of sync that was late in
// the view, for so long at most, and says whether that is so.
func (a *Admin) waitForISR(ctx context.Context, was View, sample []Partition, within time.Duration) (bool, error) {
	err := rollout.Wait(ctx, within, func(context.Context) error {
		now, err := a.View(ctx) // a slow answer is waited for: it would be asked again at once
		if err != nil {
			return err
		}
		for _, p := range sample {
			if slices.ContainsFunc(was.Lagging(p), func(id int32) bool { return now.stillLagging(p, id) }) {
				return errors.New("partition " + p.String() + " lacks a replica")
			}
		}
		return nil
	}, nil)
	if _, over := errors.AsType[*rollout.WaitError](err); over {
		return false, nil
	}
	return err == nil, err
}

// Lagging returns the replicas of a partition whose brokers are registered, and that are not in sync.
func (v View) Lagging(p Partition) (all []int32) {
	for _, id := range p.Replicas {
		if _, registered := v.Brokers[id]; registered && !p.Offline() && !slices.Contains(p.ISR, id) {
			all = append(all, id)
		}
	}
	return all
}

// keepsOut says that a replica is still out of sync, and the leader the same.
func (v View) stillLagging(was Partition, id int32) bool {
	return slices.ContainsFunc(v.Partitions, func(p Partition) bool {
		return p.String() == was.String() && p.Leader == was.Leader && slices.Contains(v.Lagging(p), id)
	})
}

// IgnoreStalled returns the view with all replicas in sync for the partitions of these leaders.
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
