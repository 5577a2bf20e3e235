package popularity

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"math"
	"sync"
	"time"

	"github.com/IBM/sarama"

	"weir/jobs/popularity/store"
)

const (
	// identityLife limits how long an identity is used. The cluster forgets one whose
	// coordinator has received no request for it for a week
	// (transactional.id.expiration.ms). It would then give the next owner a different
	// producer id, which does not fence off this owner.
	identityTTL = 24 * time.Hour
	// fenceLimit limits how long messages wait for an identity: longer than electing a
	// coordinator takes. If there is none by then, there may never be one, as on a single
	// broker whose transaction state topic requires three replicas.
	fenceTimeout = 30 * time.Second
	// fenceRetry is the time after which an identity is requested again in that case.
	fenceRetry = time.Hour
	// fencedBytes bounds a batch before it is compressed: brokers take 1 MB by default
	// (message.max.bytes).
	maxFencedBatchBytes = 900_000
	// fencedTimeout limits how long a leader waits for its followers.
	produceTimeout = 8 * time.Second
	// fencedProduce is the version of the produce request that all brokers with
	// producer ids support or have supported; the library lowers it for old ones.
	produceVersion = 7
)

// fence makes leaders refuse the messages that an earlier owner of an input partition
// still has on its way to the snapshot topic, for example because it was suspended in the
// middle of a publication. If they arrived after ours, a page's old sums would replace its
// new ones in a compacted topic.
//
// How: each input partition has its own producer id, which belongs to a transactional id,
// and each owner gets the next epoch of it. Leaders refuse a batch of an earlier epoch
// once they have one of a later epoch. Messages that arrived before our first batch are
// harmless, as we send everything again that their sender did not know to have arrived.
// There are no transactions: they would cost two requests and a marker for each
// publication, and an instance that is suspended within one would hide the whole topic
// from readers for a minute.
type fence struct {
	client sarama.Client
	topic  string
	owner  store.Owner
	log    *slog.Logger
	now    func() time.Time

	mu         sync.Mutex
	identities map[int32]*identity
	// missing is the time since which no identity is available; zero while one is.
	unavailableSince time.Time
}

// identity is the producer id, epoch and sequence number under which messages about
// an input partition are sent.
type identity struct {
	id       int64
	epoch    int16
	sequence int32     // of the next message
	expires  time.Time // it is used no longer
	// none tells that the cluster gave no identity: messages are sent without fencing.
	unfenced bool
}

func newFence(client sarama.Client, topic string, owner store.Owner, log *slog.Logger) *fence {
	return &fence{client: client, topic: topic, owner: owner, log: log, now: time.Now, identities: map[int32]*identity{}}
}

// forget drops the identity of a partition that is released: who takes it again needs
// a later one than its owners in between.
func (f *fence) forget(partition int32) {
	f.mu.Lock()
	defer f.mu.Unlock()
	delete(f.identities, partition)
}

// identify returns the identity for an input partition. It gets one first and then asks
// whether the partition is still ours: an instance that takes the partition later gets
// a later identity.
func (f *fence) identify(ctx context.Context, partition int32) (*identity, error) {
	f.mu.Lock()
	defer f.mu.Unlock()
	if i := f.identities[partition]; i != nil && f.now().Before(i.expires) {
		return i, nil
	}
	i, err := f.initProducerID(partition)
	if err != nil {
		if f.unavailableSince.IsZero() {
			f.unavailableSince = f.now()
		}
		if !errors.Is(err, sarama.ErrTransactionalIDAuthorizationFailed) && f.now().Sub(f.unavailableSince) < fenceTimeout {
			return nil, err
		}
		f.log.Warn("an instance that is suspended while it publishes may leave old sums of a page in the snapshot topic until the page changes",
			"topic", f.topic, "because", err)
		i = &identity{unfenced: true, expires: f.now().Add(fenceRetry)}
	} else {
		f.unavailableSince = time.Time{}
	}
	if err := f.owner.Owns(ctx, partition); err != nil {
		return nil, err
	}
	f.identities[partition] = i
	return i, nil
}

