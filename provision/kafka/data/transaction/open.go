package transaction

import (
	"cmp"
	"context"
	"fmt"
	"maps"
	"slices"
	"sync"

	"github.com/IBM/sarama"

	"weir/provision/kafka/client/rawrequest"
	"weir/provision/kafka/cluster"
	"weir/provision/message/phrase"
)

// Report describes the open transactions of some partitions.
type Report struct {
	// Offsets has the offsets of each partition, unless Failed has its error.
	Offsets map[rawrequest.Partition]rawrequest.Log
	Failed  map[rawrequest.Partition]error
	// Transactions has at least one entry for each blocked partition, unless its transactions ended during the query.
	Transactions []Transaction
}

// Err summarizes Failed in one line, or returns nil.
func (r Report) Err() error {
	if len(r.Failed) == 0 {
		return nil
	}
	first := slices.MinFunc(slices.Collect(maps.Keys(r.Failed)), rawrequest.Partition.Compare)
	return fmt.Errorf("cannot check %s for open transactions; %s: %w", phrase.Count(len(r.Failed), "partition"), first, r.Failed[first])
}

// Blocking returns the earliest open transaction of a partition, which determines its last stable offset.
func (r Report) Blocking(at rawrequest.Partition) (first Transaction, found bool) {
	for _, t := range r.Transactions {
		if offset := t.FirstOffset(at); offset >= 0 && (!found || offset < first.FirstOffset(at)) {
			first, found = t, true
		}
	}
	return first, found
}

// Open returns the transactions that hide records of the partitions from read_committed consumers. If there are none, it sends
// only ListOffsets requests.
func (c Cluster) Open(ctx context.Context, partitions []cluster.Partition) (r Report) {
	r.Offsets, r.Failed = c.View.Logs(ctx, c.Access.Config(ctx), partitions)
	blocked := slices.DeleteFunc(slices.Clone(partitions), func(p cluster.Partition) bool { return !r.Offsets[p.Key()].Blocked() })
	producers, failed := c.producers(ctx, blocked)
	tracked, untracked := c.identify(ctx, producers)
	if len(untracked) > 0 { // a transaction that completed before its coordinator was queried is not hanging
		again, errs := c.producers(ctx, blocked)
		for _, t := range untracked {
			p := t.Partitions[0]
			if err := errs[p.Key()]; err != nil {
				t.State, t.Reason = Unknown, err.Error()
			} else if !slices.ContainsFunc(again[p.Key()], func(s sarama.ProducerState) bool { return s.CurrentTxnStartOffset == p.FirstOffset }) {
				continue
			}
			r.Transactions = append(r.Transactions, t)
		}
	}
	for _, at := range slices.SortedFunc(maps.Keys(failed), rawrequest.Partition.Compare) {
		r.Transactions = append(r.Transactions, Transaction{State: Unknown, Reason: failed[at].Error(), ProducerID: -1, ProducerEpoch: -1, Coordinator: -1,
			Partitions: []Partition{{at.Topic, at.ID, r.Offsets[at].Stable}}})
	}
	r.Transactions = append(r.Transactions, tracked...)
	return r
}

// identify looks up the producers at the coordinators. As in Kafka's TransactionsCommand, a transaction is tracked if the
// coordinator of its producer lists the partition, because that coordinator will write a marker to it.
func (c Cluster) identify(ctx context.Context, producers map[rawrequest.Partition][]sarama.ProducerState) (tracked, untracked []Transaction) {
	var ids []int64
	for _, states := range producers {
		for _, s := range states {
			ids = append(ids, s.ProducerID)
		}
	}
	if len(ids) == 0 {
		return nil, nil
	}
	known, gap, err := c.coordinated(ctx, sarama.ListTransactionsRequest{ProducerIDFilters: slices.Compact(slices.Sorted(slices.Values(ids)))})
	hidden := sync.OnceValue(func() error { return cmp.Or(c.checkVisibility(ctx), gap) })
	for _, at := range slices.SortedFunc(maps.Keys(producers), rawrequest.Partition.Compare) {
		for _, s := range producers[at] {
			if i := slices.IndexFunc(known, func(t Transaction) bool { return t.ProducerID == s.ProducerID && t.index(at) >= 0 }); i >= 0 {
				known[i].Partitions[known[i].index(at)].FirstOffset = s.CurrentTxnStartOffset
				continue
			}
			t := Transaction{State: Hanging, ProducerID: s.ProducerID, ProducerEpoch: int16(s.ProducerEpoch), Coordinator: -1,
				Start: timestamp(s.LastTimestamp), Partitions: []Partition{{at.Topic, at.ID, s.CurrentTxnStartOffset}}, coordinatorEpoch: s.CoordinatorEpoch}
			doubt := err
			if i := slices.IndexFunc(known, func(k Transaction) bool { return k.ProducerID == s.ProducerID }); i >= 0 {
				owner := known[i]
				if t.ID, t.Coordinator = owner.ID, owner.Coordinator; owner.ProducerEpoch == t.ProducerEpoch {
					t.owner = &owner
				}
			} else if doubt == nil {
				doubt = hidden()
			}
			if doubt != nil {
				t.State, t.Reason = Unknown, doubt.Error()
			}
			untracked = append(untracked, t)
		}
	}
	return slices.DeleteFunc(known, func(t Transaction) bool {
		return !slices.ContainsFunc(t.Partitions, func(p Partition) bool { return p.FirstOffset >= 0 })
	}), untracked
}
