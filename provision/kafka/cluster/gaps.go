package cluster

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"time"

	"github.com/IBM/sarama"

	"weir/provision/kafka/client/adminapi"
	"weir/provision/kafka/client/rawrequest"
	"weir/provision/remote/timeout"
)

const (
	// GapManual explains how to rebuild a replica that has a [Gap].
	GapManual = "docs/troubleshooting.md#an-in-sync-replica-is-missing-records"
	// expiryMargin is how long a record must have left to live to count as missing. It allows for the clocks to differ.
	expiryMargin = 5 * time.Minute
	// comparePause lets a follower learn a new log start offset, which takes one fetch.
	comparePause = time.Second
)

// Gap is a range of offsets [From, To) that a leader has and that an in-sync replica has deleted before they expired. The ISR depends
// only on the end of a log. If that replica becomes the leader, the other replicas delete the range too.
type Gap struct {
	Partition Partition
	Broker    int32
	From, To  int64
	// Uncertain is true if compaction, tiering or a size limit may explain the difference.
	Uncertain bool
}

func (g Gap) String() string {
	return fmt.Sprintf("broker %d is in the ISR of %s, but is missing offsets %d to %d, which broker %d has", g.Broker, g.Partition, g.From, g.To-1, g.Partition.Leader)
}

// Gaps is a list of gaps, in the order of their partitions.
type Gaps []Gap

func (all Gaps) String() string {
	switch len(all) {
	case 0:
		return ""
	case 1:
		return all[0].String()
	}
	return fmt.Sprintf("%s; %d replicas are missing records in total", all[0], len(all))
}

// With returns the gaps that satisfy a condition.
func (all Gaps) With(condition func(Gap) bool) Gaps {
	return slices.DeleteFunc(slices.Clone(all), func(g Gap) bool { return !condition(g) })
}

// Certain omits the uncertain gaps.
func (all Gaps) Certain() Gaps { return all.With(func(g Gap) bool { return !g.Uncertain }) }

// Has reports whether a broker's replica of a partition has a gap.
func (all Gaps) Has(p Partition, broker int32) bool {
	return slices.ContainsFunc(all, func(g Gap) bool { return g.Broker == broker && g.Partition.Key() == p.Key() })
}

// FindGaps compares the in-sync followers of the partitions with their leaders. It omits the replicas that are not on one of the brokers, whose
// addresses are keyed by ID. If no follower starts after its leader, it sends one request to each broker. After an error, the result has
// the gaps among the other brokers.
func (a *Admin) FindGaps(ctx context.Context, brokers map[int32]string, partitions []Partition) (Gaps, error) {
	if a.registry != nil {
		return nil, nil
	}
	first, err := a.compareReplicas(ctx, brokers, partitions)
	if len(first) == 0 {
		return nil, err
	}
	if err := timeout.Pause(ctx, comparePause); err != nil {
		return nil, err
	}
	second, again := a.compareReplicas(ctx, brokers, first.partitions())
	return second.With(func(g Gap) bool { return first.Has(g.Partition, g.Broker) }), cmp.Or(err, again)
}

func (all Gaps) partitions() (partitions []Partition) {
	for _, g := range all {
		partitions = append(partitions, g.Partition)
	}
	return slices.CompactFunc(partitions, func(a, b Partition) bool { return a.Key() == b.Key() })
}

// replica identifies one copy of a partition.
type replica struct {
	rawrequest.Partition
	broker int32
}

// fromReplicas queries each broker for its in-sync replicas of the partitions.
func fromReplicas[T any](ctx context.Context, a *Admin, brokers map[int32]string, partitions []Partition,
	read func(*sarama.Broker, []rawrequest.Partition) (map[rawrequest.Partition]T, error),
) (map[replica]T, error) {
	held, addresses := map[int32][]rawrequest.Partition{}, map[int32]string{}
	for _, p := range partitions {
		for _, id := range p.ISR {
			if brokers[id] != "" {
				held[id], addresses[id] = append(held[id], p.Key()), brokers[id]
			}
		}
	}
	ctx, cancel := timeout.Limit(ctx, inspectTimeout)
	defer cancel()
	found, failed := adminapi.QueryAll(ctx, a.access.Config(ctx), addresses, func(id int32, b *sarama.Broker) (map[rawrequest.Partition]T, error) {
		return read(b, held[id])
	})
	all, errs := map[replica]T{}, []error(nil)
	for _, id := range slices.Sorted(maps.Keys(addresses)) {
		if failed[id] != nil {
			errs = append(errs, fmt.Errorf("broker %d: %w", id, failed[id]))
		}
		for p, value := range found[id] {
			all[replica{p, id}] = value
		}
	}
	return all, errors.Join(errs...)
}

// compareReplicas ignores the errors of single partitions, which mean that a replica was moved, deleted or has gone offline.
func (a *Admin) compareReplicas(ctx context.Context, brokers map[int32]string, partitions []Partition) (Gaps, error) {
	partitions = View{Partitions: partitions}.With(func(p Partition) bool { return len(p.ISR) > 1 && brokers[p.Leader] != "" && !p.OfReceipt() })
	starts, err := fromReplicas(ctx, a, brokers, partitions, func(b *sarama.Broker, held []rawrequest.Partition) (map[rawrequest.Partition]int64, error) {
		found, _, err := rawrequest.Offsets(b, a.replicaRequest(), held, sarama.OffsetOldest)
		return found, err
	})
	var suspects, all Gaps
	for _, p := range partitions {
		from, known := starts[replica{p.Key(), p.Leader}]
		for _, id := range p.ISR {
			if to := starts[replica{p.Key(), id}]; known && to > from {
				suspects = append(suspects, Gap{Partition: p, Broker: id, From: from, To: to})
			}
		}
	}
	if len(suspects) == 0 {
		return nil, err
	}
	clock, clockErr := a.Clock(ctx)
	read := func(b *sarama.Broker, held []rawrequest.Partition) (map[rawrequest.Partition]retained, error) {
		return a.readRetained(b, held, clock.Latest(), clockErr)
	}
	logs, unread := fromReplicas(ctx, a, brokers, suspects.partitions(), read)
	for _, g := range suspects {
		leader, hasLeader := logs[replica{g.Partition.Key(), g.Partition.Leader}]
		follower, hasFollower := logs[replica{g.Partition.Key(), g.Broker}]
		if g, missing := g.evaluate(leader, follower); missing && hasLeader && hasFollower {
			all = append(all, g)
		}
	}
	return all, cmp.Or(err, unread)
}