// ask gets the next epoch of a partition's producer id.
func (f *fence) initProducerID(partition int32) (*identity, error) {
	name := fmt.Sprintf("weir-popularity/%s/%d", f.topic, partition)
	broker, err := f.client.TransactionCoordinator(name)
	if err != nil {
		return nil, fmt.Errorf("find the coordinator of %s: %w", name, err)
	}
	_ = broker.Open(f.client.Config()) // it may be open; if it cannot be, the request fails
	r, err := broker.InitProducerID(&sarama.InitProducerIDRequest{Version: 1, TransactionalID: &name, TransactionTimeout: time.Minute})
	if err == nil && !errors.Is(r.Err, sarama.ErrNoError) {
		err = r.Err
	}
	if err != nil {
		_ = f.client.RefreshTransactionCoordinator(name) // it may have moved; the next attempt tells
		return nil, fmt.Errorf("get a producer id for %s: %w", name, err)
	}
	return &identity{id: r.ProducerID, epoch: r.ProducerEpoch, expires: f.now().Add(identityTTL)}, nil
}

// send sends messages about one input partition, in their order, to a partition of the
// topic; false if they cannot be fenced, and nothing was sent. After an error some may
// have arrived, and the next ones are sent under a later identity: leaders then refuse
// those that are still on their way.
func (f *fence) send(ctx context.Context, partition, to int32, messages batch) (fenced bool, err error) {
	i, err := f.identify(ctx, partition)
	if err != nil || i.unfenced {
		return err != nil, err
	}
	for len(messages) > 0 && err == nil {
		var records []*sarama.Record
		if records, err = recordsOf(&messages); err == nil {
			err = ctx.Err()
		}
		if err == nil {
			err = f.produce(i, to, records)
		}
	}
	if err != nil {
		f.forget(partition)
		_ = f.client.RefreshMetadata(f.topic) // the next attempt shows its error
	}
	return true, err
}

// recordsOf makes records of the first messages, as many as a batch holds.
func recordsOf(messages *batch) (records []*sarama.Record, err error) {
	size := 0
	for _, m := range *messages {
		r := &sarama.Record{OffsetDelta: int64(len(records))}
		if r.Key, err = m.Key.Encode(); err != nil {
			return nil, err
		}
		if m.Value != nil {
			if r.Value, err = m.Value.Encode(); err != nil {
				return nil, err
			}
		}
		const overhead = 32 // at most, of a record without headers
		if size += len(r.Key) + len(r.Value) + overhead; size > maxFencedBatchBytes && len(records) > 0 {
			break
		}
		records = append(records, r)
	}
	*messages = (*messages)[len(records):]
	return records, nil
}

// produce sends one batch and waits until all in-sync replicas have it.
func (f *fence) produce(i *identity, to int32, records []*sarama.Record) error {
	leader, err := f.client.Leader(f.topic, to)
	if err != nil {
		return fmt.Errorf("find the leader: %w", err)
	}
	now := f.now()
	request := &sarama.ProduceRequest{RequiredAcks: sarama.WaitForAll, Timeout: int32(produceTimeout.Milliseconds()), Version: produceVersion}
	request.AddBatch(f.topic, to, &sarama.RecordBatch{
		Version: 2, Codec: sarama.CompressionLZ4, CompressionLevel: sarama.CompressionLevelDefault,
		LastOffsetDelta: int32(len(records) - 1), FirstTimestamp: now, MaxTimestamp: now,
		ProducerID: i.id, ProducerEpoch: i.epoch, FirstSequence: i.sequence, Records: records,
	})
	response, err := leader.Produce(request)
	if err != nil {
		_ = leader.Close() // a dead connection must not be chosen again
		return err
	}
	block := response.GetBlock(f.topic, to)
	switch {
	case block == nil:
		return sarama.ErrIncompleteResponse
	case !errors.Is(block.Err, sarama.ErrNoError):
		return block.Err
	}
	i.sequence = int32((int64(i.sequence) + int64(len(records))) & math.MaxInt32) // then it begins again
	return nil
}
