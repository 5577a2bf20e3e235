package send

import (
	"context"
	"errors"
	"fmt"
	"time"

	"github.com/IBM/sarama"

	"weir/jobs/kafkaclient"
)

const (
	// takeOverTimeout limits TakeOver. It allows time to elect the transaction coordinator, and to create the
	// transaction state topic on first use.
	takeOverTimeout = 60 * time.Second
	// transactionTimeout is Kafka's default. Our transactions only stay open for two requests.
	transactionTimeout = 60 * time.Second
)

// owner represents one partition of a run to the transaction coordinator.
type owner struct {
	client    sarama.Client
	topic     string
	partition int32
	run       string
}

func (o owner) transactionalID() string {
	return fmt.Sprintf("weir-producer/%s/%s/%d", o.topic, o.run, o.partition)
}

// TakeOver makes w the only writer of its run in this partition. After it returns, in-flight messages from
// earlier processes are rejected, and a process that is still running fails with a *FencedError.
//
// Every process of a run gets the same producer ID with a higher epoch. Aborting an empty transaction writes a
// marker with that epoch to the partition, after which the leader rejects older epochs. Markers are invisible
// to consumers, but each occupies an offset.
func (w *Writer) TakeOver(ctx context.Context, client sarama.Client) error {
	o := owner{client, w.options.Topic, w.partition, w.options.Run}
	ctx, cancel := context.WithTimeoutCause(ctx, takeOverTimeout, fmt.Errorf("timed out after %s", takeOverTimeout))
	defer cancel()
	id, err := o.writeMarker(ctx)
	var checked bool
	if err == nil {
		err = o.retry(ctx, func() (err error) { checked, err = o.validatesEpoch(); return err })
	}
	if err != nil {
		return fmt.Errorf("take over run %s in topic %s partition %d: %w", o.run, o.topic, o.partition, err)
	}
	w.adopt(id)
	w.renew = func(_ connection, prev Identity) (Identity, error) { return renewRun(o.run, prev, o.initialize) }
	w.autoRenew = checked
	return nil
}

// writeMarker writes an abort marker to the partition and returns the identity to use for subsequent records.
func (o owner) writeMarker(ctx context.Context) (id Identity, err error) {
	steps := []func() error{
		func() error { id, err = o.initialize(noIdentity); return err },
		func() error { return o.addPartition(id) },
		func() error { return o.abort(id) },
		// This request only succeeds once the marker has been written.
		func() error { id, err = o.initialize(id); return err },
	}
	for _, step := range steps {
		if err := o.retry(ctx, step); err != nil {
			return noIdentity, err
		}
	}
	return id, nil
}

// retry repeats step until it succeeds, fails with a fencing or non-retriable error, or ctx is done. Every step
// is safe to repeat if its outcome is unknown.
func (o owner) retry(ctx context.Context, step func() error) error {
	for failures := 1; ; failures++ {
		err := step()
		switch {
		case err == nil:
			return nil
		case fenced(err):
			return &FencedError{Run: o.run, Err: err}
		case nonRetriable(err):
			return err
		}
		if kafkaclient.Pause(ctx, failures) != nil {
			return fmt.Errorf("%w: %w", context.Cause(ctx), err)
		}
		if !errors.Is(err, sarama.ErrConcurrentTransactions) {
			_ = o.client.RefreshTransactionCoordinator(o.transactionalID()) // best effort; errors surface on the next attempt
		}
	}
}

// coordinator returns the transaction coordinator for the run's transactional ID.
func (o owner) coordinator() (*sarama.Broker, error) {
	broker, err := o.client.TransactionCoordinator(o.transactionalID())
	if err != nil {
		return nil, fmt.Errorf("find transaction coordinator: %w", err)
	}
	_ = broker.Open(o.client.Config()) // may already be open; a connection error fails the next request
	return broker, nil
}

// initialize bumps the epoch of the run's producer ID. If prev is set, the request fails if another process has
// taken over the run since.
func (o owner) initialize(prev Identity) (Identity, error) {
	broker, err := o.coordinator()
	if err != nil {
		return prev, err
	}
	id := o.transactionalID()
	r, err := broker.InitProducerID(&sarama.InitProducerIDRequest{
		Version: 3, TransactionalID: &id, TransactionTimeout: transactionTimeout, ProducerID: prev.ID, ProducerEpoch: prev.Epoch,
	})
	if err == nil && !errors.Is(r.Err, sarama.ErrNoError) {
		err = r.Err
	}
	if err != nil {
		return prev, fmt.Errorf("get producer id: %w", err)
	}
	return Identity{r.ProducerID, r.ProducerEpoch}, nil
}

// addPartition adds the partition to the current transaction.
func (o owner) addPartition(id Identity) error {
	broker, err := o.coordinator()
	if err != nil {
		return err
	}
	r, err := broker.AddPartitionsToTxn(&sarama.AddPartitionsToTxnRequest{
		TransactionalID: o.transactionalID(), ProducerID: id.ID, ProducerEpoch: id.Epoch,
		TopicPartitions: map[string][]int32{o.topic: {o.partition}},
	})
	if err != nil {
		return fmt.Errorf("add partition to transaction: %w", err)
	}
	for _, e := range r.Errors[o.topic] {
		if !errors.Is(e.Err, sarama.ErrNoError) {
			return fmt.Errorf("add partition to transaction: %w", e.Err)
		}
	}
	return nil
}

// abort aborts the current transaction.
func (o owner) abort(id Identity) error {
	broker, err := o.coordinator()
	if err != nil {
		return err
	}
	r, err := broker.EndTxn(&sarama.EndTxnRequest{TransactionalID: o.transactionalID(), ProducerID: id.ID, ProducerEpoch: id.Epoch})
	if err == nil && !errors.Is(r.Err, sarama.ErrNoError) {
		err = r.Err
	}
	if err != nil {
		return fmt.Errorf("abort transaction: %w", err)
	}
	return nil
}
