package probe

import (
	"context"
	"errors"
	"strconv"
	"time"

	"github.com/IBM/sarama"

	"weir/provision/kafka/client/rawrequest"
)

// Request versions that both Kafka 3 and 4 support, and that report the log start offset (KIP-107).
const (
	produceVersion = 3
	fetchVersion   = 5
	// maxFetchBytes limits a fetch response to about ten thousand records.
	maxFetchBytes = 1 << 20
	// fetchWait is how long the broker may wait for records to become available.
	fetchWait = 100 * time.Millisecond
	// ackWait is how long the leader waits for its followers. It is shorter than responseTimeout, so that the
	// broker can report a replication timeout before the client gives up.
	ackWait = responseTimeout * 4 / 5
)

// produce writes a record with acks=all and returns its offset.
func (l *lane) produce(number int64) (int64, error) {
	b, err := l.client.Leader(l.topic, l.id)
	if err != nil {
		return 0, err
	}
	now := time.Now()
	const noProducerID = -1 // no producer ID, so that retries show up as duplicates
	request := &sarama.ProduceRequest{Version: produceVersion, RequiredAcks: sarama.WaitForAll, Timeout: int32(ackWait.Milliseconds())}
	request.AddBatch(l.topic, l.id, &sarama.RecordBatch{
		Version: 2, ProducerID: noProducerID, ProducerEpoch: noProducerID, FirstSequence: noProducerID, FirstTimestamp: now, MaxTimestamp: now,
		Records: []*sarama.Record{{Value: strconv.AppendInt(nil, number, 10)}},
	})
	resp, err := b.Produce(request)
	if err != nil {
		return 0, err
	}
	block := resp.GetBlock(l.topic, l.id)
	if block == nil {
		return 0, sarama.ErrIncompleteResponse
	}
	if block.Err != sarama.ErrNoError {
		return 0, block.Err
	}
	return block.Offset, nil
}

// errNotYet is returned while a new leader's high watermark has not reached the last acknowledged record.
var errNotYet = errors.New("the leader's high watermark has not reached the last acknowledged record yet")

// read fetches records in the range [first, end) with one request and registers them in the ledger.
func (l *lane) read(ctx context.Context, first, end int64) error {
	b, err := l.client.Leader(l.topic, l.id)
	if err != nil {
		return err
	}
	block, err := rawrequest.Fetch{Version: fetchVersion, Topic: l.topic, ID: l.id, Offset: first, MaxBytes: maxFetchBytes, MaxWait: fetchWait}.From(b)
	if errors.Is(err, sarama.ErrOffsetOutOfRange) {
		return l.updateLogStart(first)
	} else if err != nil {
		return err
	}
	l.mu.Lock()
	defer l.mu.Unlock()
	if at, _ := l.ledger.Unread(); at != first { // a failed send has reset the ledger in the meantime
		return nil
	}
	l.ledger.Starts(block.LogStartOffset)
	rawrequest.Walk(block, first, func(at int64, _ *sarama.RecordBatch, r *sarama.Record) bool {
		if at < end {
			number, _ := strconv.ParseInt(string(r.Value), 10, 64) // an unparsable value becomes 0, which the ledger ignores
			l.ledger.Read(at, number)
		}
		return at < end
	})
	if at, _ := l.ledger.Unread(); at == first {
		return errNotYet
	}
	return nil
}

// updateLogStart records the log start offset if it is past the next offset to read.
func (l *lane) updateLogStart(first int64) error {
	oldest, err := l.client.GetOffset(l.topic, l.id, sarama.OffsetOldest)
	if err != nil {
		return err
	}
	if oldest <= first {
		return errNotYet
	}
	l.mu.Lock()
	defer l.mu.Unlock()
	l.ledger.Starts(oldest)
	return nil
}
