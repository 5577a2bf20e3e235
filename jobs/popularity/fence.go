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
	// identityTTL is how long a producer identity is used before it is renewed. The transaction coordinator
	// expires a transactional ID after a week without requests (transactional.id.expiration.ms). The next owner
	// would then get a different producer ID, which would not fence this owner.
	identityTTL = 24 * time.Hour
	// fenceTimeout is how long publishing waits for a producer identity. It is longer than a coordinator
	// election. If none is available by then, there may never be one, for example on a single broker whose
	// transaction state topic requires three replicas.
	fenceTimeout = 30 * time.Second
	// fenceRetry is how long to publish unfenced before requesting an identity again.
	fenceRetry = time.Hour
	// maxFencedBatchBytes is the maximum uncompressed size of a batch. Brokers accept 1 MB by default
	// (message.max.bytes).
	maxFencedBatchBytes = 900_000
	// produceTimeout is how long the leader waits for its followers to replicate a batch.
	produceTimeout = 8 * time.Second
	// produceVersion is a Produce request version that every broker with producer IDs supports or once
	// supported. sarama lowers it for older brokers.
	produceVersion = 7
)

// fence makes the snapshot topic's leaders reject in-flight messages from the previous owner of an input
// partition, for example an instance that was suspended in the middle of a publication. If those messages
// arrived after ours, compaction would replace a page's new totals with its old ones.
//
// Each input partition has its own transactional ID and therefore its own producer ID, and each new owner bumps
// the producer epoch. Once a leader has seen a batch with the new epoch, it rejects batches with older ones.
// Messages that arrive before our first batch are harmless, because we resend everything that their sender had
// not recorded as acknowledged.
//
// Transactions are not used. They would cost two requests and a marker per publication, and an instance
// suspended in an open transaction would block readers of the whole topic for a minute.
type fence struct {
	client sarama.Client
	topic  string
	owner  store.Owner
	log    *slog.Logger
	now    func() time.Time

	mu         sync.Mutex
	identities map[int32]*identity
	// unavailableSince is when identity requests started failing, or zero if the last one succeeded.
	unavailableSince time.Time
}

// identity is the producer ID, epoch and sequence number used for the messages of one input partition.
type identity struct {
	id       int64
	epoch    int16
	sequence int32     // sequence number of the next record
	expires  time.Time // when the identity must be renewed
	// unfenced is true if the cluster did not provide an identity, so messages are sent without fencing.
	unfenced bool
}

func newFence(client sarama.Client, topic string, owner store.Owner, log *slog.Logger) *fence {
	return &fence{client: client, topic: topic, owner: owner, log: log, now: time.Now, identities: map[int32]*identity{}}
}

// forget drops the identity of a released partition. If this instance acquires the partition again, it needs a
// newer epoch than the intervening owners had.
func (f *fence) forget(partition int32) {
	f.mu.Lock()
	defer f.mu.Unlock()
	delete(f.identities, partition)
}

// identify returns the producer identity for an input partition. It obtains the identity first and verifies
// ownership afterward, which guarantees that any later owner gets a higher epoch.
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
		f.log.Warn("publishing without fencing; an instance that is suspended while publishing may leave stale totals in the snapshot topic until the page changes again",
			"topic", f.topic, "error", err)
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

// initProducerID bumps the epoch of the partition's producer ID and returns the new identity.
func (f *fence) initProducerID(partition int32) (*identity, error) {
	name := fmt.Sprintf("weir-popularity/%s/%d", f.topic, partition)
	broker, err := f.client.TransactionCoordinator(name)
	if err != nil {
		return nil, fmt.Errorf("find transaction coordinator for %s: %w", name, err)
	}
	_ = broker.Open(f.client.Config()) // may already be open; a connection error fails the request below
	r, err := broker.InitProducerID(&sarama.InitProducerIDRequest{Version: 1, TransactionalID: &name, TransactionTimeout: time.Minute})
	if err == nil && !errors.Is(r.Err, sarama.ErrNoError) {
		err = r.Err
	}
	if err != nil {
		_ = f.client.RefreshTransactionCoordinator(name) // the coordinator may have moved; errors surface on the next attempt
		return nil, fmt.Errorf("get producer id for %s: %w", name, err)
	}
	return &identity{id: r.ProducerID, epoch: r.ProducerEpoch, expires: f.now().Add(identityTTL)}, nil
}

// send produces the messages of one input partition, in order, to a partition of the snapshot topic. If fencing
// is unavailable, it sends nothing and returns false. After an error, some messages may have been written. The
// next call then uses a new epoch, so that the leader rejects any that are still in flight.
func (f *fence) send(ctx context.Context, partition, to int32, messages batch) (fenced bool, err error) {
	i, err := f.identify(ctx, partition)
	if err != nil || i.unfenced {
		return err != nil, err
	}
	for len(messages) > 0 && err == nil {
		var records []*sarama.Record
		unsent := messages
		if records, err = recordsOf(&messages); err == nil {
			err = ctx.Err()
		}
		if err == nil {
			err = f.produce(i, to, records, unsent[:len(records)])
		}
	}
	if err != nil {
		f.forget(partition)
		_ = f.client.RefreshMetadata(f.topic) // best effort; errors surface on the next attempt
	}
	return true, err
}

// recordsOf removes as many messages from the front of the list as fit in one batch and returns them as
// records.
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
		const overhead = 32 // upper bound for a record without headers
		if size += len(r.Key) + len(r.Value) + overhead; size > maxFencedBatchBytes && len(records) > 0 {
			break
		}
		records = append(records, r)
	}
	*messages = (*messages)[len(records):]
	return records, nil
}

// produce sends one batch and waits for all in-sync replicas to acknowledge it. Like sarama's producer, it then sets
// the partition and the offset of the messages that the records came from.
func (f *fence) produce(i *identity, to int32, records []*sarama.Record, messages batch) error {
	leader, err := f.client.Leader(f.topic, to)
	if err != nil {
		return fmt.Errorf("find partition leader: %w", err)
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
		_ = leader.Close() // do not reuse a broken connection
		return err
	}
	block := response.GetBlock(f.topic, to)
	switch {
	case block == nil:
		return sarama.ErrIncompleteResponse
	case !errors.Is(block.Err, sarama.ErrNoError):
		return block.Err
	}
	for n, m := range messages {
		m.Partition = to
		m.Offset = block.Offset + int64(n)
	}
	i.sequence = int32((int64(i.sequence) + int64(len(records))) & math.MaxInt32) // sequence numbers wrap around
	return nil
}
