package transaction

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	"github.com/IBM/sarama"
	"github.com/twmb/franz-go/pkg/kmsg"

	"weir/provision/fleet/rollout"
	"weir/provision/kafka/client/adminapi"
	"weir/provision/kafka/cluster"
	"weir/provision/message/hint"
	"weir/provision/remote/timeout"
)

// abortTimeout bounds the wait for the markers, which are normally replicated within a second.
const abortTimeout = 20 * time.Second

var errChanged = hint.Wrap(errors.New("no changes were made: the transaction has ended or changed in the meantime"), "check again with `ops transaction list`")

// CanAbort returns an error unless the transaction is ongoing or hanging.
func (t Transaction) CanAbort() error {
	switch {
	case t.State == Unknown:
		return hint.Wrap(fmt.Errorf("cannot determine whether a coordinator tracks %s: %s", t, t.Reason),
			"retry when all brokers are up, or ask an operator; a marker would corrupt a transaction that later commits")
	case !t.Open():
		return hint.Wrap(fmt.Errorf("%s is not open: its state is %s", t, t.State), "list the open and hanging transactions with `ops transaction list`")
	case t.State != Hanging && t.State != sarama.TransactionStateOngoing:
		return hint.Wrap(fmt.Errorf("%s is already ending: its state is %s", t, t.State),
			"its coordinator finishes it once all of its partitions accept writes; check them with `ops topic list --internal`")
	}
	return nil
}

// Fences reports whether [Cluster.Abort] fences the producer. It does so for a hanging transaction only if the producer can still
// write with that epoch, because the marker would also abort any records that it writes after the last check.
func (t Transaction) Fences() bool { return t.State != Hanging || t.owner != nil }

// Abort aborts a transaction, unless it has changed since it was described. It writes a marker only for a hanging one. A marker
// for any other would abort it in one partition, while its producer could still commit it in the rest.
func (c Cluster) Abort(ctx context.Context, t Transaction) error {
	if err := t.CanAbort(); err != nil {
		return err
	}
	if t.State != Hanging {
		return c.fence(ctx, t)
	}
	current, err := c.recheck(ctx, t)
	if err != nil {
		return err
	}
	if current.owner != nil {
		if t.owner == nil { // the user has not agreed to this
			return errChanged
		}
		if err := c.initProducer(ctx, *current.owner); err != nil {
			return err
		}
		if current, err = c.recheck(ctx, t); err != nil {
			return fmt.Errorf("fenced the producer of %s, but wrote no marker: %w", t, err)
		} else if current.owner != nil {
			return hint.Wrap(fmt.Errorf("the coordinator of %s is busy, and has not fenced its producer", t), "repeat the command")
		}
	}
	return c.writeMarker(ctx, current)
}

// recheck returns a hanging transaction again if it is still hanging.
func (c Cluster) recheck(ctx context.Context, t Transaction) (Transaction, error) {
	p := t.Partitions[0]
	r := c.Open(ctx, c.Partitions(t))
	if err := r.Err(); err != nil {
		return t, err
	}
	for _, now := range r.Transactions {
		if now.State == Unknown && (now.ProducerID < 0 || now.ProducerID == t.ProducerID) {
			return t, now.CanAbort()
		}
		if now.State == Hanging && now.ProducerID == t.ProducerID && now.ProducerEpoch == t.ProducerEpoch && now.Partitions[0] == p {
			return now, nil
		}
	}
	return t, errChanged
}

// Partitions returns the existing partitions that a transaction includes.
func (c Cluster) Partitions(t Transaction) []cluster.Partition {
	return c.View.With(func(p cluster.Partition) bool { return t.index(p.Key()) >= 0 })
}

// writeMarker uses the epochs that the partition last saw, so that the marker fences neither a producer nor a coordinator.
// Request version 1 is the last one without KIP-890's rule that a marker must raise the producer epoch.
func (c Cluster) writeMarker(ctx context.Context, t Transaction) error {
	p := c.Partitions(t)[0]
	response, err := adminapi.Call[*kmsg.WriteTxnMarkersResponse](ctx, c.Access, c.View.Brokers[p.Leader], &kmsg.WriteTxnMarkersRequest{
		Version: 1, Markers: []kmsg.WriteTxnMarkersRequestMarker{{
			ProducerID: t.ProducerID, ProducerEpoch: t.ProducerEpoch, CoordinatorEpoch: max(0, t.coordinatorEpoch), Committed: false,
			Topics: []kmsg.WriteTxnMarkersRequestMarkerTopic{{Topic: p.Topic, Partitions: []int32{p.ID}}},
		}},
	})
	if err == nil {
		err = sarama.ErrIncompleteResponse
		if m := response.Markers; len(m) == 1 && len(m[0].Topics) == 1 && len(m[0].Topics[0].Partitions) == 1 {
			err = adminapi.ResponseError(m[0].Topics[0].Partitions[0].ErrorCode, nil)
		}
	}
	if errors.Is(err, sarama.ErrClusterAuthorizationFailed) {
		err = adminapi.MissingPermission("the cluster", "Alter or ClusterAction")
	}
	if err != nil {
		return fmt.Errorf("write an abort marker to %s: %w", p, err)
	}
	return nil
}

// fence makes the coordinator abort an ongoing transaction, and checks that it did.
func (c Cluster) fence(ctx context.Context, t Transaction) error {
	now, err := c.Describe(ctx, t.ID)
	if err != nil {
		return err
	}
	if now.State != t.State || now.ProducerID != t.ProducerID || now.ProducerEpoch != t.ProducerEpoch || !now.Start.Equal(t.Start) {
		return errChanged
	}
	if err := c.initProducer(ctx, now); err != nil {
		return err
	}
	if now, err = c.Describe(ctx, t.ID); err != nil {
		return fmt.Errorf("cannot confirm the abort: %w", err)
	}
	if !now.Start.Equal(t.Start) || now.State != sarama.TransactionStatePrepareAbort && now.State != sarama.TransactionStateCompleteAbort {
		return hint.Wrap(fmt.Errorf("cannot confirm the abort of %s: its producer was active at the same time, and its state is now %s", t, now.State),
			"check again with `ops transaction list`")
	}
	return nil
}

// initProducer raises the producer epoch, as a new instance of the producer would. The coordinator responds with
// CONCURRENT_TRANSACTIONS once it has begun to abort. Kafka's clients then retry, but that could fence a restarted producer too.
func (c Cluster) initProducer(ctx context.Context, t Transaction) error {
	response, err := adminapi.WithConn(ctx, c.config(ctx), c.View.Brokers[t.Coordinator], func(b *sarama.Broker) (*sarama.InitProducerIDResponse, error) {
		return b.InitProducerID(&sarama.InitProducerIDRequest{Version: 4, TransactionalID: &t.ID,
			TransactionTimeout: min(t.Timeout(), time.Minute), ProducerID: t.ProducerID, ProducerEpoch: t.ProducerEpoch})
	})
	if err == nil {
		err = adminapi.ResponseError(response.Err, nil)
	}
	switch {
	case err == nil || errors.Is(err, sarama.ErrConcurrentTransactions):
		return nil
	case errors.Is(err, sarama.ErrTransactionalIDAuthorizationFailed):
		err = adminapi.MissingPermission("that transactional id", "Write")
	}
	return fmt.Errorf("fence the producer of %s: %w", t, err)
}

// AwaitEnd waits until an aborted transaction no longer holds back the last stable offset of any partition, and reports on those
// partitions. An earlier transaction can still hold it back.
func (c Cluster) AwaitEnd(ctx context.Context, t Transaction) (r Report, _ error) {
	err := rollout.Wait(ctx, timeout.Scaled(ctx, abortTimeout), func(ctx context.Context) error {
		if t.Tracked() {
			if now, err := c.Describe(ctx, t.ID); err != nil {
				return err
			} else if now.Open() && now.Start.Equal(t.Start) {
				return fmt.Errorf("its state is still %s", now.State)
			}
		}
		r = c.Open(ctx, c.Partitions(t))
		if i := slices.IndexFunc(t.Partitions, r.holds); i >= 0 {
			return fmt.Errorf("the last stable offset of %s has not moved", t.Partitions[i].Key())
		}
		return r.Err()
	}, nil)
	return r, err
}

// holds reports whether the transaction that began at p.FirstOffset still has an effect. Its producer can be gone from the
// partition before the marker is replicated.
func (r Report) holds(p Partition) bool {
	first, blocked := r.Blocking(p.Key())
	return r.Offsets[p.Key()].Blocked() && r.Offsets[p.Key()].Stable <= p.FirstOffset && (!blocked || first.FirstOffset(p.Key()) >= p.FirstOffset)
}
